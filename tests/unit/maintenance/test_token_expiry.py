"""Token expiry on an idle cluster: log time stands still there, which must not revive expired tokens."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat.accounts.account_commands import SessionKind, begin_session, register
from raftchat.chat.commands import Command
from raftchat.config import Config
from tests.support.storage.store import DAY_MS, Store, open_store, small_config

HOUR_MS = DAY_MS // 24


def with_sessions(directory: Path, *lifetimes_ms: int, config: Config | None = None) -> Store:
    store = open_store(directory, config or small_config())
    account = _append(store, register("zoe", "hash"))
    for number, lifetime_ms in enumerate(lifetimes_ms):
        _append(store, begin_session(account, bytes([number]) * 32, SessionKind.API, lifetime_ms=lifetime_ms))
    store.rounds(2, ms=1000)
    assert len(store.state.accounts.sessions) == len(lifetimes_ms)
    assert store.owner.proposed == []
    return store


def _append(store: Store, command: Command) -> int:
    return store.owner.append(_log.pack(*command))[0]


def test_a_token_that_ended_on_a_quiet_cluster_has_ended_for_whoever_starts_later(tmp_path: Path) -> None:
    store = with_sessions(tmp_path, HOUR_MS, 2 * HOUR_MS, DAY_MS)
    store.clock.now_ms += 3 * HOUR_MS
    store.rounds(5, ms=1000)
    assert len(store.owner.proposed) == 1, "one entry ends all of them, and there is no other"
    assert len(store.state.accounts.sessions) == 1
    assert store.state.applied_time_ms >= store.clock.wall_ms() - 10_000


@pytest.mark.parametrize("members", [1, 3])
def test_session_that_expired_during_downtime_is_revoked_at_once_unless_the_node_is_alone(
    tmp_path: Path, members: int
) -> None:
    store = with_sessions(tmp_path, HOUR_MS)
    clock = store.clock
    store.close()
    clock.now_ms += 5 * HOUR_MS
    store = open_store(tmp_path, small_config(clock_settle_ms=600_000), clock)
    store.owner.place = 0, members
    store.rounds(2, ms=100)
    assert len(store.state.accounts.sessions) == (members == 1), "its workers refuse it, and the clock may be wrong"
    store.rounds(3, ms=600_000)
    assert store.state.accounts.sessions == {}


def test_clock_jump_expires_no_session(tmp_path: Path) -> None:
    store = with_sessions(tmp_path, HOUR_MS)
    store.clock.wall_offset_ms += 5 * HOUR_MS
    store.rounds(5, ms=1000)
    assert store.owner.proposed == []
    assert len(store.state.accounts.sessions) == 1
