"""Fetches files from peers, in threads: at once for a request that waits, and in batches for a node that catches up."""

from __future__ import annotations

import logging
import os
import threading
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, closing, suppress
from itertools import batched
from typing import Any, Protocol

from raftchat.console.logs import LogThrottle
from raftchat.datadir.errors import DISK_FULL
from raftchat.datadir.file_store import STEP_BYTES, FileStore, NewFile
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.inventory import Inventory
from raftchat.peers.file_transfer import FAILURES, Answer
from raftchat.peers.snapshot_protocol import BadTransfer

log = logging.getLogger(__name__)

_THREADS = 8
BATCH_FILES = 64
"""The most files that share one connection and one directory flush. Each stays open until the last has arrived."""
_RETRY_MIN_S, _RETRY_MAX_S = 0.5, 10.0
_GONE_RETRY_MAX_S = 60.0
"""An operator may put a file that is gone back from a backup, on any member."""
_FAILURE_PAUSE_S = 0.05
_FAILURE_KNOWN_S = 1.0
"""A failed fetch is not repeated for this long, so that the node that waits for it learns of the failure."""
_LOG_INTERVAL_S = 60.0


class Sources(Protocol):
    def others(self) -> list[int]: ...
    def are_current(self) -> bool: ...
    def is_in_past(self, index: int) -> bool: ...
    def ask(self, peer: int, request: dict[str, Any]) -> AbstractContextManager[Answer]: ...


class Puller:
    def __init__(
        self,
        store: FileStore,
        inventory: Inventory,
        sources: Sources,
        commit_index: Callable[[], int],
        place: Callable[[Mapping[str, str]], None],
    ) -> None:
        """`place({digest: temporary path})` moves fetched files into the store, and flushes the store's directory."""
        self.fetching: dict[str, Future[Holding]] = {}
        self.fetched_bytes = 0
        self.failure = ""
        """Why the last fetch failed; empty if it succeeded."""
        self.from_bucket: Callable[[str], Holding] | None = None
        """Stores a missing file that no peer has sent. Only the catch-up waits for it, and no post does."""
        self._store = store
        self._inventory = inventory
        self._sources = sources
        self._commit_index = commit_index
        self._place = place
        self._failed: dict[str, tuple[Future[Holding], float]] = {}
        self._damaged_as: dict[str, tuple[int, int]] = {}
        """Inode and change time of each damaged file when it was last hashed."""
        self._lock = threading.Lock()
        self._threads = ThreadPoolExecutor(_THREADS, "file puller")
        self._running: set[str] = set()
        """The names of the threads of `catch_up`."""
        self._throttle = LogThrottle(_LOG_INTERVAL_S, 16)

    def fetch(self, digest: str, source: int = 0, more: Sequence[str] = ()) -> Future[Holding]:
        """Begin to fetch a file, unless that is under way. The node `source` is asked first. Any thread may call this.

        `more`: further files to ask for in the same request. The result does not tell whether they arrived.
        """
        with self._lock:
            now_s = time.monotonic()
            self._failed = {each: failed for each, failed in self._failed.items() if failed[1] > now_s}
            if digest in self._failed and (not source or self._failed[digest][0].result() is not Holding.NOWHERE):
                return self._failed[digest][0]
            if digest not in self.fetching:
                more = [each for each in more if each not in self.fetching]
                self.fetching[digest] = self._threads.submit(self._fetch, digest, source, more)
            return self.fetching[digest]

    def catch_up(self) -> None:
        """Fetch the inventory's missing files in the background, until there are none."""
        self._start("file catch-up", self._inventory.missing.wanted, _RETRY_MAX_S)
        self._start("gone files", self._inventory.missing.gone, _GONE_RETRY_MAX_S)

    def _start(self, name: str, digests: Collection[str], retry_max_s: float) -> None:
        with self._lock:
            if digests and name not in self._running:
                self._running.add(name)
                arguments = name, digests, retry_max_s
                threading.Thread(target=self._fetch_all, args=arguments, name=name, daemon=True).start()

    def _fetch_all(self, name: str, digests: Collection[str], retry_max_s: float) -> None:
        """Other threads change `digests` meanwhile."""
        retry_s = _RETRY_MIN_S
        while True:
            for batch in batched(list(digests) if isinstance(digests, dict) else digests, BATCH_FILES, strict=False):
                for number, digest in enumerate(batch, 1):
                    more = (each for each in batch[number:] if each in digests)
                    if digest not in digests or self._fetch_missing(digest, list(more)) is Holding.STORED:
                        retry_s = _RETRY_MIN_S
                    elif digest in digests:
                        time.sleep(_FAILURE_PAUSE_S)
            with self._lock:
                if not digests:
                    self._running.remove(name)
                    return
            time.sleep(retry_s)
            retry_s = min(retry_max_s, 2 * retry_s)

    def _fetch_missing(self, digest: str, more: Sequence[str]) -> Holding:
        asks_all = self._sources.are_current()
        of_peers = self.fetch(digest, more=more).result()
        if self.from_bucket is None or of_peers in (Holding.STORED, Holding.DISK_FULL):
            return of_peers
        if (holding := self.from_bucket(digest)) is Holding.STORED:
            self.failure = ""
        elif holding is Holding.DISK_FULL:
            self.failure = "the disk is full"
        elif holding is of_peers is Holding.NOWHERE and asks_all:
            self._give_up(digest)
        return holding

    def _fetch(self, digest: str, source: int, more: Sequence[str]) -> Holding:
        holding = Holding.FAILED
        try:
            if self._inventory.has(digest) or self._is_repaired(digest):  # An operator may have copied it here.
                with suppress(OSError):
                    # A batch may have renamed the file without flushing the directory. This call only flushes it.
                    self._place({})
                    self._inventory.arrived(digest)
                    holding = Holding.STORED
            else:
                holding = self._fetch_from_any(digest, source, more)
            return holding
        finally:
            with self._lock:
                future = self.fetching.pop(digest)
                if holding is not Holding.STORED:
                    self._failed[digest] = future, time.monotonic() + _FAILURE_KNOWN_S

    def _is_repaired(self, digest: str) -> bool:
        """Whether a file that counts as damaged is intact: it was replaced, or its read error has passed."""
        if digest in self._inventory.damaged:
            with suppress(OSError):
                stat = os.stat(self._store.path(digest))
                stamp = stat.st_ino, stat.st_ctime_ns
                if self._damaged_as.pop(digest, None) != stamp and self._store.is_intact(digest):
                    return True
                self._damaged_as[digest] = stamp
        return False

    def _fetch_from_any(self, digest: str, source: int, more: Sequence[str]) -> Holding:
        holding, reason, asks_all = Holding.NOWHERE, "", self._sources.are_current()
        for peer in sorted(self._sources.others(), key=lambda peer: peer != source):
            try:
                if self._fetch_from(peer, digest, more):
                    self.failure = ""
                    return Holding.STORED
            except FAILURES as error:
                holding, reason = Holding.FAILED, f"node {peer}: {error}"
                if isinstance(error, OSError) and error.errno in DISK_FULL:
                    holding, reason = Holding.DISK_FULL, "the disk is full"
                    break
        if holding is not Holding.NOWHERE:
            self.failure = reason if holding is Holding.DISK_FULL else f"fetching from {reason}"
            if self._throttle.seen(holding, time.monotonic()) is not None:
                log.warning("Cannot fetch a file: %s", reason, extra={"file": digest})
        elif asks_all and self.from_bucket is None:
            self._give_up(digest)
        return holding

    def _give_up(self, digest: str) -> None:
        if self._inventory.missing.give_up(digest):
            self.catch_up()
            if self._throttle.seen(Holding.NOWHERE, time.monotonic()) is not None:
                log.error(
                    "A file is gone: no member has an intact copy. Copy it from a backup to any member, or from the "
                    "store's own backup into the bucket if there is one",
                    extra={"path": self._store.path(digest)},
                )

    def _fetch_from(self, peer: int, digest: str, more: Sequence[str]) -> bool:
        """Fetch the file `digest` from a peer, and as many of `more` as it sends. Return False if it lacks `digest`.

        If the transfer fails at a later file, the earlier ones are kept, and the next request begins with that file.
        """
        self._store.require_space(0)
        received: dict[str, NewFile] = {}
        with ExitStack() as temporaries:
            try:
                with self._sources.ask(peer, {"Want": "file", "Hash": digest, "More": more}) as answer:
                    for each in (digest, *more):
                        if received:
                            answer.read_head()
                        if (size_bytes := answer.number("Size")) is None:
                            break
                        self._store.require_space(size_bytes)
                        new = temporaries.enter_context(closing(NewFile(self._store, self._commit_index)))
                        if _received(answer, new, size_bytes) != each:
                            # Have the peer check its copy, or it would send the damaged file at every retry.
                            with suppress(*FAILURES), self._sources.ask(peer, {"Want": "check", "Hash": each}):
                                pass
                            raise BadTransfer("its copy is damaged")
                        received[each] = new
            except ConnectionError, TimeoutError, BadTransfer:
                if not received:
                    raise
            finally:
                if received:
                    self._place({each: new.path for each, new in received.items()})
                    self.fetched_bytes += sum(new.size_bytes for new in received.values())
        return bool(received)

    def piece(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        """Read a part of a file from any peer, without storing it. Blocks."""
        asks_all, peers, lacking = self._sources.are_current(), self._sources.others(), 0
        for peer in peers:
            with suppress(*FAILURES), self._sources.ask(peer, request) as answer:
                if (data := answer.piece(request["Size"])) is not None:
                    return Holding.STORED, data
                lacking += 1
        is_gone = asks_all and lacking == len(peers) and not self._inventory.has(request["Hash"])
        return Holding.NOWHERE if is_gone else Holding.FAILED, b""


def _received(answer: Answer, new: NewFile, size_bytes: int) -> str:
    """Write the answer's next bytes to the file, flush it, and return its digest."""
    buffer = memoryview(bytearray(min(size_bytes, STEP_BYTES)))
    while new.size_bytes < size_bytes:
        new.write(answer.fill(buffer[: size_bytes - new.size_bytes]))
    return new.finish()
