"""Tracks the idempotency keys in this node's log, so that a leader recognises repeated posts.

Uncommitted entries are included: a leader must not append the same post to its own log twice. `chat/messages/keys.py`
stores the keys.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from typing import Protocol

from raftchat import _log
from raftchat.chat.messages.keys import KEY_SIZE_BYTES, META_SIZE_BYTES, Keys
from raftchat.chat.state import COMMANDS
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Buffer, Refusal
from raftchat.maintenance.interfaces import InitialState
from raftchat.raft.messages import Batch

log = logging.getLogger(__name__)

_KIND_OFFSET = 20
_NEED_SPACE = frozenset(kind for kind, row in COMMANDS.items() if row.needs_space)
_SLICE_MAX_BYTES = 4 << 20
_LAG_MAX_ENTRIES = 512
_WARNING_INTERVAL_MS = 3_600_000

Keyed = Callable[[Buffer, int], tuple[int, list[tuple[int, int, bytes]]]]


class FollowedLog(Protocol):
    @property
    def last_index(self) -> int: ...
    @property
    def last_time_ms(self) -> int: ...
    @property
    def generation(self) -> int: ...
    def term_at(self, index: int) -> int: ...
    def slice(self, first_index: int, max_bytes: int) -> Batch | None: ...


class KeyTable:
    def __init__(
        self,
        config: Config,
        keys: Keys,
        index: int,
        log: FollowedLog,
        keyed: Keyed,
        commit_index: Callable[[], int],
    ) -> None:
        """`keys` covers the committed entries up to `index`; the log holds the later ones. `keyed`: `_log.keyed`."""
        self._keys = keys
        self._index = index
        self._log = log
        self._keyed = keyed
        self._commit_index = commit_index
        self._generation = log.generation
        self._fixed_index = index
        """The commit index at the last `follow`. Later truncations cannot remove entries up to it."""
        self._forgotten_early = 0
        self._warned_ms = -_WARNING_INTERVAL_MS
        """When the last warning was logged, in log time."""

    def __len__(self) -> int:
        """Number of keys in the entries followed so far."""
        return len(self._keys)

    @property
    def forgotten_early(self) -> int:
        self.follow()
        return self._keys.forgotten_early

    def keep_up(self) -> None:
        """Follow the log if it is far ahead. Every lookup follows first, so this only bounds the delay of one."""
        if self._log.last_index - self._index >= _LAG_MAX_ENTRIES:
            self.follow()

    def follow(self) -> None:
        """Catch up with appends and truncations. Scans each new record once, in C."""
        followed = self._log
        if followed.generation != self._generation:
            self._generation = followed.generation
            # The truncation point is unknown, and the current commit index may already be past it.
            self._index = min(self._index, self._fixed_index)
            self._keys.cut(self._index)
        last_index = followed.last_index
        while self._index < last_index:
            batch = followed.slice(self._index + 1, _SLICE_MAX_BYTES)
            assert batch is not None
            self._keys.add_all(self._keyed(batch.data, META_SIZE_BYTES)[1])
            self._index = batch.last_index
        if self._keys.forgotten_early != self._forgotten_early:
            self._warn(followed.last_time_ms)
        commit_index = self._commit_index()
        self._fixed_index = commit_index if commit_index < self._index else self._index

    def _warn(self, now_ms: int) -> None:
        self._forgotten_early = self._keys.forgotten_early
        if now_ms - self._warned_ms >= _WARNING_INTERVAL_MS:
            self._warned_ms = now_ms
            log.warning(
                "So many posts have idempotency keys that the oldest are forgotten early: retrying such a "
                "post creates a duplicate",
                extra={"keys": len(self._keys), "forgotten_early": self._forgotten_early},
            )

    def are_new(self, records: Buffer, others: bytes) -> bool:
        """Whether all idempotency keys of a batch are new, in both their forms. `others`: as for `in_known_form`."""
        self.follow()
        return self._keys.are_new(self._keyed(records, META_SIZE_BYTES)[1], others)

    def find_repeat(self, records: Buffer) -> Accepted | Refusal | None:
        """Check a batch for known keys. None: there are none, and the leader may append it.

        A single record with a known key gets KEY_REUSED, or `Accepted` at the earlier entry (batch 0; term 0 if that
        entry is committed). A larger batch gets ONE_BY_ONE.
        """
        count, found = self._keyed(records, META_SIZE_BYTES)
        if not found:
            return None
        self.follow()
        if self._keys.are_new(found):
            return None
        metas = [meta for _, _, meta in found]
        known = [self._keys.find(meta, self._log.last_time_ms) for meta in metas]
        if count > 1:
            repeated = len({meta[:KEY_SIZE_BYTES] for meta in metas}) < len(metas)
            return Refusal.ONE_BY_ONE if repeated or any(known) else None
        (one,) = known
        if one is None:
            return None
        if not one.same:
            return Refusal.KEY_REUSED
        committed = one.post_id <= self._commit_index()
        return Accepted(0, one.post_id, 0 if committed else self._log.term_at(one.post_id), one.time_ms)

    def find_post(self, meta: bytes, other: bytes) -> tuple[int, int, bool] | None:
        """The ID and time of the same post under either form of its key, and whether it is committed.

        Any node can tell, from its own log. `other`: as for `in_known_form`.
        """
        self.follow()
        now_ms = self._log.last_time_ms
        known = self._keys.find(meta, now_ms) or self._keys.find(other + meta[KEY_SIZE_BYTES:], now_ms)
        return (known.post_id, known.time_ms, known.post_id <= self._commit_index()) if known and known.same else None

    def in_known_form(self, records: Buffer, others: bytes) -> Buffer:
        """Rewrite each key under whose other form (`forms_of`) the same post was made before to that form.

        A leader of any version then recognises it. `others`: the concatenated digests of the other forms, one per
        record. A very recent post through another node may not be in this log yet.
        """
        self.follow()
        found = self._keyed(records, META_SIZE_BYTES)[1]
        if self._keys.are_new(found, others):
            return records
        metas = [meta for _, _, meta in found]
        here = set(metas)
        forms = [others[at : at + KEY_SIZE_BYTES] for at in range(0, len(others), KEY_SIZE_BYTES)]
        now_ms = self._log.last_time_ms
        for meta, other in zip(metas, forms, strict=True):
            as_other = other + meta[KEY_SIZE_BYTES:]
            known = self._keys.find(as_other, now_ms)
            if as_other in here or (known and known.same and not self._keys.find(meta, now_ms)):
                here.discard(meta)
                records = bytes(records).replace(meta, as_other)
        return records

    def holds_posts(self, records: Buffer) -> bool:
        """Whether the batch has posts, edits, deletes or a command that needs space: a full disk refuses these."""
        if records[_KIND_OFFSET] in _NEED_SPACE:
            return True
        return any(self._keyed(records, size_bytes)[1] for size_bytes in (0, META_SIZE_BYTES))

    def encode(self, last_index: int) -> list[memoryview]:
        """Encode the keys up to the committed entry `last_index` for a snapshot, without copying."""
        self.follow()
        return self._keys.encode(last_index)


def follow_keys(config: Config, start: InitialState, log: FollowedLog, commit_index: Callable[[], int]) -> KeyTable:
    """Build the table from the snapshot's keys and the entries after it."""
    table = KeyTable(config, start.keys or Keys(config), start.state.applied_index, log, _log.keyed, commit_index)
    # Read those entries now, so that they do not delay the first iteration.
    table.follow()
    return table
