"""Merges the read marks of all workers into at most one entry per interval.

A mark after a quiet interval leaves at once. So does a choice (star, join, mark as unread), because somebody waits for
it. It takes the waiting marks along, which keeps their order.
"""

from __future__ import annotations

from collections.abc import Callable
from struct import Struct

from raftchat._log import RECORD_HEADER_BYTES, pack
from raftchat.chat.rooms.my_rooms import KIND_MARKS, parse_marks
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Buffer, Refusal
from raftchat.node.request_queue import Client

_HEADER = Struct("<16xIB")
"""A record's body size and kind (docs/dev/log-format.md)."""


class _Merged:
    """Proposals that share one entry. Each gets the answer to that entry."""

    def __init__(self) -> None:
        self.proposers: list[tuple[Client, int]] = []
        self.rows: list[bytes] = []
        self.size_bytes = RECORD_HEADER_BYTES + 8  # With padding.

    def accepted(self, accepted: Accepted) -> None:
        for client, batch in self.proposers:
            client.accepted(accepted._replace(batch=batch))

    def refused(self, batch: int, reason: Refusal) -> None:
        for client, own_batch in self.proposers:
            client.refused(own_batch, reason)

    def read_at(self, context: int, index: int) -> None:
        raise AssertionError("marks do not read")


class ReadMarks:
    def __init__(
        self,
        config: Config,
        propose: Callable[[Client, int, Buffer], None],
        call_later: Callable[[float, Callable[[], None]], object],
    ) -> None:
        # A mark must not wait until its request has timed out.
        self._interval_s = min(config.read_marks_interval_ms, config.request_timeout_ms / 2) / 1000
        self._size_max_bytes = config.record_size_max_bytes
        self._propose = propose
        self._call_later = call_later
        self._waiting = _Merged()
        self._holds = False

    def take(self, client: Client, batch: int, records: Buffer) -> bool:
        """Take over a batch if it is one valid record of marks. Returns False for any other batch."""
        if len(records) < RECORD_HEADER_BYTES:
            return False
        size, kind = _HEADER.unpack_from(records)
        if kind != KIND_MARKS or len(records) != RECORD_HEADER_BYTES + size + (-size & 7):
            return False
        value = bytes(records[RECORD_HEADER_BYTES : RECORD_HEADER_BYTES + size])
        try:
            marks = parse_marks(b"", value)
        except ValueError:
            return False
        if not marks:
            return False
        if self._waiting.size_bytes + size > self._size_max_bytes:
            self._send()
        self._waiting.proposers.append((client, batch))
        self._waiting.rows.append(value.strip()[1:-1])
        self._waiting.size_bytes += size
        if not all(mark.only_reads for mark in marks):
            self._send()
        elif not self._holds:
            self._begin_interval()
        return True

    def _begin_interval(self) -> None:
        self._holds = bool(self._waiting.rows)
        if self._holds:
            self._send()
            self._call_later(self._interval_s, self._begin_interval)

    def _send(self) -> None:
        merged, self._waiting = self._waiting, _Merged()
        if merged.rows:
            self._propose(merged, 0, pack(KIND_MARKS, b"", b"[%b]" % b",".join(merged.rows)))
