"""Reads verified pieces of a file: from this node's disk, or else from a peer or the bucket.

A file of one piece is compared with its SHA-256 at each read. A larger one is hashed once, before its first byte is
served, and each piece is then compared with its checksum (`checksums.py`).
"""

from __future__ import annotations

import asyncio
import os
from collections.abc import Callable
from functools import partial
from typing import Any

from raftchat.chat.files.attachments import Attachment
from raftchat.datadir.bad_sectors import reading
from raftchat.datadir.cached_files import read_if_cached
from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from raftchat.server.core.files.checksums import Checksums, Examination, Stamp
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services

_AT_ONCE_MAX_BYTES = 128 * 1024
"""The largest file that is read without a thread. Hashing it blocks the event loop as long as using a thread does."""


class FileReader:
    """For one request. Its methods raise Problem `file_unavailable` or `file_gone`."""

    def __init__(self, services: Services, file: Attachment, *, at_once: bool = False) -> None:
        """With `at_once`, a small cached file is read without a thread. Avoid that for many files: it would stall."""
        self._at_once = at_once and file["Size"] <= _AT_ONCE_MAX_BYTES
        self._link = services.link
        self._replica = services.replica
        self._known = WorkerFiles.of(services).known
        self._digest: str = file["Hash"]
        self._size_bytes: int = file["Size"]
        self._path = WorkerFiles.of(services).store.path(self._digest)
        self._numbers = range(-(-self._size_bytes // PIECE_MAX_BYTES))
        self._checksums: Checksums | None = None
        self._has_asked_bucket = self._has_retried = False
        self._damaged: Stamp | None = None
        """This copy is avoided to the end of the request, however long the peers take."""

    @property
    def is_utf8(self) -> bool:
        """Of the whole file. Known after the first `read`."""
        return self._checksums is not None and self._checksums.is_utf8

    async def read(self, wanted: range) -> bytes:
        """The first bytes of `wanted`, up to the end of their piece."""
        number, skipped_bytes = divmod(wanted.start, PIECE_MAX_BYTES)
        if len(self._numbers) <= 1:
            piece = self._cached_copy() or await self._piece(0, self._is_whole_file)
        else:
            self._checksums = self._checksums or await self._find_checksums()
            piece = await self._piece(number, partial(self._checksums.match, number))
        return piece[skipped_bytes : skipped_bytes + len(wanted)]

    def _cached_copy(self) -> bytes | None:
        """Return the file's bytes if it is small, cached and intact, or else None.

        After None, the caller reads the file in a thread, which also reports any damage.
        """
        data = read_if_cached(self._path, self._size_bytes) if self._at_once else None
        return data if data and self._is_whole_file(data) else None

    def _is_whole_file(self, piece: bytes) -> bool:
        examination = Examination()
        examination.add(piece)
        self._checksums = examination.result(self._digest)
        return self._checksums is not None

    async def _find_checksums(self) -> Checksums:
        known, digest, found = self._known, self._digest, None
        stamp = await asyncio.to_thread(self._stamp_of_copy)
        if stamp and stamp not in (known.intact_copy(digest), known.damaged_copy(digest)):
            found = await known.shared((digest, stamp), partial(self._examine_copy, stamp))
        found = found or known.checksums(digest) or await known.shared(digest, self._examine_any)
        if found is None and await self._may_retry():
            found = await known.shared(digest, self._examine_any)
        if found is None:
            raise Problem("file_unavailable")
        return found

    async def _examine_copy(self, stamp: Stamp) -> Checksums | None:
        examination = Examination()

        def add(piece: bytes) -> bool:
            examination.add(piece)
            return True

        for number in self._numbers:
            if await self._own_piece(number, add) is None:
                return None
        if (checksums := examination.result(self._digest)) is None:
            await self._report_damage(stamp)
        else:
            self._known.note_intact(self._digest, stamp, checksums)
        return checksums

    async def _examine_any(self) -> Checksums | None:
        """Begins at the peers, and goes on with this node's new copy as soon as that has arrived."""
        examination = Examination()
        for number in self._numbers:
            await asyncio.to_thread(examination.add, await self._piece(number, lambda _: True))
        if (checksums := examination.result(self._digest)) is not None:
            self._known.note_intact(self._digest, None, checksums)
        return checksums

    async def _piece(self, number: int, accepts: Callable[[bytes], bool]) -> bytes:
        if (data := await self._own_piece(number, accepts)) is not None:
            return data
        part = self._part(number)
        request = {"Want": "piece", "Hash": self._digest, "Offset": part.start, "Size": len(part)}
        self._has_asked_bucket |= bool(in_bucket := self._in_bucket())
        holding, data = await self._link.files(request | in_bucket)
        if holding is Holding.NOWHERE:
            raise Problem("file_gone")
        if holding is not Holding.STORED and self._in_bucket():
            raise Problem("file_unavailable", "The storage for older files cannot be reached. Try again later.")
        if holding is not Holding.STORED:
            raise Problem("file_unavailable")
        if len(data) != len(part) or not accepts(data):
            if await self._may_retry():
                return await self._piece(number, accepts)
            raise Problem("file_unavailable")
        return data

    def _in_bucket(self) -> dict[str, Any]:
        stored = self._replica.state.files.objects.get(self._digest)
        return {} if stored is None else {"Object": tuple(stored)}

    async def _may_retry(self) -> bool:
        """After wrong bytes, have the file's object checked, once. If it is damaged, the next try asks the peers."""
        # The leader may just have recorded the object as lost, and then the state no longer has it.
        if self._has_retried or not ((in_bucket := self._in_bucket()) or self._has_asked_bucket):
            return False
        self._has_retried = True
        if in_bucket:
            await self._link.files({"Want": "check", **in_bucket})
        return True

    async def _own_piece(self, number: int, accepts: Callable[[bytes], bool]) -> bytes | None:
        """Read one piece from this node's copy of the file. Return None if that copy is missing or damaged."""
        damaged = self._damaged = self._known.damaged_copy(self._digest) or self._damaged
        stamp, data = await asyncio.to_thread(self._read_copy, self._part(number), accepts, damaged)
        if data is None and stamp and stamp not in (damaged, self._known.damaged_copy(self._digest)):
            await self._report_damage(stamp)
        return data

    async def _report_damage(self, stamp: Stamp) -> None:
        if len(self._numbers) > 1:
            self._known.note_damaged(self._digest, stamp)
        await self._link.files({"Want": "check", "Hash": self._digest})

    def _part(self, number: int) -> range:
        return range(self._size_bytes)[number * PIECE_MAX_BYTES :][:PIECE_MAX_BYTES]

    # In a thread

    def _stamp_of_copy(self) -> Stamp | None:
        try:
            return _stamp(os.stat(self._path))
        except OSError:
            return None

    def _read_copy(
        self, part: range, accepts: Callable[[bytes], bool], damaged: Stamp | None
    ) -> tuple[Stamp | None, bytes | None]:
        """The file is not held open, because a slow client would keep it on the disk."""
        try:
            with open(self._path, "rb", buffering=0) as file, reading(self._path):
                stat = os.fstat(file.fileno())
                if _stamp(stat) == damaged or stat.st_size != self._size_bytes:
                    return _stamp(stat), None
                data = os.pread(file.fileno(), len(part), part.start)
        except OSError:
            return self._stamp_of_copy(), None
        return _stamp(stat), data if len(data) == len(part) and accepts(data) else None


def _stamp(stat: os.stat_result) -> Stamp:
    return stat.st_ino, stat.st_ctime_ns
