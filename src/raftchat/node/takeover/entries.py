"""Plans a takeover, and appends the entries with which its epoch begins.

The survivor keeps its whole log, because the others may have committed entries beyond its own commit index.
"""

from __future__ import annotations

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.migrations import rules
from raftchat.datadir.hard_state import HardStateFile
from raftchat.datadir.id_gap import gap_after
from raftchat.datadir.identity import Identity, Takeover
from raftchat.raft import Membership

_LEVEL = rules.SAFEGUARDS_AFTER_LOSS.since_level
"""A takeover raises the feature level at least to this one."""


def plan(log: _log.Log, hard: HardStateFile, complete_time_ms: int, now_ms: int) -> Takeover:
    term = max(hard.term, log.last_term) + 1
    return Takeover(log.last_index, complete_time_ms, term, now_ms, 0, gap_after(log.last_index), _LEVEL)


def append(log: _log.Log, hard: HardStateFile, own: Identity) -> None:
    """Append and commit the entries of `own.takeover` that the log still lacks. Durable on return. Raises OSError."""
    takeover = own.takeover
    assert takeover is not None
    appended = log.last_index - takeover.kept_index - takeover.gap
    assert appended >= 0
    kept_term = log.term_at(takeover.kept_index + takeover.gap) if takeover.level >= _LEVEL else 0
    command = TakeOver(
        own.member_id, own.ended_epochs[-1], own.epoch, takeover.kept_index, takeover.complete_time_ms, kept_term
    )
    records = [
        _log.pack(_log.KIND_MEMBERSHIP, b"", Membership({own.member_id: own.own_url}).encode()),
        _log.pack(*raise_level(takeover.level)),
        _log.pack(*command.command()),
        *[_log.pack(_log.KIND_NOOP, b"", b"")] * takeover.noops,
    ]
    for record in records[appended:]:
        log.append(record, takeover.term, takeover.time_ms)
    point = log.begin_sync()
    point.wait()
    log.end_sync(point)
    hard.write(takeover.term, own.member_id, log.last_index)
