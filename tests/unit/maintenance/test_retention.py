"""How a node applies retention: which time it goes by, and how much it removes at once."""

from __future__ import annotations

import logging
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.cluster.dismissals import Dismiss
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.commands import set_retention
from raftchat.chat.retention.policy import Policy
from raftchat.config import FEATURE_LEVEL
from tests.support.storage.store import DAY_MS, Store, open_store, post, small_config


def set_policy(store: Store, policy: Policy, room: bytes = b"") -> None:
    store.owner.append(_log.pack(*set_retention(room, policy)))


def post_by_leader(store: Store, room: str, ahead_ms: int) -> None:
    """As another node stamps it, whose clock is right; this one's is ahead."""
    store.owner.log.append(post(room, "text"), store.owner.term, store.clock.wall_ms() - ahead_ms)
    store.owner.commit()


def test_a_follower_whose_clock_is_ahead_warns_and_removes_nothing_at_once_when_it_leads(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    store = open_store(tmp_path, small_config(clock_settle_ms=600_000))
    set_policy(store, Policy(max_age_ms=DAY_MS))
    store.post("a", 3)
    store.rounds(1)
    store.close()

    store.clock.wall_offset_ms += 365 * DAY_MS
    store = open_store(tmp_path, store.config, store.clock)
    store.owner.leads = False
    for _ in range(11):
        post_by_leader(store, "a", 365 * DAY_MS)
        store.rounds(1, ms=60_000)
    (warning,) = [record for record in caplog.records if "ahead of the leader's clock" in record.message]
    assert warning.levelno == logging.WARNING

    store.owner.leads = True
    store.owner.append(_log.pack(_log.KIND_TRIM, b"", b"[]"))  # as a new leader's first entry: its time is the clock's
    store.rounds(9, ms=60_000)
    assert len(store.page("a")) == 14
    assert any("far ahead of this node's log" in record.message for record in caplog.records)
    store.rounds(4, ms=60_000)
    assert store.page("a") == []
    store.close()


def test_a_quiet_node_that_starts_again_warns_of_nothing_and_removes_what_is_too_old_soon(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    store = open_store(tmp_path, small_config(clock_settle_ms=600_000))
    store.post("a", 3)
    store.rounds(1)
    store.close()
    store.clock.wall_offset_ms += 180_000
    caplog.set_level(logging.INFO)
    store = open_store(tmp_path, store.config, store.clock)
    set_policy(store, Policy(max_age_ms=120_000))
    store.rounds(1, ms=1000)
    assert len(store.page("a")) == 3
    held = store.upkeep.counters.held_back
    assert held is not None
    assert 170_000 < held.until_ms - store.clock.wall_ms() <= 180_000
    assert any("nothing was posted for a while" in record.message for record in caplog.records)
    store.rounds(3, ms=60_000)
    assert store.page("a") == []
    assert store.upkeep.counters.held_back is None
    assert not [record for record in caplog.records if record.levelno >= logging.WARNING]
    store.close()


def test_nothing_is_removed_after_a_takeover_until_an_administrator_decides(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config())
    store.post("a", 3)
    policy, takeover = set_retention(b"", Policy(max_messages=1)), TakeOver(1, 1, 2, 3, 0).command()
    store.owner.append(b"".join(_log.pack(*each) for each in (raise_level(FEATURE_LEVEL), policy, takeover)))
    store.rounds(5, ms=60_000)
    assert len(store.page("a")) == 3
    store.owner.append(_log.pack(*Dismiss(LOCAL_ADMIN, "paused_since_recover").command()))
    store.rounds(5, ms=60_000)
    assert len(store.page("a")) == 1


def test_the_clusters_limits_hold_while_ever_more_rooms_exceed_their_own_than_a_plan_changes(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config(retention_rooms_max=4))
    busy = [f"busy-{number}" for number in range(8)]
    for room in busy:
        set_policy(store, Policy(max_messages=1), room.encode())
        store.post(room)
    store.post("free", 60)
    set_policy(store, Policy(max_messages=20))
    for _ in range(12):
        for room in busy:
            store.post(room)
        store.rounds(1, ms=1000)
    assert len(store.page("free")) == 12
    store.close()
