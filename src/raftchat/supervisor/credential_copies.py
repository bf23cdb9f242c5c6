"""In-memory copies of the keys and certificates that each child process reads at start.

A process may restart after a file was replaced with a broken one. It then still gets what the other processes use.
"""

from __future__ import annotations

import os
from collections.abc import Iterable

from raftchat.datadir.files import memory_file


class CredentialCopies:
    def __init__(self, paths: Iterable[str]) -> None:
        """Copy the files. Raises OSError."""
        self._fds = {path: memory_file(os.path.basename(path)) for path in paths if path}
        for fd in self._fds.values():
            os.fchmod(fd, 0o600)  # Required for key files.
        self.refresh(*self._fds)

    def refresh(self, *paths: str) -> None:
        """Refresh the copies of these files. Raises OSError."""
        for path in paths:
            with open(path, "rb") as file:
                data = file.read()
            os.pwrite(self._fds[path], data, 0)
            os.ftruncate(self._fds[path], len(data))

    def path_of(self, path: str) -> str:
        """The path of the copy, valid in every process that has its descriptor. "" stays ""."""
        return f"/proc/self/fd/{self._fds[path]}" if path else path

    @property
    def fds(self) -> list[int]:
        """Children must inherit these under the same numbers."""
        return list(self._fds.values())

    def close(self) -> None:
        for fd in self._fds.values():
            os.close(fd)
        self._fds.clear()
