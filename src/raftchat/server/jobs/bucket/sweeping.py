"""Begins the periods, and compares the bucket with the state: what is surplus, and what is lost.

Such a *sweep* runs once in each period, and at once after any sign that the store has lost objects. A period renews the
marker, so an idle team begins none. Its sweeps go on at the same pace.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from functools import partial
from itertools import batched, groupby, islice, takewhile

from raftchat.chat.files.bucket import PERIODS_PER_KEEP, BeginPeriod, NoteLost, NoteObjects, NoteSwept
from raftchat.chat.files.objects import BucketObject
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.bucket import ask_bucket, member_reports, new_token
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.trusted_time import trusted_time
from raftchat.server.jobs.bucket.ownership import Ownership

log = logging.getLogger(__name__)

_BATCH = 16
_SLICE = 250
_POSTPONED_MAX = 100
"""With more failed requests than this, the whole sweep is repeated."""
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
        self._surprises = 0
        """`Ownership.surprises` when that sweep began."""
        self._swept_s = 0.0
        self._has_leftovers = False
        """Whether that sweep has left objects that a later period will delete."""
        self._keep_ms = services.config.files_keep_ms
        self._postponed: list[Callable[[], Awaitable[object]]] = []
        """Failed requests for single files. They are retried after the sweep, so that they delay no other deletion."""

    async def step(self) -> bool:
        """Begin a period, sweep, or retry postponed work, whichever is due. Raises Problem."""
        if not self._ownership.leads:
            self._swept = 0
        elif self._services.replica.state.bucket:
            await self._begin_period_if_due()
            try:
                if self._is_sweep_due():
                    self._swept = 0
                    await self._require_ownership()
                    period, self._surprises = self._services.replica.state.bucket.period, self._ownership.surprises
                    self._swept_s, self._keep_ms = self._services.clock_s(), await self._longest_keep_ms()
                    await self._sweep()
                    self._swept = period
                else:
                    for _ in range(len(self._postponed)):
                        await self._postponed[0]()
                        del self._postponed[0]
            except _NotOwner:
                return False
            if self._postponed:
                raise Problem("bucket_failing")
            if (use := self._services.replica.state.bucket.use).is_in_doubt and self._swept >= use.spared:
                await commit_change(self._services, NoteSwept(self._swept).command())
        return False

    def _is_sweep_due(self) -> bool:
        bucket = self._services.replica.state.bucket
        is_in_doubt = bucket.use.is_in_doubt and not self._postponed
        if is_in_doubt or (bucket.period, self._ownership.surprises) != (self._swept, self._surprises):
            return True
        return self._is_idle() and self._services.clock_s() >= self._swept_s + self._keep_ms / PERIODS_PER_KEEP / 1000

    def _is_idle(self) -> bool:
        """Whether nothing waits for the end of this period: no deletion, and no new `--files-keep`.

        Activity also calls for a new period, because only one of two clones can keep the claim that comes with it.
        """
        state = self._services.replica.state
        if self._ownership.active_period == state.bucket.period or self._keep_ms != state.bucket.use.keep_ms:
            return False
        return not (self._has_leftovers or state.files.objects.has_released())

    def _postpone(self, failure: BaseException, work: Callable[[], Awaitable[object]]) -> None:
        if not isinstance(failure, Problem) or len(self._postponed) > _POSTPONED_MAX:
            self._swept = 0
            raise failure
        self._postponed.append(work)

    async def _begin_period_if_due(self) -> None:
        services, replica = self._services, self._services.replica
        use, url = replica.state.bucket.use, services.config.files_bucket

        def is_due(now_ms: int) -> bool:
            # Backups and remedies name the recorded URL.
            is_over = now_ms >= use.starts_ms[-1][1] + self._keep_ms // PERIODS_PER_KEEP
            return url != use.url or (is_over and not self._is_idle())

        if not is_due(services.time_ms()) or not await self._ownership.confirm():
            return
        self._keep_ms = await self._longest_keep_ms()
        now_ms, bucket = (await trusted_time(services)).now_ms, replica.state.bucket
        if is_due(now_ms):
            expired = bucket.expired_at(now_ms, self._keep_ms)
            command = BeginPeriod(bucket.period + 1, new_token(services), expired, url, self._keep_ms).command()
            await commit_change(services, command)

    async def _longest_keep_ms(self) -> int:
        """Return the members' longest `--files-keep`, so that no leader deletes what another's backups need."""
        services = self._services
        told = [each.get("Bucket", {}).get("KeepMs") for each in await member_reports(services)]
        # A member that is down may be the one that asked for longer.
        before_ms = services.replica.state.bucket.use.keep_ms
        return max(services.config.files_keep_ms, *(before_ms if each is None else each for each in told))

    async def _sweep(self) -> None:
        last, deleted, self._postponed, self._has_leftovers = "", 0, [], False
        async for groups, reached in self._pages():
            await self._check_recorded(last, reached, {each[:2]: each for copies in groups for each in copies})
            last = reached
            for copies in groups:
                deleted += (count := await self._delete_surplus(copies))
                self._has_leftovers |= len(copies) - count > self._needed(copies)
                await asyncio.sleep(0)
        if deleted:
            log.info("Deleted files in the bucket that no backup needs any more", extra={"count": deleted})

    def _needed(self, copies: Sequence[BucketObject]) -> int:
        """Count those objects of one file that no later period deletes. After a move out, none is recorded."""
        files, digest = self._services.replica.state.files, copies[0].digest
        return 1 if files.objects.get(digest) else len(copies) * (digest in files.references)

    async def _delete_surplus(self, copies: Sequence[BucketObject]) -> int:
        """Returns how many of a file's objects it has deleted."""
        state = self._services.replica.state
        for count, each in enumerate(surplus := state.bucket.surplus(state, copies)):
            await self._require_ownership()
            try:
                await ask_bucket(self._services, "delete", None, Object=tuple(each))
            except Problem as failure:
                self._postpone(failure, partial(self._delete_surplus, copies))
                return count
        return len(surplus)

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

    async def _check_recorded(self, after: str, last: str, listed: dict[tuple[str, int], BucketObject]) -> None:
        """Read the recorded objects in this range of digests that the list lacks, or shows changed."""
        while True:
            rows = self._services.replica.state.files.objects.each(after)
            if not (known := list(takewhile(lambda each: each.digest <= last, islice(rows, _SLICE)))):
                return
            after, pairs = known[-1].digest, ((each, listed.get(each[:2])) for each in known)
            # An intact one gets the list's tag, since a proxy may change the ETag of a download.
            doubtful = [each._replace(tag=(shown or each).tag) for each, shown in pairs if each != shown]
            for batch in batched(doubtful, _BATCH, strict=False):
                await self._verify(batch)
            await asyncio.sleep(0)

    async def _verify(self, doubtful: Sequence[BucketObject]) -> None:
        services = self._services
        await self._require_ownership()
        reads = (ask_bucket(services, "verify", BucketObject | None, Object=tuple(each)) for each in doubtful)
        outcomes = [*zip(doubtful, await asyncio.gather(*reads, return_exceptions=True), strict=True)]
        if lost := [each[:2] for each, found in outcomes if found is None]:
            await commit_change(services, NoteLost(lost).command())
        intact = (each for each, found in outcomes if isinstance(found, BucketObject))
        if retagged := [each for each in intact if services.replica.state.files.objects.get(each.digest) != each]:
            await commit_change(services, NoteObjects(list(retagged)).command())
        for each, found in outcomes:
            if isinstance(found, BaseException):
                self._postpone(found, partial(self._verify, [each]))

    async def _require_ownership(self) -> None:
        if not await self._ownership.confirm():
            raise _NotOwner
