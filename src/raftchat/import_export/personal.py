"""Writes one account's own data from a data directory, for somebody who can no longer log in (`personal_data/`)."""

from __future__ import annotations

import asyncio
import os
import tempfile
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import IO

from raftchat import _log
from raftchat.backup.backup import OnProgress
from raftchat.chat.state import ChatState
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import STEP_BYTES
from raftchat.datadir.files import sync_directory
from raftchat.import_export.exported_files import NO_ACCESS, BucketAccess, ExportedFiles
from raftchat.import_export.exporting import Written, read_directory
from raftchat.import_export.model import Counts
from raftchat.import_export.passwords import private_opener
from raftchat.languages.catalog import catalog_of
from raftchat.personal_data.archive import Archive, Unreadable
from raftchat.personal_data.subject import Row, Subject


def export_own_data(
    data_dir: str,
    destination: str,
    name: str,
    on_progress: OnProgress = lambda done, total: None,
    bucket: BucketAccess = NO_ACCESS,
) -> Written:
    """Write the ZIP file of the account `name`. The node may be running. Raises as `exporting.export` does."""
    if os.path.lexists(destination):
        raise StorageError(f"{destination} exists; remove it, or choose another name")

    def write(state: ChatState, reader: _log.LogReader) -> Written:
        if (account := state.accounts.named(name)) is None:
            raise StorageError(f"there is no account {name}; if it was deleted, export from an earlier backup")
        own = state.person_settings.of(account.id)
        words = catalog_of(own.language or own.browser_language)
        files, now_ms = ExportedFiles(state, data_dir, bucket, on_progress), int(time.time() * 1000)
        if files.has_bucket:
            asyncio.run(Archive(Subject(state, reader, account), rehearsal := _Rehearsal(), words, now_ms).write())
            files.expect(rehearsal.digests)
        try:
            with open(destination + ".tmp", "wb", opener=private_opener) as file:
                archive = Archive(Subject(state, reader, account), _Disk(files, file), words, now_ms)
                asyncio.run(archive.write())
                file.flush()
                os.fsync(file)
        except BaseException:
            Path(destination + ".tmp").unlink(missing_ok=True)
            raise
        os.rename(destination + ".tmp", destination)
        sync_directory(os.path.dirname(os.path.abspath(destination)))
        return Written(
            Counts(1, archive.counts["rooms"], archive.counts["messages"], archive.files), archive.missing, [], []
        )

    return read_directory(data_dir, write)


class _Rehearsal:
    """A `Host` that writes nothing, and only notes which files the archive wants."""

    def __init__(self) -> None:
        self.digests: set[str] = set()

    async def pause(self) -> None:
        pass

    async def write(self, data: bytes) -> None:
        pass

    async def read(self, file: Row) -> AsyncIterator[bytes]:
        self.digests.add(file["Hash"])
        yield b""


class _Disk:
    """The archive's `Host`. Nothing else runs in its event loop, so it may block."""

    def __init__(self, files: ExportedFiles, target: IO[bytes]) -> None:
        self._files, self._target = files, target
        self._folder = os.path.dirname(os.path.abspath(target.name))

    async def pause(self) -> None:
        pass

    async def write(self, data: bytes) -> None:
        self._target.write(data)

    async def read(self, file: Row) -> AsyncIterator[bytes]:
        own = self._files.open_intact(file["Hash"])
        # Nothing can be taken back from the archive, so a fetched file is verified first. /tmp may be too small.
        with own or tempfile.TemporaryFile(dir=self._folder) as source:
            if own is None and not self._files.fetch(file["Hash"], source):
                raise Unreadable
            source.seek(0)
            yield source.read(STEP_BYTES)
            while piece := source.read(STEP_BYTES):
                yield piece
