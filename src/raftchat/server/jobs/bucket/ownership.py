"""Makes sure that this cluster may change the bucket, before each batch of changes, and renews its marker.

An idle team writes nothing. The marker is renewed for a new period, after files were stored, after a failure or an
unexpected marker, when a member's URL has changed or the clock was set back, and to answer an inquiry.
"""

from __future__ import annotations

import asyncio
import logging

import msgspec

from raftchat.chat.files.bucket import RENEWALS_LEVEL, NoteMarked, NoteRenewed
from raftchat.chat.files.marker import ABSENT, Inquiry, Marker
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.bucket import ask_bucket, bucket_path, claim_of, member_reports
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

_CONFIRMED_HEARTBEATS = 0.1
"""How long the marker is cached before a write reads it again, in heartbeats of the bucket."""


class Ownership:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._heartbeat_ms = services.config.bucket_heartbeat_ms
        self._lock = asyncio.Lock()
        self._last_check: tuple[str, float] = "", 0.0
        """The cluster's claim when the marker was last read, and until when that result is reused."""
        self._was_foreign = False
        self._may_write = False
        self._expected: tuple[int, int] | None = None
        """The `Marker.renewal` that this worker last saw in the store. None: the store has failed since."""
        self.surprises = 0
        """How often the store came back from a failure or with an unexpected marker. It may have been rolled back."""
        self.active_period = 0
        """The last period in which files were stored, or there was a surprise."""
        self._is_renewal_due = False
        self._urls: dict[int, str] = {}
        """Each member's `--files-bucket`."""

    @property
    def leads(self) -> bool:
        return leads(self._services)

    async def confirm(self, *, has_stored: bool = False) -> bool:
        """Whether this node leads the cluster that owns the bucket. Raises Problem.

        `has_stored`: files were just stored, so a copy of the bucket from before must get to look outdated.
        """
        services, replica = self._services, self._services.replica
        async with self._lock:
            bucket = replica.state.bucket
            if not self.leads or (bucket and not bucket.is_claimed_in(replica.epoch)):
                return False
            if has_stored:
                self._note_activity()
            is_urgent = has_stored and self._expected is not None and self._may_renew(self._expected[1])
            if self._last_check[0] == bucket.use.claim and services.clock_s() < self._last_check[1] and not is_urgent:
                return self._may_write
            self._last_check, expected, self._expected = ("", 0.0), self._expected, None
            found: Marker = await ask_bucket(services, "marker", Marker)
            await services.wait_current()
            if not replica.state.bucket and found == ABSENT:
                if not await self._all_have_same_prefix():
                    return False
                await self._claim_first()
            claim = replica.state.bucket.use.claim
            is_expected = found.renewal == expected
            self._may_write = self._owns(found) and (is_expected or not await self._is_left_behind(found))
            if self._may_write:
                if not is_expected:
                    self.surprises += 1
                    self._note_activity()
                self._expected = (await self._renew(found)).renewal
            self._last_check = claim, services.clock_s() + _CONFIRMED_HEARTBEATS * self._heartbeat_ms / 1000
            return self._may_write and self.leads

    def _note_activity(self) -> None:
        self._is_renewal_due, self.active_period = True, self._services.replica.state.bucket.period

    def _may_renew(self, renewed_ms: int) -> bool:
        return abs(self._services.time_ms() - renewed_ms) >= self._heartbeat_ms / 2

    async def _is_left_behind(self, found: Marker) -> bool:
        """Whether another member has read a later marker, so that this node may use an old copy of the bucket.

        Health reports that. After a rollback of the store, it holds only until the others read the marker again.
        """
        reports = (each.get("Bucket", {}) for each in await member_reports(self._services))
        markers = (msgspec.convert(each, Marker) for each in reports if each.get("Team"))
        return any(each.is_later_than(found) for each in markers)

    async def _all_have_same_prefix(self) -> bool:
        """Whether all members name the same prefix, so that none is mistyped. Health reports a mismatch."""
        reports, own = await member_reports(self._services), bucket_path(self._services.config.files_bucket)
        return all(bucket_path(each.get("Bucket", {}).get("URL", "")) == own for each in reports if "Version" in each)

    async def _claim_first(self) -> None:
        claim = claim_of(self._services, ABSENT)
        claim.is_first = True
        await commit_change(self._services, claim.command())
        log.info("Moving files into the bucket", extra={"url": claim.url})

    def _owns(self, found: Marker) -> bool:
        replica = self._services.replica
        bucket = replica.state.bucket
        is_foreign = not bucket.owns(replica.epoch, found)
        if is_foreign and not self._was_foreign and (replica.state.files.objects or not bucket):
            whose = "lacks this cluster's marker" if bucket and not found.team else "belongs to another cluster"
            log.error("Nothing is written to the bucket: its prefix %s. See `raft-chat bucket`", whose)
        self._was_foreign = is_foreign
        return not is_foreign

    async def _renew(self, found: Marker) -> Marker:
        """Returns the marker that the store has afterwards."""
        services, state = self._services, self._services.replica.state
        use, is_recorded = state.bucket.use, state.level >= RENEWALS_LEVEL
        own = Marker(use.team, use.claim, state.bucket.period, services.time_ms(), use.epoch)
        if found.claim != own.claim or (self._may_renew(found.time_ms) and await self._needs_renewal(found)):
            is_claim = not is_recorded or use.replaces is not None or found.epoch != own.epoch
            await ask_bucket(services, "mark", None, Marker=msgspec.to_builtins(own), IsClaim=is_claim)
            found, self._is_renewal_due = own, False
        if use.replaces is not None:
            await commit_change(services, NoteMarked(own.claim).command())
        if is_recorded and found is own:
            await commit_change(services, NoteRenewed(own.time_ms).command())
        return found

    async def _needs_renewal(self, found: Marker) -> bool:
        services = self._services
        # Only a renewal shows whether a member's new URL leads to the leader's store, or to a copy.
        reports = await member_reports(services)
        urls = self._urls | {each["ID"]: each["Bucket"]["URL"] for each in reports if "Bucket" in each}
        self._is_renewal_due |= urls != self._urls or found.time_ms > services.time_ms()
        self._urls = urls
        if self._is_renewal_due or found.time_ms != services.replica.state.bucket.use.renewed_ms:
            return True
        inquiry: Inquiry | None = await ask_bucket(services, "inquiry", Inquiry | None)
        return inquiry is not None and inquiry.renewal == found.renewal
