"""`GET /raft` is answered from memory, so the Raft loop never waits for the disk to report its status."""

from __future__ import annotations

import os
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import orjson
import pytest

from raftchat.datadir.identity import Identity
from raftchat.maintenance.interfaces import Counters, HeldBack
from raftchat.node.status import status_of
from tests.support.raft.driver import Node, post


def status_with(node: Node, store: Counters, sending: dict[int, tuple[int, int]]) -> dict[str, Any]:
    workers: Any = type("Workers", (), {"__len__": lambda self: 1, "counters": lambda self: {"posts": 7}})()
    workers.internal_error = dict
    traffic: Any = SimpleNamespace(
        sent_bytes=5,
        dropped_frames=6,
        connected=lambda peer: True,
        sending=sending.get,
        level=lambda peer: 1,
        differs_in=lambda peer: "",
    )
    recovery = SimpleNamespace(status=lambda status, connected: None, as_member=dict)
    return status_of(
        Identity("c", 1, 1, {1: "http://n1"}),
        node.raft,
        node.log,
        node.driver,  # type: ignore[arg-type]
        workers,
        traffic,
        store,
        None,
        recovery,  # type: ignore[arg-type]
        {},
        {},
        0,
        1000,
    )


def test_the_size_of_the_log_is_told_without_looking_at_its_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = Node(tmp_path, 1)
    node.lead()
    for batch in range(40):
        node.driver.propose(node, batch, post("x" * 20_000))
        node.settle()
    sizes = [path.stat().st_size for path in tmp_path.glob("*.log")]
    assert len(sizes) > 2

    def no_system_call(*_: Any, **__: Any) -> None:
        raise AssertionError("a file was looked at")

    store = Counters(applied_index=40, snapshot_index=30, live_bytes=9, retired_bytes=8, compactions=2)
    store.table_bytes, store.table_merges, store.damaged_files, store.vacuum_backlog = 7, 3, 2, 4
    with monkeypatch.context() as patched:
        for name in ("stat", "lstat", "fstat", "open", "listdir", "scandir"):
            patched.setattr(os, name, no_system_call)
        status = status_with(node, store, {})
    told = orjson.loads(orjson.dumps(status))
    assert told["Log"] == {"Segments": len(sizes), "Bytes": sum(sizes)}
    assert (told["DiskFull"], told["Members"][0]["DiskFull"]) == (False, False)
    assert told["Store"] == {
        "SnapshotIndex": 30,
        "DamagedFiles": 2,
        "AppliedIndex": 40,
        "Lag": 1,
        "SearchLag": 0,
        "LiveBytes": 9,
        "TableBytes": 7,
        "VacuumBacklog": 4,
        "RetiredBytes": 8,
    }
    assert told["Counters"]["compactions"] == 2
    assert (told["ProgressFrom"], told["LeaderContactMs"]) == (1, None)
    assert (told["LastIndex"], told["Role"], told["Counters"]["posts"]) == (41, "leader", 7)


def test_a_leader_tells_that_it_holds_removal_by_age_back_and_how_much_of_a_snapshot_it_has_sent(
    tmp_path: Path,
) -> None:
    node = Node(tmp_path, 2)
    node.lead()
    store = Counters(held_back=HeldBack("the clock is in doubt", 1_700_000_000_000))
    leader, follower = status_with(node, store, {2: (5, 9)})["Members"]
    assert leader["RemovalHeldBack"] == {"Reason": "the clock is in doubt", "Until": "2023-11-14T22:13:20.000Z"}
    assert follower["Snapshot"] == {"SentBytes": 5, "TotalBytes": 9}
    store.held_back = HeldBack("a clock leapt", None)
    leader, follower = status_with(node, store, {})["Members"]
    assert leader["RemovalHeldBack"]["Until"] is None
    assert "Snapshot" not in follower
    store.held_back = None
    assert "RemovalHeldBack" not in status_with(node, store, {})["Members"][0]
