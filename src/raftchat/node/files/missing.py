"""The files that a node lacks, and since which entry. Any thread may use it."""

from __future__ import annotations

import threading
from collections import Counter

from raftchat.node.files.digest_set import DigestSet


class MissingFiles:
    """A file is either *wanted* or *gone*. Only wanted files make a node incomplete: nobody could send it the rest."""

    def __init__(self) -> None:
        self.wanted: dict[str, int] = {}
        """Digest → an entry up to which the file was not needed, or was here."""
        self.gone = DigestSet()
        """Every other member has said that it has no intact copy either."""
        self.is_whole = False
        """Whether all missing files are listed. They are found slice by slice, and only so many at a time."""
        self.unlisted = 0
        """About how many more there are, as far as they are counted."""
        self._counts: Counter[int] = Counter()
        """Of the values of `wanted`: a wiped node lacks very many files, but since few different entries."""
        self._lock = threading.Lock()

    def __contains__(self, digest: str) -> bool:
        return digest in self.wanted or digest in self.gone

    def add(self, digest: str, after_index: int) -> None:
        with self._lock:
            if digest not in self:
                self.wanted[digest] = after_index
                self._counts[after_index] += 1

    def discard(self, digest: str) -> None:
        with self._lock:
            self._stop_wanting(digest)
            self.gone.discard(digest)

    def give_up(self, digest: str) -> bool:
        """Count a wanted file as gone. Returns whether it was wanted."""
        with self._lock:
            if is_wanted := digest in self.wanted:
                self.gone.add(digest)
                self._stop_wanting(digest)
            return is_wanted

    def complete_index(self, checked_index: int) -> int:
        """The last entry up to which no file is wanted. `checked_index`: as of which the files were compared."""
        with self._lock:
            return min(self._counts, default=checked_index) if self.is_whole else 0

    def _stop_wanting(self, digest: str) -> None:
        if (index := self.wanted.pop(digest, None)) is not None:
            self._counts[index] -= 1
            if not self._counts[index]:
                del self._counts[index]
