"""Keeps this node's copies of the files that the bucket has within `--files-cache`. For the maintenance thread.

It holds no list of them. When they take too much space, a walk through the directory picks those that were not read for
longest, as far as the file system notes that. Each is read from the bucket, and the inventory then deletes it by its
usual rules.
"""

from __future__ import annotations

import heapq
import os
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import suppress
from math import inf

from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.node.files.inventory import Inventory, advanced

_EVICTED_MAX = 10_000
_SHRUNK_SHARE = 0.9
"""Eviction shrinks the cache to this share of its limit, so that not every new file causes a walk."""
_PAUSE_MIN_MS = 500
_LOOKUPS_AT_ONCE = 64
"""Each batch takes at least one round of maintenance."""
_LOOKUP_POLL_MS = 20
_EVIDENCE_MS = 300_000
"""A file that is still here this long after the store has served it, as on a node that is cut off, stays."""
_SPARE_UPLOADS = 2
"""On a small disk the cache shrinks, so that this many of the largest uploads fit."""


class Cache:
    def __init__(
        self, config: Config, store: FileStore, inventory: Inventory, is_stored: Callable[[str], Future[bool]]
    ) -> None:
        """`is_stored` checks that the store serves a file. A failed request gives False."""
        self._config = config
        self._store = store
        self._inventory = inventory
        self._is_stored = is_stored
        self._has_failed = False
        """Whether the store did not confirm a file during the present or last walk."""
        self._staying_bytes = 0
        """The size of the cached files that are not being evicted. It may be too high until the next walk."""
        self._added_bytes = 0
        """The size of the files that were cached since the present walk began."""
        self.fetched_bytes = 0
        """What was stored for readers since the last step, and so is not counted yet."""
        self._walk: Iterator[bool] | None = None
        self._began_ms = self._idle_ms = self._recount_ms = -inf
        self._may_evict = False
        self._relistings = 0
        self._served: deque[tuple[float, str]] = deque()
        """When the store has served each file that was evicted lately."""
        self._now_ms = -inf
        inventory.on_cached = self._add

    @property
    def size_bytes(self) -> int:
        """The size of all cached files. Thread-safe."""
        return self._staying_bytes + sum(self._inventory.evicted.copy().values())

    def admits(self, size_bytes: int) -> bool:
        """Whether a file that somebody reads may be cached. Thread-safe."""
        config = self._config
        fits = max(size_bytes, self.size_bytes + self.fetched_bytes) <= config.files_cache_bytes
        return fits and self._store.has_space(size_bytes + config.upload_max_bytes)

    def _add(self, digest: str) -> None:
        with suppress(FileNotFoundError):
            size_bytes = os.stat(self._store.path(digest)).st_size
            self._staying_bytes += size_bytes
            self._added_bytes += size_bytes

    def step(self, now_ms: float, *, may_evict: bool) -> float:
        """Do one short step of measuring the cache and evicting its oldest files. Returns when the next is due.

        Call it right after `Inventory.follow`. Raises OSError.
        """
        self._may_evict, self.fetched_bytes, self._now_ms = may_evict, 0, now_ms
        self._cancel_evictions(now_ms - _EVIDENCE_MS if may_evict else inf)
        if self._walk is None:
            inventory = self._inventory
            can_shrink = may_evict and len(inventory.evicted) < _EVICTED_MAX
            is_too_large = can_shrink and self._staying_bytes > self._limit_bytes()
            is_urgent = is_too_large or self._relistings != inventory.relistings
            if now_ms < (due_ms := self._idle_ms if is_urgent else self._recount_ms):
                return due_ms
            self._began_ms, self._added_bytes, self._relistings = now_ms, 0, inventory.relistings
            self._has_failed = False
        walk, self._walk = self._walk or self._shrink(), None
        self._walk, goes_on = advanced(walk)
        if self._walk is not None:
            return now_ms if goes_on else now_ms + _LOOKUP_POLL_MS
        pause_ms = self._config.bucket_heartbeat_ms if self._has_failed else _PAUSE_MIN_MS
        self._idle_ms = now_ms + max(pause_ms, now_ms - self._began_ms)
        self._recount_ms = now_ms + self._config.file_scan_interval_ms
        return self._idle_ms

    def _cancel_evictions(self, before_ms: float) -> None:
        """Keep the files that are not deleted yet, if the store has served them before this time."""
        served, inventory = self._served, self._inventory
        while served and (served[0][0] < before_ms or served[0][1] not in inventory.evicted):
            inventory.cancel_eviction(served.popleft()[1])

    def _limit_bytes(self) -> int:
        config = self._config
        room_bytes = self._store.space_bytes() - _SPARE_UPLOADS * config.upload_max_bytes
        return max(0, min(config.files_cache_bytes, self.size_bytes + room_bytes))

    def _shrink(self) -> Iterator[bool]:
        inventory, total_bytes = self._inventory, 0
        oldest: list[tuple[float, str, int]] = []
        for digest in self._store.each_hash():
            if inventory.is_cached(digest):
                with suppress(FileNotFoundError):
                    status = os.stat(self._store.path(digest))
                    total_bytes += status.st_size
                    push = heapq.heappush if len(oldest) < _EVICTED_MAX else heapq.heappushpop
                    push(oldest, (-max(status.st_atime, status.st_mtime), digest, status.st_size))
            yield True
        # The walk may have seen what was added meanwhile, so only its own count decides what goes.
        self._staying_bytes = total_bytes + self._added_bytes
        if self._may_evict and total_bytes > (limit_bytes := self._limit_bytes()):
            surplus_bytes, chosen = total_bytes - _SHRUNK_SHARE * limit_bytes, []
            for _, digest, size_bytes in sorted(oldest, reverse=True)[: _EVICTED_MAX - len(inventory.evicted)]:
                if surplus_bytes > 0:
                    chosen.append((digest, size_bytes))
                    surplus_bytes -= size_bytes
            for start in range(0, len(chosen), _LOOKUPS_AT_ONCE):
                if self._may_evict and not self._has_failed:
                    yield from self._evict(chosen[start : start + _LOOKUPS_AT_ONCE])

    def _evict(self, files: list[tuple[str, int]]) -> Iterator[bool]:
        """Evict those of these files that the store serves. If it has lost one, this may be the last copy."""
        lookups = [self._is_stored(digest) for digest, _ in files]
        for (digest, size_bytes), lookup in zip(files, lookups, strict=True):
            while not lookup.done():
                yield False
            if not lookup.result():
                self._has_failed = True
            elif self._may_evict:
                self._inventory.evict(digest, size_bytes)
                self._served.append((self._now_ms, digest))
                self._staying_bytes -= size_bytes
            yield True
