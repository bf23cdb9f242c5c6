"""What the archives that people download have in common: their host, a ZIP file as a stream, and names of files."""

from __future__ import annotations

import asyncio
import re
import time
import zipfile
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import IO, Any, Protocol

_NAME_MAX_BYTES = 150
_UNSAFE = re.compile(r'[\x00-\x1f\x7f-\x9f<>:"/\\|?*\u200e\u200f\u202a-\u202e\u2066-\u2069]|[. ]\Z')
"""What Windows refuses in a file's name, or what would disguise its ending."""


class Unreadable(Exception):
    """An uploaded file cannot be read."""


class Host(Protocol):
    """What an archive needs of the process that makes it. An error of any method ends the archive unfinished."""

    async def pause(self) -> None:
        """Called after each small step, so that other work can go on."""

    def read(self, file: dict[str, Any]) -> AsyncIterator[bytes]:
        """Yield the bytes of a file in at least one piece. If `Unreadable` comes before the first, the archive lists
        the file as missing."""


class Target(Protocol):
    """Takes the entries of an archive, one after the other."""

    async def add(self, path: str, data: bytes | bytearray) -> None: ...

    async def add_file(self, path: str, size_bytes: int, first: bytes, rest: AsyncIterator[bytes]) -> None: ...

    async def close(self) -> None: ...


class _Outbox:
    """Collects what `zipfile` writes. It cannot seek, so each entry's size follows its data."""

    def __init__(self) -> None:
        self._data = bytearray()

    def write(self, data: Any) -> int:
        self._data += data
        return len(data)

    def flush(self) -> None:
        pass

    def close(self) -> None:
        pass

    def take(self) -> bytes:
        data, self._data = bytes(self._data), bytearray()
        return data


class ZipStream:
    """A `Target` that hands a ZIP file to `write`, piece by piece.

    A ZIP file ends with its table of contents, so programs refuse one that broke off.
    """

    def __init__(self, write: Callable[[bytes], Awaitable[None]], now_ms: int) -> None:
        self._write, self._now_ms = write, now_ms
        self._outbox = _Outbox()
        self._zip = zipfile.ZipFile(self._outbox, "w")

    async def add(self, path: str, data: bytes | bytearray) -> None:
        with self._open(path, len(data), level=1) as entry:
            await self._pack(entry.write, data)

    async def add_file(self, path: str, size_bytes: int, first: bytes, rest: AsyncIterator[bytes]) -> None:
        # Most files are compressed already. Level 0 only frames them, which unzipping from a pipe needs.
        with self._open(path, size_bytes, level=0) as entry:
            await self._pack(entry.write, first)
            async for piece in rest:
                await self._pack(entry.write, piece)

    async def close(self) -> None:
        await self._pack(self._zip.close)

    def _open(self, path: str, size_bytes: int, *, level: int) -> IO[bytes]:
        info = zipfile.ZipInfo(path, max(time.gmtime(self._now_ms / 1000)[:6], (1980, 1, 1, 0, 0, 0)))
        # The size decides whether the entry needs ZIP64.
        info.compress_type, info.file_size = zipfile.ZIP_DEFLATED, size_bytes
        info.compress_level = level
        return self._zip.open(info, "w")

    async def _pack(self, step: Callable[..., object], *arguments: object) -> None:
        """Run a step of `zipfile` in a thread, and pass on what it wrote."""
        await asyncio.to_thread(step, *arguments)
        await self._write(self._outbox.take())


def portable_name(name: str, picture_type: str | None = None) -> str:
    """Return a name that any file system takes. A picture without an ending, such as an avatar, gets its type's."""
    if "." not in name and picture_type:
        name += f".{picture_type.removeprefix('image/')}"
    encoded = _UNSAFE.sub("_", name).encode()
    if len(encoded) > _NAME_MAX_BYTES:
        encoded = encoded[: _NAME_MAX_BYTES - 21] + b"~" + encoded[-20:]
    return encoded.decode(errors="ignore")
