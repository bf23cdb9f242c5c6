"""Copies the files of messages into the bucket, and records each that was read back."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable
from itertools import islice

from raftchat.chat.files.bucket import NoteObjects
from raftchat.chat.files.objects import BucketObject
from raftchat.chat.files.state import Files
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.bucket import ask_bucket
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.bucket.ownership import Ownership

_BATCH = 16
_QUEUE_MAX = 256
_SLICE, _SLICES = 250, 40
"""One search for waiting files reads at most this many rows."""
_RETRY_HEARTBEATS = 0.1


class Copying:
    """New files come from the state's changes. A walk through all files finds the rest, while the counts show any."""

    def __init__(self, services: Services, ownership: Ownership) -> None:
        self._services = services
        self._ownership = ownership
        self._queue: dict[str, float] = {}
        """Files that wait, and when each may be tried."""
        self._cursor = ""

    @property
    def _files(self) -> Files:
        return self._services.replica.state.files

    async def step(self) -> bool:
        """Copy a batch. Returns whether there may be more to do at once. Raises Problem."""
        services = self._services
        if not (self._ownership.leads and self._files.objects):
            self._files.changed = None
            return False
        await self._fill_queue()
        now_s = services.clock_s()
        batch = list(islice((digest for digest, due_s in self._queue.items() if due_s <= now_s), _BATCH))
        if not batch or not await self._ownership.confirm():
            return False
        generation = services.replica.state.bucket.period
        puts = (ask_bucket(services, "put", BucketObject | None, Hash=each, Generation=generation) for each in batch)
        outcomes: list[BucketObject | BaseException | None] = await asyncio.gather(*puts, return_exceptions=True)
        due_s = services.clock_s() + _RETRY_HEARTBEATS * services.config.bucket_heartbeat_ms / 1000
        for digest in batch:
            # To the end of the queue, so that a file that always fails holds up no other.
            del self._queue[digest]
            if len(self._queue) < _QUEUE_MAX // 2:
                self._queue[digest] = due_s
        if stored := [each for each in outcomes if isinstance(each, BucketObject)]:
            if not await self._ownership.confirm(has_stored=True):
                return False
            await commit_change(services, NoteObjects(list(stored)).command())
        for each in outcomes:
            if isinstance(each, BaseException) and not (stored and isinstance(each, Problem)):
                raise each
        return bool(stored)

    async def _fill_queue(self) -> None:
        files = self._files
        changed, files.changed = files.changed or set(), set()
        self._append(islice(changed, max(0, 2 * _QUEUE_MAX - len(self._queue))))
        self._queue = {
            digest: due_s
            for digest, due_s in self._queue.items()
            if digest in files.references and not files.objects.get(digest)
        }
        for _ in range(_SLICES):
            files = self._files
            if len(self._queue) >= min(files.references.files - files.objects.count, _QUEUE_MAX):
                return
            digests = list(islice(files.references.digests(after=self._cursor), _SLICE))
            self._cursor = digests[-1] if digests else ""
            self._append(digest for digest in digests if not files.objects.get(digest))
            await asyncio.sleep(0)

    def _append(self, digests: Iterable[str]) -> None:
        """Add files at the end of the queue. Those already in it keep their place, so that none starves."""
        for digest in digests:
            self._queue.setdefault(digest, 0.0)
