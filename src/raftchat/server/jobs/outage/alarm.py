"""Pushes and mails to the administrators when this node has taken no posts for some minutes, without using the log.

Each is told once of an outage. Nodes that reach each other share by signals whom they have told, and only one
of them pushes at a time. The end is an ordinary notice, which also leaves a record for those who have no device.

Who was told is kept in the file `outage`, whose space is reserved beforehand. A node stays silent if it knows that the
rest of the cluster works, because the leader then posts a notice.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from typing import NamedTuple

import msgspec

from raftchat.chat.addresses import target_of
from raftchat.chat.attention.push import Device
from raftchat.datadir import outage_note
from raftchat.datadir.outage_note import Outage
from raftchat.languages.catalog import ENGLISH, Catalog, Phrase, sentences
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.core.services.trusted_time import wait_until_stamps_are_safe
from raftchat.server.jobs.health import notices
from raftchat.server.jobs.health.facts import format_time
from raftchat.server.jobs.health.first_seen import MISSED_CHECKS_MAX
from raftchat.server.jobs.health.obstacles import Obstacle
from raftchat.server.jobs.mail.alarm import mail_outage
from raftchat.server.jobs.outage.check import PostCheck
from raftchat.server.jobs.outgoing.request import TIMEOUT_S, post
from raftchat.server.jobs.push import notification
from raftchat.server.jobs.push.devices import GONE

log = logging.getLogger(__name__)

_SIGNAL = "outage"
_PAUSE_MAX_CHECKS = 20
"""The longest pause before a failed push is repeated, in intervals between checks."""
_SAVE_WAIT_S = 1
_CATALOG_WAIT_S = 3


class _Peer(NamedTuple):
    """Another node that takes no posts either."""

    failures: int
    heard_s: float


class Alarm:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._interval_s = services.config.health_interval_ms / 1000
        self._outage: Outage | None = None
        self._began_s = 0.0
        """When this worker first noticed the outage."""
        self._worked_ms = 0
        """The time of day at which this worker last saw the chat work, outside an outage."""
        self._good_checks = 0
        """How many checks in a row have found the chat working since the alarm."""
        self._failures = 0
        """How many of this worker's rounds of pushes have left a device untold in this outage."""
        self._retry_s = 0.0
        self._peers: dict[int, _Peer] = {}
        self._saved = b""
        self._saving: asyncio.Task[None] | None = None
        services.signals.on(_SIGNAL, self._heard, int, int, dict)

    async def run(self) -> None:
        """Watch until cancelled. Only one worker of each node runs this."""
        services, is_loaded = self._services, False
        while True:
            await asyncio.sleep(self._interval_s)
            if not (services.replica.replayed and services.replica.state.accounts.admins):
                continue
            if not is_loaded:
                await self._load()
                is_loaded = True
            obstacle = await PostCheck.of(services).obstacle()
            if obstacle is None or obstacle.others_tell:
                await self._while_working(can_post=obstacle is None)
            else:
                await self._while_stopped(obstacle)
            await self._save()

    async def _while_stopped(self, obstacle: Obstacle) -> None:
        services = self._services
        now_s, now_ms = services.clock_s(), services.time_ms()
        # The last outage may be over although this node could not post that. Its devices must then ring again.
        if self._outage is None or self._good_checks > MISSED_CHECKS_MAX:
            self._outage, self._began_s = Outage(now_ms, now_ms), now_s
            self._failures, self._retry_s = 0, 0
        outage = self._outage
        outage.seen_ms, self._good_checks = now_ms, 0
        # The delay also gives a node that has just started the time to hear whom the others have told.
        if (now_s - self._began_s) * 1000 < services.config.alarm_delay_ms:
            self._share(outage)
            return
        if not outage.summary:
            outage.summary = f"{obstacle.title(ENGLISH)}. {obstacle.cause(ENGLISH)}"
            log.error("Raising the alarm: %s", outage.summary)
            if not self._receivers():
                log.warning("The alarm reaches nobody: no administrator gets pushes or mail")
        due = [id for id in self._receivers() if id not in outage.told]
        if due and now_s >= self._retry_s and self._has_turn():
            await self._ring(outage, due, obstacle)
        self._share(outage)

    async def _ring(self, outage: Outage, ids: list[int], obstacle: Obstacle) -> None:
        errors = await self._tell(outage, ids, obstacle.title, obstacle.cause, obstacle.remedy)
        outage.told |= {id for id, error in zip(ids, errors, strict=True) if not error}
        if any(errors):
            if not self._failures:
                log.warning("The alarm has not reached everybody, and will be repeated: %s", max(errors))
            pause_s = self._interval_s * min(self._failures, _PAUSE_MAX_CHECKS)
            self._retry_s = max(self._retry_s, self._services.clock_s() + pause_s)
            self._failures += 1

    async def _while_working(self, *, can_post: bool) -> None:
        """End the outage, since the chat works. The notice of that waits until this node `can_post` too."""
        outage = self._outage
        if outage is not None and outage.summary and self._is_recent(outage):
            # A disk that fills up again at once is still the same outage.
            self._good_checks += 1
            if self._good_checks <= MISSED_CHECKS_MAX or not can_post:
                return
            try:
                await self._tell_end(outage)
            except Problem, TimeoutError:
                return  # The next check tries again.
            log.info("The outage is over, and the administrators were told")
        self._outage, self._worked_ms = None, self._services.time_ms()

    def _is_recent(self, outage: Outage) -> bool:
        """Whether the outage's end may still be posted. After a day, no idempotency key prevents a second notice."""
        return self._services.time_ms() - outage.seen_ms < self._services.config.health_reminder_ms

    async def _tell_end(self, outage: Outage) -> None:
        """Tell the administrators that posts work again. Raises Problem, TimeoutError."""
        services = self._services
        time, detail = format_time(outage.since_ms), outage.summary
        if services.auth == "open":
            # Such a cluster has no notices. On the device, the pushes of several nodes replace each other.
            await self._tell(
                outage,
                [id for id in self._receivers() if id in outage.told],
                lambda words: words.t("Resolved"),
                lambda words: words.t("The outage that began at {time} is over: “{detail}”", time=time, detail=detail),
            )
            return
        async with asyncio.timeout(services.config.alarm_delay_ms / 1000):
            await wait_until_stamps_are_safe(services, "telling that an outage is over")
        await notices.deliver(
            services,
            lambda words: words.t(
                "<b>Resolved.</b> The outage that began at {time} is over: “{detail}”", time=time, detail=detail
            ),
            f"outage/{outage.since_ms}",
        )

    # Pushing and mailing

    def _receivers(self) -> list[int]:
        """Return the IDs of the administrators' devices, and of their accounts that get mail. No two are equal."""
        state = self._services.replica.state
        devices = state.push.of_administrators(state, self._services.replica.log_time_ms)
        return [*(device.id for device in devices), *state.mailboxes.of_administrators(state)]

    async def _tell(self, outage: Outage, ids: list[int], title: Phrase, *body: Phrase) -> list[str]:
        """Tell these receivers at once. Return an error for each, which is empty if no further attempt is needed."""
        services, state = self._services, self._services.replica.state

        async def tell(id: int) -> str:
            device, words = state.push.devices.get(id), ENGLISH
            with suppress(TimeoutError):  # The catalog may be on the disk that hangs.
                async with asyncio.timeout(_CATALOG_WAIT_S):
                    words = await load_catalog_for(state, device.account if device else id)
            if device is not None:
                return await push(device, words)
            return await mail_outage(services, id, words, outage.since_ms, title(words), [each(words) for each in body])

        async def push(device: Device, words: Catalog) -> str:
            target = target_of(device.url)
            shown = title(words), sentences(*(each(words) for each in body))
            text = notification.of_outage(state, words, device, services.time_ms(), outage.since_ms, *shown)
            request = notification.request_for(services, device, target.origin, text)
            answer = await post(services.config, target, state.push.allowed, *request, reads_reason=True)
            if answer.status in GONE:
                return ""
            services.counters.pushes_failed += bool(answer.error)
            services.counters.pushes_sent += not answer.error
            pause_s = min(answer.retry_after_s, self._interval_s * _PAUSE_MAX_CHECKS)
            self._retry_s = max(self._retry_s, services.clock_s() + pause_s)
            return answer.error

        return await asyncio.gather(*map(tell, ids))

    # Agreeing with the other nodes

    def _has_turn(self) -> bool:
        """Whether this node pushes next. The one with the fewest failures does, since one may lack a way out."""
        services, config = self._services, self._services.config
        round_s = self._interval_s + TIMEOUT_S + (config.request_timeout_ms + config.status_timeout_ms) / 1000
        if not self._failures and services.clock_s() - self._began_s > 2 * (config.alarm_delay_ms / 1000 + round_s):
            return True  # The node whose turn it is may keep restarting, or may not know the device.
        own, oldest_s = (self._failures, services.link.node_id or 0), services.clock_s() - round_s
        return all(own < (peer.failures, node) for node, peer in self._peers.items() if peer.heard_s > oldest_s)

    def _share(self, outage: Outage) -> None:
        self._services.signals.send(_SIGNAL, self._services.link.node_id, self._failures, msgspec.to_builtins(outage))

    def _heard(self, node: int, failures: int, fields: dict[str, object]) -> None:
        services, own, theirs = self._services, self._outage, msgspec.convert(fields, Outage)
        # A node that was down may remember an outage whose end this one has seen.
        is_former = theirs.summary and theirs.since_ms < self._worked_ms - services.config.alarm_delay_ms
        if own is None or node == services.link.node_id or is_former:
            return
        self._peers[node] = _Peer(failures, services.clock_s())
        own.since_ms, own.summary = min(own.since_ms, theirs.since_ms), own.summary or theirs.summary
        own.told |= theirs.told

    # Outlasting a restart

    async def _load(self) -> None:
        services = self._services
        stored = await asyncio.to_thread(outage_note.read, WorkerFiles.of(services).data_dir)
        if stored is not None and self._is_recent(stored):
            self._outage, self._began_s = self._outage or stored, services.clock_s()

    async def _save(self) -> None:
        """Store the outage once it is told. The alarm works without that, so a disk that fails or hangs is ignored."""
        outage = self._outage if self._outage is not None and self._outage.summary else None
        encoded = msgspec.json.encode(outage)

        def write() -> None:
            with suppress(OSError):
                outage_note.write(WorkerFiles.of(self._services).data_dir, outage)
                self._saved = encoded

        if encoded != self._saved and (self._saving is None or self._saving.done()):
            self._saving = asyncio.create_task(asyncio.to_thread(write))
            await asyncio.wait([self._saving], timeout=_SAVE_WAIT_S)
