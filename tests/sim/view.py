"""Observes a node's log and keeps its entries as chained digests, so that one comparison covers a whole history.

Does not know Raft's rules. The digests come from reading the log back after each append, not from the append's input.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from xxhash import xxh3_64_intdigest

from tests.support.reference_log.log import RECORD_HEADER_BYTES, Batch, Entry, Log

from .disk import SimDisk

_SIZE_AT = 16
_HASHED_FROM = 16  # The checksum and `synced` before it differ between nodes.
_SIZE = struct.Struct("<I")
_PLACE = struct.Struct("<QQ")
_ANY = 1 << 40


@dataclass(slots=True)
class Committed:
    """The cluster's committed history, as far as any node has known it. `StateMachineSafety` maintains it."""

    terms: list[int] = field(default_factory=lambda: [0])
    digests: list[int] = field(default_factory=lambda: [0])
    entries: list[Entry | None] = field(default_factory=lambda: [None])
    """As they lay in the log of the first node that committed them."""

    @property
    def last_index(self) -> int:
        return len(self.digests) - 1


class View:
    """`terms[i]` and `digests[i]` describe entry i; a digest covers all entries up to its own. There is no entry 0.

    Entries before the log's first one are committed, so they are taken from the cluster's committed history.
    """

    def __init__(self, terms: Sequence[int] = (0,), digests: Sequence[int] = (0,)) -> None:
        self.terms = list(terms)
        self.digests = list(digests)

    @property
    def last_index(self) -> int:
        return len(self.terms) - 1

    def extend(self, batch: Batch) -> None:
        data, offset, previous = batch.data, 0, self.digests[-1]
        while offset < len(data):
            (size,) = _SIZE.unpack_from(data, offset + _SIZE_AT)
            end = offset + RECORD_HEADER_BYTES + size
            index, term = _PLACE.unpack_from(data, offset + 24)
            assert index == len(self.terms)
            previous = xxh3_64_intdigest(data[offset + _HASHED_FROM : end], previous)
            self.terms.append(term)
            self.digests.append(previous)
            offset = end + (-size & 7)

    def cut(self, last_index: int) -> None:
        del self.terms[last_index + 1 :]
        del self.digests[last_index + 1 :]


class ObservedLog(Log):
    """The reference log as the Raft core gets it, with its changes observed."""

    def __init__(
        self,
        directory: str,
        *,
        new_segment_id: Callable[[], int],
        segment_size_bytes: int,
        hint: int,
        disk: SimDisk,
        committed: Committed,
    ) -> None:
        super().__init__(
            directory,
            new_segment_id=new_segment_id,
            segment_size_bytes=segment_size_bytes,
            durable_hint=hint,
            disk=disk,
        )
        start = self.first_index
        assert start <= len(committed.digests), "what is not in the log any more was committed"
        self.view = View(committed.terms[:start], committed.digests[:start])
        assert super().term_at(start - 1) == self.view.terms[-1], "the log goes on after another entry"
        self._read_last: Batch | None = None
        """What was read back last: most often it is asked for again at once, to be sent and to be looked through."""
        self._read_back()
        self.on_append: Callable[[int, int], None] | None = None
        self.before_cut: Callable[[int], None] | None = None
        self.on_cut: Callable[[int], None] | None = None
        self.on_roll: Callable[[], None] | None = None

    @property
    def active_base_index(self) -> int:
        return self._directory.active.base_index

    def _read_back(self) -> None:
        view = self.view
        while view.last_index < self.last_index:
            batch = super().slice(view.last_index + 1, _ANY)
            assert batch is not None
            view.extend(batch)
            self._read_last = batch
        assert super().term_at(self.last_index) == view.terms[-1]

    def term_at(self, index: int) -> int:
        """From memory, as the fast log does it: the reference reads and checks a record each time."""
        if self.first_index - 1 <= index <= self.last_index:
            return self.view.terms[index]
        return super().term_at(index)

    def slice(self, first_index: int, max_bytes: int) -> Batch | None:
        last = self._read_last
        if (
            last is not None
            and last.first_index == first_index
            and last.last_index == self.last_index
            and len(last.data) <= max_bytes
        ):
            return last
        return super().slice(first_index, max_bytes)

    def append(self, records: bytes | bytearray | memoryview, term: int, time_ms: int) -> tuple[int, int]:
        first, last = super().append(records, term, time_ms)
        self._read_back()
        if self.on_append is not None:
            self.on_append(first, last)
        return first, last

    def roll(self) -> None:
        super().roll()
        if self.on_roll is not None:
            self.on_roll()

    def append_batch(self, batch: Any, from_index: int) -> None:
        super().append_batch(batch, from_index)
        self._read_back()
        if self.on_append is not None:
            self.on_append(from_index, self.last_index)

    def truncate_suffix(self, last_index: int) -> None:
        cuts = last_index < self.last_index
        if cuts and self.before_cut is not None:
            self.before_cut(last_index)
        super().truncate_suffix(last_index)
        self._read_last = None
        self.view.cut(last_index)
        if cuts and self.on_cut is not None:
            self.on_cut(last_index)
