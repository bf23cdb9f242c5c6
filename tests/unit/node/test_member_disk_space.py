"""How a leader learns that a member has no disk space for its data, and how long that stays valid."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.commands import remove_room
from raftchat.config import Config
from raftchat.node.catch_up import PATIENCE_MS, MemberDiskSpace
from tests.support.storage.store import open_store, small_config
from tests.unit.node.statuses import NOW_MS, follower, status

HOUR_MS = 3_600_000


class Leader:
    def __init__(self) -> None:
        self.woken = 0
        self.room = MemberDiskSpace(Config(), self.wake)

    def wake(self) -> None:
        self.woken += 1

    def lacking(self, now_ms: float = NOW_MS, *, full: bool, match: int) -> bool:
        self.room.check(status(n2=replace(follower(match), full=full)), now_ms)
        return self.room.lacking


def test_a_full_disk_counts_while_it_lacks_something_and_was_heard_of_lately() -> None:
    leader = Leader()
    assert not leader.lacking(full=True, match=9), "it has all that there is"
    assert not leader.lacking(full=False, match=5)
    assert leader.lacking(full=True, match=5)
    assert leader.lacking(NOW_MS + HOUR_MS - 1, full=True, match=5), "also while somebody empties its directory"
    assert leader.woken == 1
    assert not leader.lacking(NOW_MS + HOUR_MS, full=True, match=5), "it may be gone for good"


def test_who_has_no_room_for_a_snapshot_is_made_wait_for_a_smaller_one_but_not_for_ever() -> None:
    leader = Leader()
    assert leader.room.asked(2, NOW_MS)
    assert leader.lacking(full=False, match=5)
    for at in range(0, PATIENCE_MS, PATIENCE_MS // 4):
        assert leader.room.asked(2, NOW_MS + at)
    assert not leader.room.asked(2, NOW_MS + PATIENCE_MS)
    assert leader.lacking(NOW_MS + PATIENCE_MS, full=False, match=5), "the store is made smaller all the same"
    assert not leader.lacking(NOW_MS + 2 * PATIENCE_MS, full=False, match=5)


@pytest.mark.parametrize("lacking", [True, False])
def test_what_was_removed_goes_at_once_where_a_member_lacks_room(tmp_path: Path, lacking: bool) -> None:
    """Nothing is posted any more, and the grace is an hour."""
    store = open_store(tmp_path, small_config(delete_grace_ms=HOUR_MS, roll_interval_ms=60_000))
    store.post("stays", 10)
    store.post("gone", 600)
    store.rounds()
    before = len(store.opened.log.segments())
    store.owner.append(_log.pack(*remove_room(b"gone")))
    store.owner.lacking = lacking
    store.rounds(60, ms=1000)
    sizes = sum(segment.size_bytes for segment in store.opened.log.segments()[:-1] if segment.revision)
    assert before > 6
    assert (store.opened.log.first_index > 600) == lacking
    assert (0 < sizes < store.config.segment_size_bytes) == lacking
    assert store.page("stays") == list(range(1, 11))
    store.close()
