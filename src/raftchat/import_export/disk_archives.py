"""Lets a command write an archive (`common/archives.py`) to the disk. Nothing else runs in its event loop, so all of
this may block. An archive gets its name only when it is whole and durable."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import IO, Any

from raftchat.common.archives import Target, Unreadable, ZipStream
from raftchat.datadir.file_store import STEP_BYTES
from raftchat.datadir.files import sync_directory
from raftchat.import_export.exported_files import ExportedFiles
from raftchat.import_export.passwords import private_opener


class DiskHost:
    """The `Host` of an archive that a command writes. It reads uploaded files from the disk or the bucket."""

    def __init__(self, files: ExportedFiles, folder: str) -> None:
        """Files from the bucket are buffered in `folder`, because /tmp may be too small."""
        self._files, self._folder = files, folder

    async def pause(self) -> None:
        pass

    async def read(self, file: dict[str, Any]) -> AsyncIterator[bytes]:
        own = self._files.open_intact(file["Hash"])
        # Nothing can be taken back from the archive, so a fetched file is verified first.
        with own or tempfile.TemporaryFile(dir=self._folder) as source:
            if own is None and not self._files.fetch(file["Hash"], source):
                raise Unreadable
            source.seek(0)
            yield source.read(STEP_BYTES)
            while piece := source.read(STEP_BYTES):
                yield piece


@contextmanager
def new_zip(destination: str, now_ms: int) -> Iterator[Target]:
    async def write(data: bytes) -> None:
        file.write(data)

    try:
        with _durable(destination + ".tmp") as file:
            yield ZipStream(write, now_ms)
    except BaseException:
        Path(destination + ".tmp").unlink(missing_ok=True)
        raise
    _rename(destination + ".tmp", destination)


@contextmanager
def new_folder(destination: str) -> Iterator[Target]:
    parent, name = os.path.split(os.path.abspath(destination))
    folder = tempfile.mkdtemp(".tmp", f"{name}.", parent)
    try:
        yield _Folder(Path(folder))
        _rename(folder, destination)
    except BaseException:
        shutil.rmtree(folder, ignore_errors=True)
        raise


def _rename(path: str, destination: str) -> None:
    os.rename(path, destination)
    sync_directory(os.path.dirname(os.path.abspath(destination)))


@contextmanager
def _durable(path: str) -> Iterator[IO[bytes]]:
    with open(path, "wb", opener=private_opener) as file:
        yield file
        file.flush()
        os.fsync(file)


class _Folder:
    def __init__(self, top: Path) -> None:
        self._top, self._folders = top, {top}

    async def add(self, path: str, data: bytes | bytearray) -> None:
        with _durable(self._prepared(path)) as file:
            file.write(data)

    async def add_file(self, path: str, size_bytes: int, first: bytes, rest: AsyncIterator[bytes]) -> None:
        with _durable(self._prepared(path)) as file:
            file.write(first)
            async for piece in rest:
                file.write(piece)

    async def close(self) -> None:
        for folder in self._folders:
            sync_directory(str(folder))

    def _prepared(self, path: str) -> str:
        if (folder := (self._top / path).parent) not in self._folders:
            folder.mkdir(0o700)
            self._folders.add(folder)
        return str(self._top / path)
