"""Begins the periods, and once in each compares the bucket with the state: what is surplus, and what is lost."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Sequence
from itertools import groupby, islice, takewhile

from raftchat.chat.files.bucket import PERIODS_PER_KEEP, BeginPeriod, NoteLost, NoteObjects
from raftchat.chat.files.objects import BucketObject
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.bucket import ask_bucket, new_token
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.trusted_time import trusted_time
from raftchat.server.jobs.bucket.ownership import Ownership

log = logging.getLogger(__name__)

_BATCH = 16
_SLICE = 250
_END = "g"
"""Sorts after every digest."""


class _NotOwner(Exception):
    pass


class Sweeping:
    def __init__(self, services: Services, ownership: Ownership) -> None:
        self._services = services
        self._ownership = ownership
        self._swept = 0
        """The period of the last sweep that this worker has finished."""
        self._keep_ms = services.config.files_keep_ms

    async def step(self) -> bool:
        """Do what is due. Raises Problem."""
        if not self._ownership.leads:
            self._swept = 0
        elif self._services.replica.state.bucket:
            await self._begin_period_if_due()
            if (period := self._services.replica.state.bucket.period) != self._swept:
                try:
                    await self._sweep()
                except _NotOwner:
                    return False
                self._swept = period
        return False

    async def _begin_period_if_due(self) -> None:
        services, replica = self._services, self._services.replica
        began_ms = replica.state.bucket.use.starts_ms[-1][1]
        if services.time_ms() < began_ms + self._keep_ms // PERIODS_PER_KEEP or not await self._ownership.confirm():
            return
        self._keep_ms = await self._longest_keep_ms()
        now_ms, bucket = (await trusted_time(services)).now_ms, replica.state.bucket
        if now_ms >= began_ms + self._keep_ms // PERIODS_PER_KEEP:
            expired, url = bucket.expired_at(now_ms, self._keep_ms), services.config.files_bucket
            command = BeginPeriod(bucket.period + 1, new_token(services), expired, url, self._keep_ms).command()
            await commit_change(services, command)

    async def _longest_keep_ms(self) -> int:
        """Of all members, so that one with the default option does not delete what another's backups need."""
        services = self._services
        try:
            members = (await services.link.status(services.config.status_timeout_ms))["Members"]
        except (TimeoutError, ConnectionError):
            raise Problem("raft_process_silent") from None
        told = [each.get("Bucket", {}).get("KeepMs") for each in members]
        # A member that is down may be the one that asked for longer.
        before_ms = services.replica.state.bucket.use.keep_ms
        return max(services.config.files_keep_ms, *(before_ms if each is None else each for each in told))

    async def _sweep(self) -> None:
        services, last, deleted = self._services, "", 0
        async for groups, reached in self._pages():
            await self._check_recorded(last, reached, {each for copies in groups for each in copies})
            last = reached
            for copies in groups:
                state = services.replica.state
                for each in state.bucket.surplus(state, copies):
                    await self._require_ownership()
                    await ask_bucket(services, "delete", None, Object=tuple(each))
                    deleted += 1
                await asyncio.sleep(0)
        if deleted:
            log.info("Deleted files in the bucket that no backup needs any more", extra={"count": deleted})

    async def _pages(self) -> AsyncIterator[tuple[list[list[BucketObject]], str]]:
        """Yield the objects of some files, by file, and the digest up to which all are listed."""
        cursor, held = "", list[BucketObject]()
        while True:
            await self._require_ownership()
            page: tuple[list[BucketObject], str]
            page = await ask_bucket(self._services, "list", tuple[list[BucketObject], str], After=cursor)
            groups = [list(copies) for _, copies in groupby(held + page[0], lambda each: each.digest)]
            if not (cursor := page[1]):
                yield groups, _END
                return
            held = groups.pop() if groups else []  # The next page may have more of this file.
            if groups:
                yield groups, groups[-1][0].digest

    async def _check_recorded(self, after: str, last: str, listed: set[BucketObject]) -> None:
        """Read the recorded objects in this range of digests that the list lacks, or shows changed."""
        while True:
            rows = self._services.replica.state.files.objects.each(after)
            if not (known := list(takewhile(lambda each: each.digest <= last, islice(rows, _SLICE)))):
                return
            after, doubtful = known[-1].digest, [each for each in known if each not in listed]
            for start in range(0, len(doubtful), _BATCH):
                await self._verify(doubtful[start : start + _BATCH])
            await asyncio.sleep(0)

    async def _verify(self, doubtful: Sequence[BucketObject]) -> None:
        services = self._services
        await self._require_ownership()
        reads = (ask_bucket(services, "verify", BucketObject | None, Object=tuple(each)) for each in doubtful)
        outcomes: list[BucketObject | None] = await asyncio.gather(*reads)
        if lost := [each[:2] for each, found in zip(doubtful, outcomes, strict=True) if found is None]:
            await commit_change(services, NoteLost(lost).command())
        if retagged := [found for found in outcomes if found is not None and found not in doubtful]:
            await commit_change(services, NoteObjects(list(retagged)).command())

    async def _require_ownership(self) -> None:
        if not await self._ownership.confirm():
            raise _NotOwner
