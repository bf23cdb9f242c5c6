"""What a worker keeps for files: their store, the uploads under way, and the sockets that follow the pictures."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Hashable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import orjson

from raftchat.chat.files.commands import LOGO
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.server.http.problems import Problem
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.fanout.hub import Sink, text_frame
from raftchat.server.services.file_checksums import KnownFiles


class WorkerFiles:
    store: FileStore
    """Available after `open`."""

    def __init__(self, config: Config, replica: Replica) -> None:
        self._config = config
        self._replica = replica
        self.writers = ThreadPoolExecutor(config.uploads_max, "upload")
        self.known = KnownFiles()
        self._uploads: Counter[Hashable] = Counter()
        self._sockets: set[Sink] = set()
        self._pictures = b""
        self._encoded_revision = self._sent_revision = -1

    def open(self, log_directory: str) -> None:
        self.store = FileStore(os.path.dirname(log_directory), self._config.file_reserve_bytes)

    @contextmanager
    def uploading(self, client: Hashable) -> Iterator[None]:
        """Count an upload of an account or address. Raises Problem `uploads_busy`."""
        most = self._config.uploads_max
        if self._uploads.total() >= most or 2 * self._uploads[client] >= most:
            raise Problem("uploads_busy", "This node is receiving too many uploads at once. Try again shortly.")
        self._uploads[client] += 1
        try:
            yield
        finally:
            self._uploads -= Counter([client])

    def pictures(self) -> bytes:
        """The logo and all avatars, as JSON."""
        files, accounts = self._replica.state.files, self._replica.state.accounts.by_id
        if self._encoded_revision != files.pictures_revision:
            self._encoded_revision = files.pictures_revision
            avatars = {accounts[owner].name: digest for owner, (digest, _) in files.pictures.items() if owner != LOGO}
            shown = {"Logo": files.logo, "Avatars": avatars, "MaxUpload": self._config.upload_max_bytes}
            self._pictures = orjson.dumps(shown, option=orjson.OPT_SORT_KEYS)
        return self._pictures

    def watch(self, socket: Sink) -> None:
        self._sent_revision = self._sent_revision if self._sockets else self._replica.state.files.pictures_revision
        self._sockets.add(socket)
        socket.write(self._frame())

    def unwatch(self, socket: Sink) -> None:
        self._sockets.discard(socket)

    def tick(self) -> None:
        """Send changed pictures. Called once a second, so that many changes share one frame."""
        if self._sockets and self._sent_revision != self._replica.state.files.pictures_revision:
            self._sent_revision = self._replica.state.files.pictures_revision
            frame = self._frame()
            for socket in list(self._sockets):
                socket.write(frame)

    def _frame(self) -> bytes:
        return text_frame(b'{"Pictures":%b}' % self.pictures())
