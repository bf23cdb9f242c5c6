"""This node's requests to the bucket, for readers, for missing files, and for the leader (`ipc/bucket_requests.py`).

They have threads of their own, so that a store that hangs delays no post.
"""

from __future__ import annotations

import asyncio
import hashlib
import logging
import os
import threading
import time
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from typing import Any

import msgspec

from raftchat.bucket.faults import BucketFailed, NoSuchObject
from raftchat.bucket.objects import BucketObjects, DamagedObject
from raftchat.chat.files.marker import OUTDATED_HEARTBEATS, Inquiry, Marker
from raftchat.chat.files.objects import BucketObject
from raftchat.chat.state import ChatState
from raftchat.common.units import format_duration
from raftchat.config import BUCKET_OBJECT_MAX_BYTES, Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.datadir.file_store import STEP_BYTES, NewFile
from raftchat.datadir.last_backup import days_to_keep
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.bucket_watch import BucketWatch
from raftchat.node.files.cache import Cache
from raftchat.node.files.local import LocalFiles

log = logging.getLogger(__name__)


_DAY_MS = 86_400_000
_READERS = 8
_WRITERS = 4
_REMEMBERED_MAX = 10_000
_SUSPECTS_MAX = 100
_LOSS_HEARTBEATS = 15
"""A loss is reported for long enough that the administrators are told, even if the object is put back at once."""
_ABSENT_HEARTBEATS = 60
"""The background fetch asks for a file that the bucket lacks once in this many heartbeats: requests cost money."""


class NodeBucket:
    def __init__(self, config: Config, local: LocalFiles, commit_index: Callable[[], int], epoch: int) -> None:
        self._config = config
        self._epoch = epoch
        self._local = local
        self._store = local.store
        self._commit_index = commit_index
        self._objects = BucketObjects(config)
        self._watch = BucketWatch(config, self._objects, self._on_marker_change)
        self._cache = Cache(config, local.store, local.inventory, self._look_up)
        self._recorded: Callable[[str], BucketObject | None] = lambda digest: None
        """Returns a file's object as the state records it. For the maintenance thread."""
        self._owns: Callable[[Marker], bool] = lambda marker: False
        """Whether this cluster has the claim on a bucket with that marker, as of the last round."""
        self._readers = ThreadPoolExecutor(_READERS, "bucket reader")
        self._writers = ThreadPoolExecutor(_WRITERS, "bucket writer")
        self._marking = ThreadPoolExecutor(2, "bucket marker")
        self._lock = threading.Lock()
        self._fetching: dict[str, Future[Holding]] = {}
        self._lost: set[BucketObject] = set()
        self.suspects: deque[str] = deque(maxlen=_SUSPECTS_MAX)
        """The files whose objects were last found damaged. Peers are asked for them first."""
        self._absent: set[str] = set()
        self._absent_until_s = 0.0
        self._team, self._is_in_use, self._is_behind = "", False, True
        self._period, self._is_in_doubt = 0, False
        self._fetched_bytes = self._copied_bytes = 0
        self._watch.start()

    def status(self, backups_kept_ms: int = 0) -> dict[str, Any]:
        """`backups_kept_ms`: how old this node's backups get."""
        keep_ms = self._config.files_keep_ms
        if self._config.files_keep_follows_backups:
            keep_ms = days_to_keep(backups_kept_ms, keep_ms) * _DAY_MS or keep_ms
        return self._watch.status() | {
            "KeepMs": keep_ms,
            "CacheBytes": self._cache.size_bytes,
            "CacheMaxBytes": self._config.files_cache_bytes,
            "FetchedBytes": self._fetched_bytes,
            "CopiedBytes": self._copied_bytes,
        }

    def _on_marker_change(self) -> None:
        self._absent.clear()
        self._local.wake()

    def round(self, state: ChatState, now_ms: float) -> float:
        """Evict some cached files, in the maintenance thread. Returns the time of the next round. Raises OSError."""
        self._team, self._is_in_use = state.bucket.use.team, bool(state.files.objects)
        self._recorded = state.files.objects.get
        self._period, self._is_in_doubt = state.bucket.period, state.bucket.use.is_in_doubt
        self._is_behind = state.applied_index < self._commit_index()
        self._owns = partial(state.bucket.owns, self._epoch)
        is_renewed = self._watch.renewed_ms != state.bucket.use.renewed_ms
        self._watch.renewed_ms = state.bucket.use.renewed_ms
        if is_renewed or (self._team and not self._has_team_marker):
            self._watch.look_soon()
        return self._cache.step(now_ms, may_evict=self._is_reliable(self._watch.marker))

    def _is_reliable(self, marker: Marker | None) -> bool:
        """Whether what the bucket with this marker has now will stay there. If not, the cache may have the last copies.

        Another owner deletes what only this cluster needs, and a store that the leader does not use may be shut down.
        """
        if marker is None or not marker.team or self._is_in_doubt:
            return False
        return self._owns(marker) and not self._is_outdated(marker)

    def _is_outdated(self, marker: Marker) -> bool:
        """Whether the marker is old, and not the last that the leader has written: the bucket may be an old copy."""
        if 0 < self._watch.renewed_ms <= marker.time_ms:
            return False
        return self._local.time_ms() - marker.time_ms > OUTDATED_HEARTBEATS * self._config.bucket_heartbeat_ms

    def _look_up(self, digest: str) -> Future[bool]:
        return self._writers.submit(self._is_stored, self._recorded(digest))

    def _is_stored(self, known: BucketObject | None) -> bool:
        """Whether a reliable store serves this object intact now. If it has lost it, the cluster is told."""
        if known is None or self._watch.is_down:
            return False
        try:
            # A list also shows objects that are archived, forbidden or rotten.
            return not self._note_if_lost(known) and self._is_reliable(self._watch.read_marker())
        except BucketFailed as failure:
            self._watch.note("evict", failure)  # Not as "get", which the next readable object would end.
        except _OtherBucket:
            pass
        return False

    def _note_if_lost(self, known: BucketObject) -> bool:
        """Read an object, and return whether it is missing or damaged. Raises as `_verified`."""
        if self._verified(known) is not None:
            return False
        self.suspects.append(known.digest)
        if len(self._lost) < _REMEMBERED_MAX:
            self._lost.add(known)
        return True

    @property
    def _has_team_marker(self) -> bool:
        return bool(self._team) and self._watch.marker is not None and self._watch.marker.team == self._team

    # For readers, and for missing files

    async def piece(self, digest: str, known: BucketObject | None, part: range) -> tuple[Holding, bytes]:
        """Read a part of a file, which the worker verifies. The file is stored whole if there is room for it."""
        if self._watch.is_down:
            return Holding.FAILED, b""
        if known is None or self._cache.admits(known.size_bytes):
            holding = await asyncio.wrap_future(self._fetch(digest, known))
            if holding is Holding.STORED:
                with suppress(OSError):
                    return holding, await asyncio.to_thread(self._store.read_part, digest, part)
            elif holding is not Holding.DISK_FULL:
                return holding, b""
        return await self._run(self._readers, self._remote_piece, digest, known, part)

    async def check(self, known: BucketObject) -> None:
        """A reader got wrong bytes of this file. Have it put back if its object is damaged."""
        if not self._watch.is_down:
            await self._run(self._readers, self._with_any_copy, known.digest, known, self._objects.read)

    def fetch_missing(self, digest: str) -> Holding:
        """Store a file that no peer has sent. Blocks."""
        if (now_s := time.monotonic()) >= self._absent_until_s:
            self._absent.clear()
            self._absent_until_s = now_s + _ABSENT_HEARTBEATS * self._config.bucket_heartbeat_ms / 1000
        if digest in self._absent:
            return Holding.NOWHERE
        holding = Holding.FAILED if self._watch.is_down else self._fetch(digest, None).result()
        if holding is Holding.NOWHERE and self._team and len(self._absent) < _REMEMBERED_MAX:
            self._absent.add(digest)
        return holding

    def _fetch(self, digest: str, known: BucketObject | None) -> Future[Holding]:
        def fetch() -> Holding:
            try:
                if self._local.inventory.has(digest):
                    return Holding.STORED
                return self._with_any_copy(digest, known, self._download)[0]
            except OSError as error:
                if error.errno not in DISK_FULL:
                    log.warning("Cannot store a file of the bucket: %s", error)
                return Holding.DISK_FULL
            finally:
                with self._lock:
                    del self._fetching[digest]

        with self._lock:
            if digest not in self._fetching:
                self._fetching[digest] = self._readers.submit(fetch)
            return self._fetching[digest]

    def _download(self, copy: BucketObject) -> None:
        self._store.require_space(copy.size_bytes)
        with closing(NewFile(self._store, self._commit_index)) as new:
            step: list[bytes] = []

            def write(piece: bytes) -> None:
                # `NewFile` yields the disk to the log's flushes only after writes of `STEP_BYTES`.
                step.append(piece)
                if sum(map(len, step)) >= STEP_BYTES:
                    new.write(*step)
                    step.clear()

            self._objects.read(copy, write)
            new.write(*step)
            self._local.place({new.finish(): new.path})
        self._fetched_bytes += copy.size_bytes
        self._cache.fetched_bytes += copy.size_bytes

    def _remote_piece(self, digest: str, known: BucketObject | None, part: range) -> tuple[Holding, bytes]:
        def read(copy: BucketObject) -> bytes:
            if not part:
                return b""
            if len(data := self._objects.read_part(copy, part)) != len(part):
                raise DamagedObject
            return data

        holding, data = self._with_any_copy(digest, known, read)
        self._fetched_bytes += len(data or b"")
        return holding, data or b""

    def _with_any_copy[T](
        self, digest: str, known: BucketObject | None, use: Callable[[BucketObject], T]
    ) -> tuple[Holding, T | None]:
        """Use the first intact object of a file. If that is not `known`, the cluster learns of its loss."""
        if not self._team:
            # After a start, or on a new disk, the maintenance thread may not have reached the claim yet.
            return Holding.FAILED if known or self._is_behind else Holding.NOWHERE, None
        try:
            with self._watch.trying("get"):
                for copy in self._objects.copies(digest, known):
                    with suppress(NoSuchObject, DamagedObject):
                        return Holding.STORED, use(copy)
                    self._confirm_loss(copy, is_known=copy is known)
        except BucketFailed, _OtherBucket:
            return Holding.FAILED, None
        return Holding.FAILED if self._is_in_use and not self._has_team_marker else Holding.NOWHERE, None

    def _confirm_loss(self, copy: BucketObject, *, is_known: bool) -> None:
        """Read an object again, since one bad answer must not make a file count as gone. Raises as `_verified`."""
        if is_known and self._note_if_lost(copy):
            return
        with suppress(NoSuchObject, DamagedObject):
            if not is_known:  # Its loss was reported before, if the cluster ever knew it.
                self._objects.read(copy)
            raise BucketFailed("wrong_bytes", "the store sometimes returns wrong bytes for a file, or none")

    def _verified(self, known: BucketObject) -> BucketObject | None:
        """Read an object. None: it is missing or damaged. Raises BucketFailed, _OtherBucket."""
        try:
            return self._objects.read(known)
        except (NoSuchObject, DamagedObject) as error:
            marker = self._watch.read_marker()
            if marker.team != self._team or (self._owns(marker) and self._is_outdated(marker)):
                raise _OtherBucket from None
            how = "missing" if isinstance(error, NoSuchObject) else "damaged"
            log.error("A file is %s in the bucket: putting it back if a node has it", how, extra={"file": known.digest})
            # An owner deletes only what is two periods old. A restored backup may be older, and may just have claimed.
            if how == "missing" and (self._is_in_doubt or marker.period >= self._period + 2):
                return None
            span = format_duration(_LOSS_HEARTBEATS * self._config.bucket_heartbeat_ms)
            failure = BucketFailed("wrong_bytes", f"the store has lost or damaged a file within the last {span}")
            self._watch.note("loss", failure, _LOSS_HEARTBEATS)
            return None

    # For the leader

    async def answer(self, request: dict[str, Any]) -> tuple[Holding, bytes]:
        if request["Act"] == "lost":
            return Holding.STORED, msgspec.json.encode([self._lost.pop() for _ in range(min(500, len(self._lost)))])
        threads = self._marking if request["Act"] in ("marker", "mark", "inquiry", "inquire") else self._writers
        try:
            return Holding.STORED, msgspec.json.encode(await self._run(threads, self._execute, request))
        except (BucketFailed, _OtherBucket) as failure:
            return Holding.FAILED, str(failure).encode()

    def _execute(self, request: dict[str, Any]) -> object:
        match request:
            case {"Act": "marker"}:
                return self._watch.read_marker()
            case {"Act": "mark", "Marker": marker, "IsClaim": is_claim}:
                self._watch.write_marker(msgspec.convert(marker, Marker), is_claim=is_claim)
            case {"Act": "inquiry"}:
                with self._watch.trying("inquiry"):
                    return self._objects.markers.inquiry()
            case {"Act": "inquire", "Inquiry": inquiry}:
                with self._watch.trying("inquire"):
                    self._objects.markers.inquire(msgspec.convert(inquiry, Inquiry))
            case {"Act": "put", "Hash": digest, "Generation": generation}:
                return self._put(digest, generation)
            case {"Act": "verify", "Object": known}:
                with self._watch.trying("get"):
                    return self._verified(BucketObject(*known))
            case {"Act": "list", "After": after}:
                with self._watch.trying("list"):
                    return self._objects.page(after)
            case {"Act": "delete", "Object": [digest, generation, *_]}:
                with self._watch.trying("delete"):
                    self._objects.delete(digest, generation)
            case _:
                raise ValueError("an unknown request about the bucket")
        return None

    def _put(self, digest: str, generation: int) -> BucketObject | None:
        if not self._local.inventory.has(digest):
            return None
        with suppress(OSError), self._store.open_unnoticed(digest) as file:
            if (size_bytes := os.fstat(file.fileno()).st_size) > BUCKET_OBJECT_MAX_BYTES:
                return None
            # A damaged copy must not replace an object that an earlier leader has just written.
            if hashlib.file_digest(file, "sha256").hexdigest() == digest:
                with self._watch.trying("put"):
                    stored = self._objects.put(digest, generation, file, size_bytes)
                self._copied_bytes += size_bytes
                return stored
        self._local.check(digest)
        return None

    @staticmethod
    def _run[T](threads: ThreadPoolExecutor, function: Callable[..., T], *arguments: Any) -> asyncio.Future[T]:
        return asyncio.get_running_loop().run_in_executor(threads, function, *arguments)


class _OtherBucket(Exception):
    """The bucket lacks the team's current marker, so it says nothing about the team's objects."""

    def __str__(self) -> str:
        return "the bucket does not have this team's current marker"
