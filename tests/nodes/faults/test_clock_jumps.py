"""Wall clocks that jump, or are wrong from the start, on real nodes.

Log time does not follow such a clock, and no message is removed that is young enough by the other nodes' clocks. Needs
libfaketime, which fakes only the wall clock and leaves monotonic clocks alone.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator

import pytest

from bench import history
from tests.nodes.retention_kit import Rooms, details, held_by_all, left_by_age, posted_s, put
from tests.support.nodes.clocks import needs_faketime, set_clock, with_settable_clock
from tests.support.nodes.cluster import Cluster, Node
from tests.support.waiting import wait_for

pytestmark = needs_faketime
DAY_S = 24 * 3600
MESSAGES = 1000
"""In the year before."""


def age_days(days: float) -> dict[str, int]:
    return {"MaxAge": round(days * DAY_S)}


def told(node: Node, what: str) -> bool:
    return what in node.output.read_text()


@pytest.fixture(params=[3])
def aged(new_cluster: Callable[..., Cluster], request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """Nodes that hold a year of messages, and whose clocks can be set."""
    cluster = new_cluster(request.param, "--delete-grace", "0s", "--segment-size", "1MiB")
    ends_ms = int(time.time() * 1000)
    for node in cluster:
        history.make(
            node.data_dir, messages=MESSAGES, rooms=3, size_bytes=200, urls=cluster.peers,
            node_id=node.id, ends_ms=ends_ms, segment_size_bytes=2**20,
        )  # fmt: skip
        with_settable_clock(node)
    return cluster.start()


def wait_for_holding(cluster: Cluster, rooms: Rooms) -> None:
    counts = {name: len(messages) for name, messages in rooms.items()}

    def settled() -> bool:
        return all(
            {name: room["Messages"] for name, room in details(node).items()} == counts
            for node in cluster
            if node.running()
        )

    wait_for(f"all hold {counts}", settled, 60, 0.1)
    assert held_by_all([node for node in cluster if node.running()]) == rooms


@pytest.mark.sampled(1, group="wrong clocks")
@pytest.mark.parametrize("offset", ["+366d", "-366d"])
def test_a_leader_whose_clock_leaps_hands_over_and_time_goes_on(aged: Cluster, offset: str) -> None:
    rooms, now_s = held_by_all(aged.nodes), time.time()
    leader = aged.leader()
    set_clock(leader, offset)
    wait_for("another leader", lambda: aged.leader() is not leader, 60, 0.1)
    assert told(leader, "This node hands leadership over: its wall clock leapt")
    posted = leader.must_post("room-00000", "by the clock of the next leader")
    rooms["room-00000"] = held_by_all(aged.nodes)["room-00000"]
    assert rooms["room-00000"][-1]["ID"] == posted
    assert now_s - 1 < posted_s(rooms["room-00000"][-1]) < time.time() + 1
    put(leader, "/retention", age_days(202))
    wait_for_holding(aged, left_by_age(rooms, 202 * DAY_S, now_s))


@pytest.mark.parametrize("aged", [1], indirect=True)
def test_a_single_node_far_behind_removes_nothing_until_its_clock_is_right_again(aged: Cluster) -> None:
    rooms, now_s = held_by_all(aged.nodes), time.time()
    newest_s = max(posted_s(messages[-1]) for messages in rooms.values())
    leader = aged.leader()
    set_clock(leader, "-300d")
    put(aged[1], "/retention", age_days(202))
    wait_for("the leader's doubt", lambda: told(leader, "the wall clock leapt back"), 60, 0.1)
    late = aged[1].must_post("room-00000", "log time does not go back")
    rooms["room-00000"] = held_by_all(aged.nodes)["room-00000"]
    assert rooms["room-00000"][-1]["ID"] == late
    assert posted_s(rooms["room-00000"][-1]) >= newest_s
    assert held_by_all(aged.nodes) == rooms
    set_clock(leader, "+0")
    wait_for_holding(aged, left_by_age(rooms, 202 * DAY_S, now_s))
    assert told(leader, "the wall clock is trusted again")
