"""`restart_in_turn` with stand-ins for the node and the clock. tests/nodes/operations/test_restart_turns.py has real
nodes."""

import contextlib
from types import SimpleNamespace
from unittest.mock import Mock

import click
import pytest

from raftchat.cli import api, node_process, restart_turns
from raftchat.datadir import upgrade_note


@pytest.mark.slow
@pytest.mark.parametrize(("wait_s", "backups"), [(60, 1), (86_400, 2)])
def test_backup_is_repeated_before_the_restart_only_after_a_long_wait(monkeypatch, tmp_path, wait_s, backups):
    clock, events = SimpleNamespace(s=0.0), []

    def sleep(seconds):
        clock.s += seconds

    def back_up():
        events.append("backup")
        sleep(30)  # Longer than the turn is usable.

    def ask_node(data_dir, path, body=None):
        if path == "/raft/turn" and clock.s < wait_s:
            raise api.RequestFailed("409: Node 2 is down.", "turn_unavailable", "Node 2 is down.")
        return {"ID": 1, "Members": [], "UsableMs": 20_000}

    monkeypatch.setattr(restart_turns, "time", SimpleNamespace(sleep=sleep, time_ns=lambda: 0))
    monkeypatch.setattr(restart_turns, "_now_s", lambda: clock.s)
    monkeypatch.setattr(restart_turns, "ask_node", ask_node)
    monkeypatch.setattr(node_process, "find", lambda _: SimpleNamespace(is_service=True, is_new="restart" in events))
    monkeypatch.setattr(node_process, "restart_service", lambda: events.append("restart"))
    monkeypatch.setattr(node_process, "has_service_ended", lambda: False)
    monkeypatch.setattr(node_process, "service_crashes", Mock(side_effect=click.ClickException("systemd is busy")))
    restart_turns.restart_in_turn(str(tmp_path), prepare=back_up, before_restart=lambda: events.append("switch"))
    assert events == [*["backup"] * backups, "switch", "restart"]


def test_node_hung_by_an_upgrade_needs_no_turn_even_after_a_failed_downgrade(monkeypatch, tmp_path):
    restarts = []

    def ask_node(data_dir, path, body=None):
        if not restarts:
            raise api.RequestFailed("timed out", "raft_process_silent")

    def fail():
        raise OSError("the preparation has failed")

    for name in ("_POLL_S", "_UNREADY_S", "_SETTLED_S"):
        monkeypatch.setattr(restart_turns, name, 0)
    monkeypatch.setattr(restart_turns, "ask_node", ask_node)
    monkeypatch.setattr(node_process, "find", lambda _: SimpleNamespace(is_service=True, run=len(restarts)))
    monkeypatch.setattr(node_process, "restart_service", lambda: restarts.append(True))
    monkeypatch.setattr(node_process, "has_service_ended", lambda: False)
    upgrade_note.write(str(tmp_path), upgrade_note.Upgrade("2", 0, "restarted", ""))
    with pytest.raises(restart_turns.RestartFailed, match="preparation"):
        restart_turns.restart_in_turn(str(tmp_path), version="1", prepare=fail)
    restart_turns.restart_in_turn(str(tmp_path), version="1", timeout_s=0)
    assert restarts == [True]


@pytest.mark.parametrize(
    ("crashes_from_s", "gets_ready", "expected"),
    [
        pytest.param(0, False, ["backup", "restart"], id="crash loop"),
        pytest.param(4000, False, ["backup", "backup", "restart"], id="crash loop after a long wait"),
        pytest.param(0, True, ["backup"], id="ready between crashes"),
        pytest.param(9000, False, ["backup"], id="restarted by hand in an outage"),
    ],
)
def test_only_a_service_in_a_crash_loop_skips_its_turn(monkeypatch, tmp_path, crashes_from_s, gets_ready, expected):
    clock, events = SimpleNamespace(s=0.0), []

    def sleep(seconds):
        clock.s += seconds

    def ask_node(data_dir, path, body=None):
        if not ("restart" in events or (gets_ready and path == "/readyz")):
            raise api.RequestFailed("timed out", "no_leader")

    def find(data_dir):
        return SimpleNamespace(is_service=True, run=-1 if "restart" in events else clock.s // 10)

    monkeypatch.setattr(restart_turns, "time", SimpleNamespace(sleep=sleep, time_ns=lambda: 0))
    monkeypatch.setattr(restart_turns, "_now_s", lambda: clock.s)
    monkeypatch.setattr(restart_turns, "ask_node", ask_node)
    monkeypatch.setattr(node_process, "find", find)
    monkeypatch.setattr(node_process, "service_crashes", lambda: 7 + max(0, clock.s - crashes_from_s) // 10)
    monkeypatch.setattr(node_process, "restart_service", lambda: events.append("restart"))
    monkeypatch.setattr(node_process, "has_service_ended", lambda: False)
    with (
        contextlib.nullcontext()
        if "restart" in expected
        else pytest.raises(restart_turns.RestartFailed, match="time is up")
    ):
        restart_turns.restart_in_turn(
            str(tmp_path), version="2", prepare=lambda: events.append("backup"), timeout_s=5000
        )
    assert events == expected
