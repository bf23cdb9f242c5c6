"""Compares a node's files with the chat state: which are missing, and which may be deleted. No clock, no sockets.

A file is deleted only when all of this holds:

- The state has not needed it for `--delete-grace`, so copies of the directory are complete.
- The node's last promise to keep it has ended. A promise outlasts the request that asked for it.
- After both, a leader confirmed a commit index, and the state at that index does not need the file either. So a node
  that is cut off or behind deletes nothing that a post has named meanwhile.

Promises are in memory. After a start, every file counts as promised.
"""

from __future__ import annotations

import threading
from collections.abc import Iterable, Iterator
from math import inf
from typing import Protocol

from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.node.files.missing import MissingFiles


class Store(Protocol):
    """The part of `FileStore` that is needed."""

    def has(self, digest: str) -> bool: ...
    def hashes(self) -> Iterable[str]: ...
    def remove(self, digest: str) -> None: ...


class Inventory:
    """`follow`, `deletable` and `delete` belong to the thread that applies entries. Any thread may call the others."""

    def __init__(self, config: Config, store: Store, now_ms: float) -> None:
        self.missing = MissingFiles()
        self.damaged: set[str] = set()
        """These count as missing, but stay until an intact copy replaces them."""
        self.checked_index: int | None = None
        """The entry as of which `missing` is complete."""
        self.due_ms = inf
        """From then on, a file waits only for `confirmed`."""
        self.surplus: dict[str, tuple[float, float]] = {}
        """Files that nothing shows → when their upload expires, and when their grace ends."""
        self._store = store
        self._grace_ms = config.delete_grace_ms
        self._promise_ms = config.file_answer_age_ms + config.request_timeout_ms
        self._all_promised_ms = now_ms + self._promise_ms
        self._promised: dict[str, float] = {}
        self._unchecked: set[str] = set()
        self._confirmed: tuple[float, int] | None = None
        self._is_scarce = False
        self._lock = threading.Lock()

    @property
    def complete_index(self) -> int:
        """This node has the files of all entries up to here, except those that are gone."""
        return self.missing.complete_index(self.checked_index or 0)

    def has(self, digest: str) -> bool:
        return digest not in self.damaged and self._store.has(digest)

    def promise(self, digest: str, now_ms: float) -> bool:
        """Promise not to delete a file during a request. Returns whether it is here."""
        with self._lock:
            self._promised[digest] = now_ms + self._promise_ms
        return self.has(digest)

    def arrived(self, digest: str) -> None:
        self.damaged.discard(digest)
        self.missing.discard(digest)
        self.recheck(digest)

    def recheck(self, digest: str) -> None:
        self._unchecked.add(digest)

    def confirmed(self, asked_ms: float, index: int) -> None:
        """Everything that was committed before `asked_ms` has at most this index."""
        self._confirmed = self._confirmed or (asked_ms, index)

    def follow(self, state: ChatState, now_ms: float, wall_ms: int, *, scarce: bool, everything: bool = False) -> None:
        """Look at the files that changed, or at `everything`. `scarce`: a nearly full disk ends the grace."""
        files = state.files
        if everything or files.changed is None:
            self._unchecked.update(self._store.hashes(), files.shown(), (digest for digest, _ in files.uploads.waiting))
        changed, files.changed = files.changed or set(), set()
        self._unchecked.update(changed)
        if scarce != self._is_scarce:
            self._is_scarce = scarce
            self.due_ms = min(map(self._due_ms, self.surplus), default=inf)
        while self._unchecked:
            digest = self._unchecked.pop()
            needed_for_ms = files.kept_until_ms(digest) - max(wall_ms, state.applied_time_ms)
            if needed_for_ms > 0 and not self.has(digest):
                # A file that was damaged or removed may belong to any earlier entry.
                self.missing.add(digest, (self.checked_index or 0) if digest in changed else 0)
            else:
                self.missing.discard(digest)
            self._check_surplus(digest, needed_for_ms, now_ms)
        self.checked_index = state.applied_index
        with self._lock:
            # A promise matters until a confirmation is newer than its end.
            self._promised = {
                digest: end_ms for digest, end_ms in self._promised.items() if end_ms > now_ms or digest in self.surplus
            }

    def _check_surplus(self, digest: str, needed_for_ms: float, now_ms: float) -> None:
        if needed_for_ms == inf or not self._store.has(digest):
            self.surplus.pop(digest, None)
            return
        expires_ms, grace_ms = self.surplus.get(digest, (now_ms, now_ms + self._grace_ms))
        if needed_for_ms > 0:
            expires_ms = now_ms + needed_for_ms
        elif expires_ms > now_ms:  # It was posted and removed since the last look.
            expires_ms, grace_ms = now_ms, now_ms + self._grace_ms
        self.surplus[digest] = expires_ms, grace_ms
        self.due_ms = min(self.due_ms, self._due_ms(digest))

    def _due_ms(self, digest: str) -> float:
        expires_ms, grace_ms = self.surplus[digest]
        promised_ms = self._promised.get(digest, self._all_promised_ms)
        return max(expires_ms, promised_ms, -inf if self._is_scarce else grace_ms)

    def deletable(self) -> Iterator[str]:
        """The files to `delete`, right after `follow`. The caller may stop early, and gets the rest next time."""
        if self._confirmed is None or (self.checked_index or 0) < self._confirmed[1]:
            return
        yield from (digest for digest in list(self.surplus) if self._is_deletable(digest))
        self._confirmed = None
        self.due_ms = min(map(self._due_ms, self.surplus), default=inf)

    def _is_deletable(self, digest: str) -> bool:
        return self._confirmed is not None and self._due_ms(digest) <= self._confirmed[0]

    def delete(self, digest: str) -> None:
        """Does nothing if the file was promised meanwhile. Raises OSError."""
        with self._lock:
            if self._is_deletable(digest):
                self._store.remove(digest)
                self.damaged.discard(digest)
                del self.surplus[digest]
