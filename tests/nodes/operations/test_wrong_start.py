"""A real node that starts once with its clock far ahead, or from an old backup, loses nothing by time."""

import time
from datetime import UTC, datetime, timedelta

import pytest

from tests.support.nodes.clocks import needs_faketime, set_clock, with_settable_clock
from tests.support.nodes.cluster import raft_chat, with_limits
from tests.support.nodes.notices import INBOX, labels_in
from tests.support.nodes.people import ask, asked, register, token_of
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = needs_faketime


def in_time(**later):
    return (datetime.now(UTC) + timedelta(**later)).isoformat()


def restart(node, offset):
    node.stop()
    set_clock(node, offset)
    node.start()
    node.wait_ready()


@pytest.mark.sampled(1, group="wrong clocks")
def test_start_with_a_wrong_clock_and_a_restore_destroy_nothing(new_cluster, tmp_path):
    cluster = new_cluster(1)
    with_limits(node := cluster[1], health_interval_ms=50)
    with_settable_clock(node)
    cluster.start()
    register(node, "ada", Role="admin")
    ada = token_of(node, "ada")
    ask(node, ada, "PUT", "/team/profile", {"Closed": True})
    register(node, "eve", token=ada)
    asked(node, "PUT", "/users/eve/role", ada, {"Role": "external", "Until": in_time(days=2)}).raise_for_status()
    eve = token_of(node, "eve")
    for room in ("old", "hall"):
        ask(node, ada, "PUT", f"/rooms/{room}", {"Create": True})
        ask(node, ada, "POST", f"/rooms/{room}", {"Message": "first"})
    asked(node, "POST", "/rooms/old/trash", ada).raise_for_status()
    ask(node, ada, "POST", "/me/scheduled", {"RoomName": "hall", "Message": "tomorrow", "At": in_time(days=1)})
    trash, scheduled = (ask(node, ada, "GET", path) for path in ("/team/trash", "/me/scheduled"))
    node.stop()
    run_command([*raft_chat(), "backup", tmp_path / "copy", "--data-dir", node.data_dir], check=True)

    # Access ends at once, and returns with the right time as long as nothing was written.
    set_clock(node, "+10d")
    node.start()
    node.wait_ready()
    assert asked(node, "GET", "/me", eve).status_code == 401
    wait_for("the doubt", lambda: "the wall clock is far ahead of this node's log" in node.output.read_text())
    # Its first check would note the backup, and so stamp the log with the wrong time.
    held = "Waiting until the clock is trusted or somebody writes: checking the cluster's health"
    wait_for("the health watch is held back", lambda: held in node.output.read_text())
    set_clock(node, "+0")
    assert asked(node, "GET", "/me", eve).status_code == 200

    # A post leaves the log's time ahead, until an administrator sets it back.
    restart(node, "+10d")
    ask(node, ada, "POST", "/rooms/hall", {"Message": "from the future"})
    restart(node, "+0")
    asked(node, "POST", "/team/time/set-back", ada).raise_for_status()
    wait_for("the notice", lambda: labels_in(ask(node, ada, "GET", INBOX), "wrong clock") == ["Time corrected:"])
    assert "log_time_ahead" not in [each["Code"] for each in ask(node, ada, "GET", "/team/health")["Problems"]]
    assert asked(node, "GET", "/me", eve).status_code == 401
    soon = {"RoomName": "hall", "Message": "soon"}
    wait_for(
        "scheduling", lambda: asked(node, "POST", "/me/scheduled", ada, soon | {"At": in_time(seconds=6)}).is_success
    )
    wait_for("it is posted", lambda: ask(node, ada, "GET", "/rooms/hall")[-1]["Message"] == "soon", 60)
    assert [ask(node, ada, "GET", path) for path in ("/team/trash", "/me/scheduled")] == [trash, scheduled]

    node.stop()
    node.data_dir.rename(tmp_path / "former")
    command = [*raft_chat(), "restore", tmp_path / "copy", "--cluster", cluster.peers[0], "--data-dir", node.data_dir]
    assert "in the trash: old (1 messages), kept until you decide" in run_command(command, check=True).stdout
    set_clock(node, "+10d")
    node.start()
    node.wait_ready()
    ada = token_of(node, "ada")
    (room,) = ask(node, ada, "GET", "/team/trash")
    assert datetime.fromisoformat(room["ExpiresAt"]).timestamp() > time.time() + 16.9 * 86_400
    asked(node, "POST", "/rooms/old/restore", ada).raise_for_status()
    assert [each["Message"] for each in ask(node, ada, "GET", "/rooms/old")] == ["first"]
