"""What a worker keeps for files: their store, the uploads under way, and the list of pictures."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Hashable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.server.http.problems import Problem
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.file_checksums import KnownFiles
from raftchat.server.services.pictures import Pictures


class WorkerFiles:
    store: FileStore
    """Available after `open`."""

    def __init__(self, config: Config, replica: Replica) -> None:
        self._config = config
        self.writers = ThreadPoolExecutor(config.uploads_max, "upload")
        self.known = KnownFiles()
        self._uploads: Counter[Hashable] = Counter()
        self.pictures = Pictures(config, replica)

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
