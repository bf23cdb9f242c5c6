"""Compares a node's files with the chat state: which are missing, and which may be deleted. No clock, no sockets.

A file is deleted only when all of this holds:

- The state has not needed it for `--delete-grace`, so copies of the directory are complete.
- The node's last promise to keep it has ended. A promise outlasts the request that asked for it.
- After both, a leader confirmed a commit index, and the state at that index does not need the file either. So a node
  that is cut off or behind deletes nothing that a post has named meanwhile.

A file that the bucket has is never missing. The cache may *evict* it, which the last two rules govern too.

Promises are in memory. After a start, every file counts as promised.

Changes are followed at once. To compare everything, one *walk* goes through the state's rows and one through the
directory, a slice at a time. A walk waits while its list of findings is full, so memory does not grow with the files.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Iterator
from math import inf
from typing import Protocol

from raftchat._log import CorruptLog
from raftchat.chat.files.state import Files
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.node.files.missing import MissingFiles

WANTED_MAX = 10_000
SURPLUS_MAX = 30_000
"""More than the unposted uploads. Walks fill the two lists up to these, and changes up to twice as much."""
_SLICE = 250

_Walk = Iterator[bool]
"""Yields True after each file, and False while it waits."""


class Store(Protocol):
    """The part of `FileStore` that is needed."""

    def has(self, digest: str) -> bool: ...
    def each_hash(self) -> Iterable[str]: ...
    def remove(self, digest: str) -> None: ...


class Inventory:
    """`follow`, `walk`, `deletable` and `delete` belong to the thread that applies entries, the others to any."""

    _files: Files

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
        self.evicted: dict[str, int] = {}
        """The sizes of the surplus files that leave the cache."""
        self.on_cached: Callable[[str], None] = lambda digest: None
        """Called for a file that may have just entered the cache."""
        self.relistings = 0
        """How often the state has changed in a way that could not be followed file by file."""
        self._store = store
        self._grace_ms = config.delete_grace_ms
        self._promise_ms = config.file_answer_age_ms + config.request_timeout_ms
        self._all_promised_ms = now_ms + self._promise_ms
        self._promised: dict[str, float] = {}
        self._unchecked: set[str] = set()
        self._missing_outside_messages: set[str] = set()
        self._confirmed: tuple[float, int] | None = None
        self._is_scarce = False
        self._rows: _Walk | None = None
        self._directory: _Walk | None = None
        self._now_ms, self._log_ms = now_ms, 0
        self._lock = threading.Lock()

    @property
    def complete_index(self) -> int:
        """This node has the files of all entries up to here, except those that are gone."""
        return self.missing.complete_index(self.checked_index or 0)

    def count_gone_of_messages(self) -> int:
        """Count the files of posted messages that no member has."""
        if not (gone := self.missing.gone):
            return 0
        return max(0, len(gone) - sum(digest in gone for digest in self._missing_outside_messages.copy()))

    def has(self, digest: str) -> bool:
        return digest not in self.damaged and self._store.has(digest)

    def is_cached(self, digest: str) -> bool:
        """Whether a file that is here may be evicted. Right after `follow`."""
        return digest not in self.evicted and self._files.is_offloaded(digest)

    def evict(self, digest: str, size_bytes: int) -> None:
        self.evicted[digest] = size_bytes
        self._check(digest, 0, self._now_ms)

    def cancel_eviction(self, digest: str) -> None:
        if self.evicted.pop(digest, None) is not None:
            self._check(digest, 0, self._now_ms)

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
        """Look at the files that changed, and `walk` once. `everything` begins walks, unless they are under way.

        `scarce`: a nearly full disk ends the grace.
        """
        files = self._files = state.files
        self._now_ms, self._log_ms = now_ms, max(wall_ms, state.applied_time_ms)
        changed, files.changed = files.changed, set()
        if changed is None:
            self.relistings += 1
            self._unchecked.update(self.surplus, self.missing.wanted.copy())
            self._relist_missing()
            self._relist_surplus()
        elif everything:
            self._rows = self._rows or self._walk_rows()
            self._directory = self._directory or self._walk_directory(now_ms)
        if changed is None or everything:
            self._unchecked.update(files.outside_messages())
        changed = changed or set()
        self._unchecked.update(changed)
        if scarce != self._is_scarce:
            self._is_scarce = scarce
            self.due_ms = min(map(self._due_ms, self.surplus), default=inf)
        while self._unchecked:
            digest = self._unchecked.pop()
            # A file that was damaged or removed may belong to any earlier entry.
            self._check(digest, (self.checked_index or 0) if digest in changed else 0, now_ms)
        self.checked_index = state.applied_index
        with self._lock:
            # A promise matters until a confirmation is newer than its end.
            self._promised = {
                digest: end_ms for digest, end_ms in self._promised.items() if end_ms > now_ms or digest in self.surplus
            }
        self.walk()

    @property
    def is_walking(self) -> bool:
        return bool(self._rows or self._directory)

    def walk(self) -> bool:
        """Compare the next slice, right after `follow`. Returns whether more can be done at once. Raises OSError."""
        # A walk that raises has ended. After damage to the table, only `everything` begins the next.
        self._rows, rows_go_on = advanced(self._rows)
        try:
            self._directory, directory_goes_on = advanced(self._directory)
        except OSError:
            self._relist_surplus()
            raise
        return rows_go_on or directory_goes_on

    def _relist_missing(self) -> None:
        self.missing.is_whole = False
        self._rows = self._walk_rows()

    def _relist_surplus(self) -> None:
        self._directory = self._walk_directory(self._now_ms)

    def _walk_rows(self) -> _Walk:
        """Finds the missing files of messages."""
        missing, is_counted = self.missing, False
        for digest in self._files.references.digests():
            if self._is_unlisted(digest):
                if len(missing.wanted) >= WANTED_MAX and not is_counted:
                    missing.is_whole, missing.unlisted, is_counted = False, 1, True
                    for later in self._files.references.digests(after=digest):
                        missing.unlisted += self._is_unlisted(later)
                        yield True
                while len(missing.wanted) >= WANTED_MAX:
                    yield False
                self._check(digest, 0, self._now_ms)
                missing.unlisted = max(0, missing.unlisted - 1)
            yield True
        missing.is_whole, missing.unlisted = True, 0
        for digest in missing.gone:
            self._check(digest, 0, self._now_ms)
            yield True

    def _is_unlisted(self, digest: str) -> bool:
        return not (self._files.objects.get(digest) or self.has(digest) or digest in self.missing)

    def _walk_directory(self, began_ms: float) -> _Walk:
        """Finds the files that nothing shows. One that is not listed yet has not been needed since `began_ms`."""
        for digest in self._store.each_hash():
            if digest in self.missing or self._files.kept_until_ms(digest) != inf:
                while digest not in self.surplus and len(self.surplus) >= SURPLUS_MAX:
                    yield False
                self._check(digest, 0, began_ms)
            yield True

    def _check(self, digest: str, after_index: int, unneeded_ms: float) -> None:
        """If it is missing, that matters `after_index`. If it is surplus, its grace began at `unneeded_ms`."""
        try:
            needed_for_ms = self._files.kept_until_ms(digest) - self._log_ms
            is_offloaded = self._files.is_offloaded(digest)
        except CorruptLog:
            # Nobody can tell whether the file is needed.
            self.surplus.pop(digest, None)
            self.evicted.pop(digest, None)
            self.missing.is_whole &= self.has(digest)
            raise
        if is_offloaded:
            self._check_cached(digest)
            return
        self.evicted.pop(digest, None)
        if needed_for_ms <= 0 or self.has(digest):
            self._unlist_missing(digest)
        else:
            self._list_missing(digest, after_index)
        if needed_for_ms == inf or not self._store.has(digest):
            self.surplus.pop(digest, None)
        elif digest in self.surplus or len(self.surplus) < 2 * SURPLUS_MAX:
            self._note_surplus(digest, needed_for_ms, unneeded_ms)
        else:
            self._relist_surplus()

    def _list_missing(self, digest: str, after_index: int) -> None:
        if is_of_message := digest in self._files.references:
            self._missing_outside_messages.discard(digest)
        else:
            self._missing_outside_messages.add(digest)
        if digest in self.missing or len(self.missing.wanted) < 2 * WANTED_MAX or not is_of_message:
            self.missing.add(digest, after_index)
        else:
            self._relist_missing()

    def _unlist_missing(self, digest: str) -> None:
        self.missing.discard(digest)
        self._missing_outside_messages.discard(digest)

    def _check_cached(self, digest: str) -> None:
        self._unlist_missing(digest)
        if not self._store.has(digest):
            self.surplus.pop(digest, None)
            self.evicted.pop(digest, None)
        elif digest in self.evicted or digest in self.damaged:
            self.surplus.setdefault(digest, (self._now_ms, self._now_ms))
            self.due_ms = min(self.due_ms, self._due_ms(digest))
        else:
            self.surplus.pop(digest, None)
            self.on_cached(digest)

    def _note_surplus(self, digest: str, needed_for_ms: float, unneeded_ms: float) -> None:
        now_ms = self._now_ms
        expires_ms, grace_ms = self.surplus.get(digest, (now_ms, unneeded_ms + self._grace_ms))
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
                self.evicted.pop(digest, None)
                del self.surplus[digest]


def advanced(walk: _Walk | None) -> tuple[_Walk | None, bool]:
    """Takes a slice of steps. Returns the walk unless it has ended, and whether it can go on at once."""
    for _ in range(_SLICE):
        if not (goes_on := None if walk is None else next(walk, None)):
            return None if goes_on is None else walk, False
    return walk, True
