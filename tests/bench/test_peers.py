"""`make bench-peers`: which loads it runs, that they do the work they claim, and what it draws."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from xml.etree import ElementTree as ET

import httpx2
import pytest

from bench import wrk
from bench.peers import client_posts, plot, postgres, read_marks, run
from bench.peers.systems import ETCD, OURS, POSTGRES, Load
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for


def test_only_compares_with_postgres_alone_and_within_its_connection_limit() -> None:
    assert run.plan_of(run.parse(["--only", "replies", "--connections", "1,512"])) == {
        Load(OURS, "replies", 1): [Load(POSTGRES, "inserts", 1)],
        Load(OURS, "replies", 512): [],
    }


def test_the_default_run_measures_every_aim() -> None:
    plan = run.plan_of(run.parse([]))
    for (work, system), aims in run.AIMS.items():
        for count in aims:
            assert system in {load.system for load in plan[Load(OURS, work, count)]}


@pytest.mark.parametrize("arguments", ["--only reply", "--seconds 0.5", "--rounds 0", "--only spread --connections 1"])
def test_bad_options_are_refused(arguments: str) -> None:
    with pytest.raises(SystemExit, match="2"):
        run.parse(arguments.split())


def test_the_rate_of_postgres_leaves_out_the_start_of_its_backends() -> None:
    rate = postgres.rate_in_log("0 1 900000 0 7 0\n1 1 900000 0 8 0\n0 2 2000 0 8 250000\n1 2 2000 0 8 500000\n")
    assert (rate.per_s, rate.latency_ms["max"]) == (4, 2)


def test_the_plot_draws_a_loss_to_scale() -> None:
    rates = {Load(POSTGRES, "inserts", 1): 2000, Load(OURS, "replies", 1): 500, Load(ETCD, "spread", 64): 9000}
    drawing = ET.fromstring(plot.svg(rates))
    _, ours, theirs = (bar.attrib["width"] for bar in drawing.findall("{*}rect"))
    assert int(theirs) == 4 * int(ours)
    texts = [text.text for text in drawing.findall("{*}text")]
    assert texts[1:-1] == ["1 connection", "500 raft-chat replies", "2,000 PostgreSQL inserts"]


@pytest.mark.deep
@pytest.mark.process
def test_each_request_of_the_mixed_load_is_committed_and_marks_move(new_cluster: Callable[..., Cluster]) -> None:
    """A repeated reaction would be answered without an entry."""
    url = new_cluster(1).start()[1].url
    tokens = client_posts.set_up_team(url)
    requests, more = (
        client_posts.mixed(tokens, "text", client_posts.post_roots(url, tokens, "root")) for _ in range(2)
    )
    reactions = [request for request in more if wrk.EMOJI in request]
    # The second list is short, so that wrk passes through it several times.
    for listed in (requests, reactions[:200]):
        before = client_posts.raft_status(url, tokens)["CommitIndex"]
        rate = wrk.run([url], seconds=3, connections=1, requests=listed)
        assert not rate.errors
        assert client_posts.raft_status(url, tokens)["CommitIndex"] - before >= round(rate.per_s * rate.seconds)

    def is_read() -> bool:
        rooms = httpx2.get(f"{url}/me/rooms", headers={"Authorization": f"Bearer {tokens['person0']}"}).json()
        return any(room["Name"] == "room-0" and room["ReadID"] >= newest for room in rooms)

    login = {"Authorization": f"Bearer {tokens['person1']}"}
    newest = httpx2.post(f"{url}/rooms/room-0", json={"Message": "unread"}, headers=login).json()["ID"]
    assert not is_read()
    read_marks.beside(partial(wrk.run, [url], path="/readyz"), url, tokens, seconds=1, connections=1)
    wait_for("the mark has moved", is_read, 30)


@pytest.mark.deep
@pytest.mark.process
def test_postgres_stores_each_insert_with_two_standbys_in_quorum() -> None:
    text = client_posts.typical_text("it's a text")
    with postgres.cluster() as server:
        rate = server.insert(message=text, seconds=2, connections=2)
        stored = server.query("SELECT count(*), message FROM messages GROUP BY message")
        assert stored == f"{round(rate.per_s * rate.seconds)}|{text}"
        assert server.query("SELECT sync_state FROM pg_stat_replication").split() == ["quorum", "quorum"]
        assert server.query("SHOW fsync; SHOW synchronous_commit; SHOW listen_addresses") == "on\non\n127.0.0.1"
        server.reset()
        assert server.query("SELECT count(*) FROM messages") == "0"
