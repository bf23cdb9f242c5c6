"""Reads files of which the disk cannot read some sectors. `log/bus_errors.pyx` does the same for mappings."""

from __future__ import annotations

import errno
import fcntl
import mmap
import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress

from raftchat.datadir.errors import READ_FAILED

UNREADABLE = "the disk cannot read it"
"""The reason of each fault that a bad sector has caused."""
PAGE_BYTES = 4096
_FILLER = b"\xff" * PAGE_BYTES
"""What is returned for an unreadable page. It fails every checksum, while zeros would mean the end of the log."""
_STEP_BYTES = 4 * 1024 * 1024

listeners: list[Callable[[str], None]] = []
"""Callbacks that get the file's path after each failed read of this process, in the reader's thread."""
failed_paths: set[str] = set()
"""The files of which a read has failed in this process, even if the error has passed since."""


def is_read_failure(error: BaseException | None) -> bool:
    return isinstance(error, OSError) and error.errno in READ_FAILED


@contextmanager
def reading(path: str) -> Iterator[None]:
    """If the disk fails a read in this block, tell the listeners, and add the path to the OSError."""
    try:
        yield
    except OSError as error:
        if is_read_failure(error):
            error.filename = path
            failed_paths.add(path)
            for listener in listeners:
                listener(path)
        raise


class TolerantFile:
    """A file open for reading, whose unreadable pages come as filler. All methods raise OSError for other errors."""

    def __init__(self, path: str, *, from_disk: bool = False) -> None:
        """Open the file. `from_disk`: read past the page cache, even the pages that some process has mapped."""
        self.path = path
        self.fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
        self.bad_pages: set[int] = set()
        """The offsets of the unreadable pages so far. They are not tried again, as a disk takes seconds to give up."""
        self._from_disk = from_disk

    def __enter__(self) -> TolerantFile:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        os.close(self.fd)

    def has_bad_page(self, offset: int, size: int) -> bool:
        return any(offset - PAGE_BYTES < page < offset + size for page in self.bad_pages)

    def read(self, offset: int, size: int) -> bytes:
        """Return `size` bytes, or fewer at the end of the file."""
        return b"".join(self.pieces(offset, offset + size))

    def pieces(self, offset: int = 0, end: int = 2**63) -> Iterator[bytes]:
        while offset < end and (data := self._piece(offset, min(_STEP_BYTES, end - offset))):
            yield data
            offset += len(data)

    def _piece(self, offset: int, size: int) -> bytes:
        if not self.has_bad_page(offset, size) and (data := self._try(offset, size, self._from_disk)) is not None:
            return data
        skipped, end = offset % PAGE_BYTES, min(offset + size, os.fstat(self.fd).st_size)
        pages = b"".join(map(self._page, range(offset - skipped, end, PAGE_BYTES)))
        return pages[skipped : skipped + max(0, end - offset)]

    def _page(self, offset: int) -> bytes:
        # Bypass the page cache, which reads many pages as one, and fails them all for one bad sector.
        if offset not in self.bad_pages and (data := self._try(offset, PAGE_BYTES, from_disk=True)) is not None:
            return data
        self.bad_pages.add(offset)
        return _FILLER

    def _try(self, offset: int, size: int, from_disk: bool) -> bytes | None:
        try:
            with reading(self.path):
                return self._read_from_disk(offset, size) if from_disk else os.pread(self.fd, size, offset)
        except OSError as error:
            if not is_read_failure(error):
                raise
        return None

    def _read_from_disk(self, offset: int, size: int) -> bytes:
        with suppress(OSError):  # Some file systems have no direct I/O, such as those in memory.
            fcntl.fcntl(self.fd, fcntl.F_SETFL, os.O_DIRECT)
        # Direct I/O needs an offset, a size and a buffer that are aligned.
        skipped = offset % PAGE_BYTES
        try:
            with mmap.mmap(-1, skipped + size + -(skipped + size) % PAGE_BYTES) as buffer:
                count = os.preadv(self.fd, [buffer], offset - skipped)
                return buffer[skipped : max(skipped, min(count, skipped + size))]
        finally:
            fcntl.fcntl(self.fd, fcntl.F_SETFL, 0)


def read_intact(path: str, offset: int, end: int) -> Iterator[bytes]:
    """Yield the pieces of a range that may lie beside a bad sector. Raises OSError if it contains one."""
    with TolerantFile(path) as file:
        for piece in file.pieces(offset, end):
            if file.bad_pages:
                raise OSError(errno.EIO, os.strerror(errno.EIO), path)
            yield piece


def has_bad_sector(path: str) -> bool:
    """Return whether the disk fails to read some part of the file now. False if it cannot be opened."""
    with suppress(OSError), TolerantFile(path, from_disk=True) as file:
        return any(file.bad_pages for _ in file.pieces())
    return False
