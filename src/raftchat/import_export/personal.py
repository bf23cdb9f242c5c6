"""Writes one account's own data from a data directory, for somebody who can no longer log in (`personal_data/`)."""

from __future__ import annotations

import asyncio
import hashlib
import os
import time
from collections.abc import AsyncIterator, Iterator
from pathlib import Path
from typing import IO

from raftchat import _log
from raftchat.chat.state import ChatState
from raftchat.datadir.errors import StorageError
from raftchat.datadir.file_store import STEP_BYTES, FileStore
from raftchat.datadir.files import sync_directory
from raftchat.import_export.exporting import Written, read_directory
from raftchat.import_export.model import Counts
from raftchat.import_export.passwords import private_opener
from raftchat.languages.catalog import catalog_of
from raftchat.personal_data.archive import Archive, Unreadable
from raftchat.personal_data.subject import Row, Subject


def export_own_data(data_dir: str, destination: str, name: str) -> Written:
    """Write the ZIP file of the account `name`. The node may be running. Raises as `exporting.export` does."""
    if os.path.lexists(destination):
        raise StorageError(f"{destination} exists; remove it, or choose another name")

    def write(state: ChatState, reader: _log.LogReader, store: FileStore) -> Written:
        if (account := state.accounts.named(name)) is None:
            raise StorageError(f"there is no account {name}; if it was deleted, export from an earlier backup")
        own = state.preferences.of(account.id)
        words = catalog_of(own.language or own.browser_language)
        try:
            with open(destination + ".tmp", "wb", opener=private_opener) as file:
                archive = Archive(Subject(state, reader, account), _Disk(store, file), words, int(time.time() * 1000))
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


class _Disk:
    """The archive's `Host`. Nothing else runs in its event loop, so it may block."""

    def __init__(self, store: FileStore, target: IO[bytes]) -> None:
        self._store, self._target = store, target

    async def pause(self) -> None:
        pass

    async def write(self, data: bytes) -> None:
        self._target.write(data)

    async def read(self, file: Row) -> AsyncIterator[bytes]:
        for piece in _intact_pieces(self._store.path(file["Hash"]), file["Hash"]):
            yield piece


def _intact_pieces(path: str, digest: str) -> Iterator[bytes]:
    """Yield a file in at least one piece. Raises Unreadable before the first if it is missing or damaged."""
    if not os.path.exists(path):
        raise Unreadable
    with open(path, "rb") as file:
        if hashlib.file_digest(file, "sha256").hexdigest() != digest:
            raise Unreadable
        file.seek(0)
        yield file.read(STEP_BYTES)
        while piece := file.read(STEP_BYTES):
            yield piece
