"""Writes one account's own data from a data directory, for somebody who can no longer log in (`personal_data/`)."""

from __future__ import annotations

import asyncio
import os
import time
from collections.abc import AsyncIterator

from raftchat import _log
from raftchat.backup.backup import OnProgress
from raftchat.chat.state import ChatState
from raftchat.common.archives import ZipStream
from raftchat.datadir.errors import StorageError
from raftchat.import_export.disk_archives import DiskHost, new_zip
from raftchat.import_export.exported_files import NO_ACCESS, BucketAccess, ExportedFiles
from raftchat.import_export.exporting import Written, read_directory
from raftchat.import_export.model import Counts
from raftchat.languages.catalog import catalog_of
from raftchat.personal_data.archive import Archive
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
        subject = Subject(state, reader, account)
        if files.has_bucket:
            rehearsal = _Rehearsal()
            asyncio.run(Archive(subject, rehearsal, ZipStream(rehearsal.write, now_ms), words, now_ms).write())
            files.expect(rehearsal.digests)
        with new_zip(destination, now_ms) as target:
            host = DiskHost(files, os.path.dirname(os.path.abspath(destination)))
            asyncio.run((archive := Archive(subject, host, target, words, now_ms)).write())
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
