"""The maintenance thread: which work it does itself, and which it leaves to the event loop."""

from __future__ import annotations

import asyncio
import math
import os
import threading
import time
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from raftchat import _log
from raftchat.config import MIB, Config
from raftchat.datadir.deallocation import free_unused_tail
from raftchat.maintenance.files import used_bytes
from raftchat.node.catch_up import better_below
from raftchat.node.maintenance_thread import LogOwnerProxy
from raftchat.raft import Role
from tests.support.storage.log_kit import Kit

SEGMENT_BYTES = 64 * 1024


class Log:
    def __init__(self) -> None:
        self.unlinked: list[tuple[Any, threading.Thread]] = []

    def unlink(self, retired: Any) -> None:
        self.unlinked.append((retired, threading.current_thread()))


def test_files_are_unlinked_while_the_loop_is_at_something_else() -> None:
    """Each flushes the directory: done on the loop, posts stood still for a quarter of a second."""
    log: Any = Log()
    none: Any = None
    old = SimpleNamespace(path="/nowhere/old.log")
    loop = asyncio.new_event_loop()  # it never runs
    owner = LogOwnerProxy(Config(), loop, log, none, none, none, lambda: None, None, none)
    thread = threading.Thread(target=owner.unlink, args=([old],), daemon=True)
    thread.start()
    thread.join(10)
    loop.close()
    assert log.unlinked == [([old], thread)]


def test_what_was_compacted_gets_its_name_while_the_loop_is_at_something_else(tmp_path: Path) -> None:
    """On the loop, posts waited for the system's journal twice for each compaction."""
    made = _log.Compacted(str(tmp_path / "compact-1.tmp"), 2, 10, 1, 20, 7, 0, 128)
    Path(made.path).touch()
    installed: list[tuple[_log.Compacted, set[str]]] = []

    class Installing(Log):
        def install(self, compacted: _log.Compacted) -> list[_log.Segment]:
            installed.append((compacted, set(os.listdir(tmp_path))))
            return []

    log: Any = Installing()
    none: Any = None
    loop = asyncio.new_event_loop()
    owner = LogOwnerProxy(Config(), loop, log, none, none, Workers(), lambda: None, None, none)  # type: ignore[arg-type]
    thread = threading.Thread(target=owner.install, args=(made,), daemon=True)
    thread.start()
    placed = tmp_path / "00000002-00000000000000000010-0001.log"
    while thread.is_alive() and not placed.exists():
        time.sleep(0.001)
    assert (placed.exists(), installed) == (True, [])
    while thread.is_alive():
        loop.run_until_complete(asyncio.sleep(0.001))
    loop.close()
    assert installed == [(made._replace(path=str(placed)), {placed.name})]
    assert owner.indexed_segments == {2}


def test_mappings_are_looked_at_in_the_keepers_thread(monkeypatch: pytest.MonkeyPatch) -> None:
    """To count them takes as long as thousands of posts."""
    looked: list[tuple[int, threading.Thread]] = []
    mappings: Any = SimpleNamespace(check=lambda segments: looked.append((segments, threading.current_thread())))
    none: Any = None

    async def scenario() -> None:
        loop = asyncio.get_running_loop()
        owner = LogOwnerProxy(Config(), loop, none, none, none, none, lambda: None, None, none, mappings)
        monkeypatch.setattr(owner, "_view", lambda: SimpleNamespace(segments=[1, 2, 3]))
        await asyncio.to_thread(owner.view)

    asyncio.run(scenario())
    ((segments, thread),) = looked
    assert segments == 3
    assert thread is not threading.current_thread()


def test_an_empty_active_segment_that_does_not_roll_keeps_its_blocks(tmp_path: Path) -> None:
    """What was behind its header was given back, and with it all that came in meanwhile."""
    kit = Kit(_log, tmp_path)
    log = kit.filled(3, segment_size_bytes=SEGMENT_BYTES)
    log.roll()
    none: Any = None
    loop = asyncio.new_event_loop()
    owner = LogOwnerProxy(Config(), loop, log, none, none, none, lambda: None, None, none)
    thread = threading.Thread(target=owner.roll, daemon=True)
    thread.start()
    while thread.is_alive():
        loop.run_until_complete(asyncio.sleep(0.001))
    loop.close()
    assert log.active_sequence == 2
    assert os.stat(kit.files()[-1]).st_blocks * 512 >= SEGMENT_BYTES


def segments(*used_mib: int) -> tuple[list[Any], dict[str, int]]:
    """All of 64 MiB and ten entries, and what each occupies by its path."""
    made = [
        SimpleNamespace(path=str(at), base_index=at * 10 + 1, last_index=at * 10 + 10, size_bytes=64 * MIB)
        for at in range(len(used_mib))
    ]
    return made, {str(at): used * MIB for at, used in enumerate(used_mib)}


@pytest.mark.parametrize(
    ("used_mib", "below"),
    [
        ((64, 64, 64, 64), 12),
        ((64, 64, 64), 2),
        ((64, 64), 0),
        ((64,) * 10 + (1,) * 60, 52),
        ((1,) * 60, 0),
    ],
)
def test_who_lacks_little_is_sent_entries_however_many_files_they_are_in(used_mib: tuple[int, ...], below: int) -> None:
    """Segments that were sealed early counted as 64 MiB each: for a few hundred KB a member fetched them all."""
    made, used = segments(*used_mib)
    assert better_below(made, made[-1].last_index, 64 * MIB, lambda segment: used[segment.path]) == below


def test_a_segment_that_was_sealed_early_occupies_what_is_in_it(tmp_path: Path) -> None:
    kit = Kit(_log, tmp_path)
    log = kit.filled(3, segment_size_bytes=SEGMENT_BYTES)
    log.roll()
    (sealed, _) = log.segments()
    assert used_bytes(sealed) == SEGMENT_BYTES, "its blocks are reserved"
    free_unused_tail(sealed.path, 5000)
    assert used_bytes(sealed) == 8192
    os.unlink(sealed.path)
    assert used_bytes(sealed) == SEGMENT_BYTES


class Workers:
    def segments_changed(self) -> None: ...
    def flush(self) -> None: ...
    def indexed(self, sequence: int) -> None: ...


class Follower:
    def __init__(
        self, match_index: int, *, learner: bool = False, heard: bool = True, recovering: bool = False
    ) -> None:
        self.match_index = match_index
        self.learner = learner
        self.recovering = recovering
        self.full = False
        self.last_contact_ms = time.monotonic_ns() / 1e6 if heard else -math.inf


class LeadingRaft:
    commit_index = 9

    def __init__(self, role: Role, followers: dict[int, Follower]) -> None:
        self.role = role
        self.followers = followers
        self.transferred: list[int] = []

    def status(self) -> Any:
        return self

    def transfer_leadership(self, to: int) -> None:
        self.transferred.append(to)


@pytest.mark.parametrize(
    ("role", "followers", "to"),
    [
        (Role.LEADER, {2: Follower(9), 3: Follower(11)}, 3),
        (Role.LEADER, {2: Follower(8), 3: Follower(11, learner=True), 4: Follower(11, heard=False)}, 0),
        (Role.LEADER, {2: Follower(9), 3: Follower(11, recovering=True)}, 2),
        (Role.LEADER, {}, 0),
        (Role.FOLLOWER, {2: Follower(9)}, 0),
    ],
)
def test_leadership_goes_to_a_voter_that_answers_and_holds_what_is_committed(
    role: Role, followers: dict[int, Follower], to: int
) -> None:
    none: Any = None
    raft: Any = LeadingRaft(role, followers)
    woken: list[int] = []

    async def handed_over() -> int:
        loop = asyncio.get_running_loop()
        owner = LogOwnerProxy(Config(), loop, none, raft, none, none, lambda: woken.append(1), None, none)
        return await loop.run_in_executor(None, owner.hand_over, 3_600_000)

    assert asyncio.run(handed_over()) == to
    assert raft.transferred == [to] * (to > 0)
    assert len(woken) == (to > 0)
