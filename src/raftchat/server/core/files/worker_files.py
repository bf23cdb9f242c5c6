"""What a worker keeps for files: their store, their checksums, and the uploads under way."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Hashable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from raftchat.datadir.file_store import FileStore
from raftchat.server.core.files.checksums import KnownFiles
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services


class WorkerFiles(Feature):
    data_dir: str
    store: FileStore
    """`data_dir` and `store` are available after `open`."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._config = config = services.config
        self.writers = ThreadPoolExecutor(config.uploads_max, "upload")
        self.known = KnownFiles()
        self._uploads: Counter[Hashable] = Counter()

    def open(self, log_directory: str) -> None:
        self.data_dir = os.path.dirname(log_directory)
        self.store = FileStore(self.data_dir, self._config.file_reserve_bytes)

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
