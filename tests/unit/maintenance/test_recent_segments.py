"""Compaction spares recent segments, so that a member that was briefly away gets entries instead of a
whole snapshot.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.commands import remove_room
from raftchat.chat.retention.policy import Policy
from raftchat.config import KIB, Config
from raftchat.maintenance.interfaces import Counters
from raftchat.maintenance.recent_segments import RecentSegments
from raftchat.maintenance.retry_tracker import RetryTracker
from tests.support.storage.store import Clock, Store, again, open_store, set_policy, small_config

pytestmark = pytest.mark.deep

GRACE_MS = 60_000


@pytest.fixture
def config() -> Config:
    return small_config(delete_grace_ms=GRACE_MS, roll_interval_ms=1000)


def steady(store: Store, seconds: int) -> list[int]:
    """Posts go on, and as much is removed: where the log ended before each second."""
    ends = []
    for _ in range(seconds):
        ends.append(store.owner.commit_index)
        store.post("a", 20)
        store.rounds(3, ms=1000 / 3)
    return ends


def test_who_was_away_for_less_than_the_grace_is_sent_entries_though_as_much_is_removed_as_posted(
    tmp_path: Path, config: Config
) -> None:
    """Two seals later it had to fetch the whole history: after three minutes."""
    store = open_store(tmp_path, config)
    set_policy(store, Policy(max_messages=30))
    ends = steady(store, 200)
    assert store.opened.log.first_index <= ends[-GRACE_MS // 1000 + 1] + 1
    assert store.opened.log.first_index > ends[-GRACE_MS // 1000 * 2], "what is older is won back"
    # The same holds after a start.
    opened = again(store)
    opened.owner.leads = True
    opened.rounds(1)
    assert opened.opened.log.first_index <= ends[-GRACE_MS // 1000 + 1] + 1
    ends = steady(opened, 100)
    assert opened.opened.log.first_index <= ends[-GRACE_MS // 1000 + 1] + 1
    assert opened.opened.log.first_index > ends[0], "however they were found"


def removed(store: Store) -> None:
    store.post("gone", 200)
    store.owner.append(_log.pack(*remove_room(b"gone")))
    for _ in range(3):
        store.fill("stays")
        store.rounds(2, ms=10)


def test_what_is_old_goes_at_once_and_a_round_is_due_when_the_rest_is(tmp_path: Path, config: Config) -> None:
    store = open_store(tmp_path, config)
    store.owner.leads = False
    store.post("gone", 200)
    store.rounds(1, ms=GRACE_MS)
    old = store.opened.log.segments()[-1].base_index
    removed(store)
    assert store.opened.log.first_index == old
    for _ in range(9):
        store.clock.now_ms = max(store.clock.now_ms, store.upkeep.due_ms)
        store.rounds(1)
        if store.opened.log.first_index > old:
            break
    assert store.opened.log.first_index > old
    store.rounds(9, ms=GRACE_MS)
    assert store.upkeep.due_ms == float("inf")


def test_on_a_full_disk_room_is_won_from_what_is_recent_too(tmp_path: Path, config: Config) -> None:
    store = open_store(tmp_path, config)
    removed(store)
    assert store.opened.log.first_index == 1
    store.owner.pause_posts = lambda wait: None  # type: ignore[method-assign]  # It stays as full as it is.
    store.owner.full = True
    store.rounds(2)
    assert store.opened.log.first_index > 1


def test_a_wrong_clock_keeps_what_is_found_at_opening_for_one_more_grace_at_most(
    tmp_path: Path, config: Config
) -> None:
    store = open_store(tmp_path, config)
    removed(store)
    store.clock.wall_offset_ms -= 100 * GRACE_MS
    opened = again(store)
    opened.rounds(2, ms=GRACE_MS / 3)
    assert opened.opened.log.first_index == 1
    opened.rounds(2, ms=GRACE_MS / 3)
    assert opened.opened.log.first_index > 1


class MovingClock(Clock):
    """Goes on with each look at it, as real ones do."""

    def monotonic_ms(self) -> float:
        self.now_ms += 0.01
        return self.now_ms


@pytest.mark.parametrize("grace_ms", [GRACE_MS, 0])
def test_the_first_look_tells_that_a_segment_is_old_enough(
    tmp_path: Path, grace_ms: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It always said "too recent": a start looked at each segment, and nothing went before the second round."""
    store = open_store(tmp_path, small_config(delete_grace_ms=grace_ms), MovingClock())
    for _ in range(5):
        store.fill()
    store.rounds(1, ms=grace_ms)
    looked: list[int] = []
    time_ms = store.files.time_ms
    monkeypatch.setattr(store.files, "time_ms", lambda index: looked.append(index) or time_ms(index))
    sealed = store.opened.log.segments()[:-1]
    retries = RetryTracker(store.config.store_retry_ms, store.clock.monotonic_ms, Counters())
    recent = RecentSegments(grace_ms, store.files, store.clock, retries)
    assert recent.compactable(sealed, set(), scarce=False) == sealed
    assert looked == [sealed[-1].last_index]


def test_what_lives_in_a_segment_that_was_sealed_early_is_not_rewritten(tmp_path: Path) -> None:
    """Its file is as large as any, so nearly all of it seemed to be dead."""
    store = open_store(tmp_path, small_config(segment_size_bytes=256 * KIB))
    store.post("a", 100)
    store.owner.roll()
    store.fill()
    store.fill()
    store.rounds(20, ms=10_000)
    assert store.upkeep.counters.snapshots
    assert store.upkeep.counters.compactions == 0


def test_little_that_is_removed_has_no_segment_sealed_nor_a_large_snapshot_written_before_the_grace_is_over(
    tmp_path: Path, config: Config
) -> None:
    """Each minute one with all idempotency keys, and sixty of them were kept."""
    store = open_store(tmp_path, config, keys=lambda last_index: [memoryview(bytes(10 * config.segment_size_bytes))])
    set_policy(store, Policy(max_messages=30))
    steady(store, 120)
    before = store.upkeep.counters.snapshots
    steady(store, 300)
    # 300 times 2.6 KiB were posted, and removed: ten times what a snapshot takes.
    assert store.upkeep.counters.snapshots - before <= 10


def test_what_lives_is_counted_again_only_where_something_went(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """With retention at work all of the log was counted for each snapshot: ten seconds for a thousand segments."""
    store = open_store(tmp_path, small_config(delete_grace_ms=0))
    store.post("a", 3)
    for _ in range(12):
        store.fill("stays")
    store.rounds(3)
    store.fill("stays")
    store.rounds(3)
    counted: list[int] = []
    live_bytes = store.files.live_bytes
    monkeypatch.setattr(
        store.files, "live_bytes", lambda segment, *more: counted.append(segment.sequence) or live_bytes(segment, *more)
    )
    set_policy(store, Policy(max_messages=2), b"a")
    store.rounds(3, ms=2000)
    for _ in range(2):
        store.fill("stays")
        store.rounds(3)
    assert 1 in counted
    assert not set(counted) & set(range(2, 13)), "only the first, and those that are new"
    counted.clear()
    store.owner.append(_log.pack(*remove_room(b"a")))
    for _ in range(2):
        store.fill("stays")
        store.rounds(3)
    assert len(counted) >= 12, "a room's messages may lie anywhere"
