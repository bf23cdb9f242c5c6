"""What a worker remembers of the large files that it served: a checksum of each piece, and whether its copy is intact.

A file's name is the SHA-256 of all its bytes, so it cannot vouch for a range. The checksums can, because they are taken
in the same pass that confirms the SHA-256. They are only in memory; losing them costs another pass.
"""

from __future__ import annotations

import asyncio
import codecs
import hashlib
import time
from collections import OrderedDict
from collections.abc import Callable, Coroutine, Hashable
from typing import Any

from msgspec import Struct
from xxhash import xxh3_128_digest

Stamp = tuple[int, int]
"""Inode and change time of a copy. Every write changes them; a failing disk does not."""

_CHECKSUM_BYTES = 16
_SIZE_MAX_BYTES = 8 << 20
"""Enough for 2,000 files of 100 MiB, or 10,000 small ones."""
_ENTRY_BYTES = 700
"""About what Python needs for a file, besides its checksums."""
_DAMAGED_FOR_S = 30.0
"""A copy is read again after this time, because a read error may pass."""


class Checksums(Struct, frozen=True):
    of_pieces: bytes
    is_utf8: bool

    def match(self, number: int, piece: bytes) -> bool:
        return self.of_pieces.startswith(xxh3_128_digest(piece), number * _CHECKSUM_BYTES)


class Examination:
    """Takes the pieces of a file in order."""

    def __init__(self) -> None:
        self._hash = hashlib.sha256()
        self._checksums = bytearray()
        self._decoder = codecs.getincrementaldecoder("utf-8")()
        self._is_utf8 = True

    def add(self, piece: bytes) -> None:
        if not self._checksums and b"\0" in piece[:2]:
            self._is_utf8 = False  # English in UTF-16 without a byte order mark would pass for UTF-8.
        self._hash.update(piece)
        self._checksums += xxh3_128_digest(piece)
        self._decode(piece, is_last=False)

    def result(self, digest: str) -> Checksums | None:
        """Return the pieces' checksums, or None if the pieces together do not have the hash `digest`."""
        self._decode(b"", is_last=True)
        return Checksums(bytes(self._checksums), self._is_utf8) if self._hash.hexdigest() == digest else None

    def _decode(self, piece: bytes, *, is_last: bool) -> None:
        if self._is_utf8:
            try:
                self._decoder.decode(piece, is_last)
            except UnicodeDecodeError:
                self._is_utf8 = False


class _Known(Struct, frozen=True):
    checksums: Checksums | None = None
    stamp: Stamp | None = None
    """Of the copy that was examined last."""
    damaged_until_s: float | None = None
    """None: that copy was intact."""

    @property
    def size_bytes(self) -> int:
        return _ENTRY_BYTES + (len(self.checksums.of_pieces) if self.checksums else 0)


_UNKNOWN = _Known()


class KnownFiles:
    """Forgets the files that were not served for longest. For the event loop only."""

    def __init__(self, clock_s: Callable[[], float] = time.monotonic, size_max_bytes: int = _SIZE_MAX_BYTES) -> None:
        self._clock_s = clock_s
        self._free_bytes = size_max_bytes
        self._files: OrderedDict[str, _Known] = OrderedDict()
        self._passes: dict[Hashable, asyncio.Task[Checksums | None]] = {}

    def checksums(self, digest: str) -> Checksums | None:
        if digest not in self._files:
            return None
        self._files.move_to_end(digest)
        return self._files[digest].checksums

    def intact_copy(self, digest: str) -> Stamp | None:
        known = self._files.get(digest, _UNKNOWN)
        return known.stamp if known.damaged_until_s is None else None

    def damaged_copy(self, digest: str) -> Stamp | None:
        known = self._files.get(digest, _UNKNOWN)
        return known.stamp if known.damaged_until_s is not None and self._clock_s() < known.damaged_until_s else None

    def note_intact(self, digest: str, stamp: Stamp | None, checksums: Checksums) -> None:
        """`stamp` None: the pieces came from peers, and say nothing about this node's copy."""
        known = self._files.get(digest, _UNKNOWN)
        self._put(digest, _Known(checksums, stamp) if stamp else _Known(checksums, known.stamp, known.damaged_until_s))

    def note_damaged(self, digest: str, stamp: Stamp) -> None:
        self._put(digest, _Known(self.checksums(digest), stamp, self._clock_s() + _DAMAGED_FOR_S))

    async def shared(self, key: Hashable, run: Callable[[], Coroutine[Any, Any, Checksums | None]]) -> Checksums | None:
        """The result of `run()`, or of the pass with this key that is under way. It outlives its requests."""
        if key not in self._passes:
            self._passes[key] = asyncio.create_task(run())
            self._passes[key].add_done_callback(lambda _: self._passes.pop(key))
        return await asyncio.shield(self._passes[key])

    def _put(self, digest: str, known: _Known) -> None:
        if digest in self._files:
            self._free_bytes += self._files.pop(digest).size_bytes
        self._files[digest] = known
        self._free_bytes -= known.size_bytes
        while self._free_bytes < 0 and len(self._files) > 1:
            self._free_bytes += self._files.popitem(last=False)[1].size_bytes
