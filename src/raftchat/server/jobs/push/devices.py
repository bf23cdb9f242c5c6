"""People's devices, as a kind of receivers for the leader's sender (`server/jobs/outgoing/`).

The sender sees only the devices that have something due, so thousands of idle ones cost it nothing.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from http import HTTPStatus

from raftchat.chat.addresses import is_allowed, target_of
from raftchat.chat.attention.push import Device, NoteProgress, Outcome
from raftchat.chat.attention.rule import is_quiet
from raftchat.chat.commands import Command
from raftchat.chat.urgent.limits import REPEAT_MS
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.calls.rosters import RING_S
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.core.views.inbox import unread_count
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers
from raftchat.server.jobs.push import logins, notification
from raftchat.server.jobs.push.backlog import DOING, Backlog, Waiting
from raftchat.server.jobs.push.protocol import TTL_S, load_library

log = logging.getLogger(__name__)

GONE = (HTTPStatus.NOT_FOUND, HTTPStatus.GONE)
_MAY_PASS = (0, HTTPStatus.NOT_ACCEPTABLE, HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_MANY_REQUESTS)
"""Microsoft's service throttles with 406."""
_POLL_S, _IDLE_S, _SETTLE_S, _REPORT_S, _FAILED_S = 0.05, 0.5, 0.5, 5, 30
_PER_DUE_S = 0.001
"""Settling looks at all devices that wait, so it is done less often when thousands do."""
_UNREPORTED_MAX = 10_000
"""Entries that a new leader may have to read again in vain."""


class Devices(Kind[Device]):
    name = "push"
    connections_max = 32
    steps_per_s = 1000
    reports_max = 100
    reads_reasons = True
    keeps_connections = True
    warns_of_stops = False

    def __init__(self, services: Services) -> None:
        self._services, self._replica = services, services.replica
        self._backlog: Backlog | None = None
        """None unless this worker pushes."""
        self._due: dict[int, Device] = {}
        self._chosen: dict[int, tuple[bytes, int]] = {}
        """By device ID: the text for the message that `search` found last, and its time to live in seconds."""
        self._badges: dict[int, int] = {}
        self._slices = TimeSlices(services.clock_s)
        self._warned_s: dict[int, float] = {}

    # Finding what is due

    async def run(self, wake: Callable[[], None]) -> None:
        watch = self._services.faults.keep_running(
            "watching the logins of devices", partial(logins.watch, self._services)
        )
        await asyncio.gather(self._find_due(wake), watch)

    async def _find_due(self, wake: Callable[[], None]) -> None:
        while True:
            await asyncio.sleep(_IDLE_S)
            try:
                if self._is_pushing():
                    await self._follow_log(Backlog(self._services), wake)
            except Exception as error:
                self._services.faults.note(DOING, error)
                await asyncio.sleep(_FAILED_S)

    def _is_pushing(self) -> bool:
        services, push = self._services, self._replica.state.push
        return push.is_on and bool(push.devices) and leads(services)

    async def _follow_log(self, backlog: Backlog, wake: Callable[[], None]) -> None:
        clock_s = self._services.clock_s
        self._backlog, settled_s, reported_s, considered = backlog, 0.0, clock_s(), 0
        try:
            while self._is_pushing():
                applied_index = self._replica.applied_index
                if backlog.read_index < applied_index:
                    for _ in backlog.read_on():
                        await self._slices.pause_if_due()
                pause_s = max(_SETTLE_S * (considered == backlog.last_considered), len(self._due) * _PER_DUE_S)
                if clock_s() >= settled_s + pause_s:
                    settled_s, considered, queues = clock_s(), backlog.last_considered, list(backlog.queues.values())
                    due = {queue.device.id: queue.device for queue in queues if backlog.settle(queue)}
                    for number in due.keys() - self._due.keys():  # `search` cannot wait for a catalog.
                        await load_catalog_for(self._replica.state, due[number].account)
                    self._due = due
                    self._chosen = {number: text for number, text in self._chosen.items() if number in self._due}
                    self._badges = {number: count for number, count in self._badges.items() if number in self._due}
                    if self._due:
                        wake()
                if clock_s() >= reported_s + _REPORT_S:
                    reported_s = clock_s()
                    await self._report_position(backlog)
                await asyncio.sleep(0 if backlog.read_index < applied_index else _POLL_S)
        finally:
            self._backlog, self._due, self._chosen, self._badges = None, {}, {}, {}

    async def _report_position(self, backlog: Backlog) -> None:
        """An idle cluster writes nothing."""
        state, cursor = self._replica.state, backlog.cursor
        if state.push.cursor < max(min(cursor, backlog.last_post), cursor - _UNREPORTED_MAX):
            with suppress(Problem):  # It is reported next time.
                await commit_change(self._services, NoteProgress(cursor, []).command())

    # For the sender

    def receivers(self) -> Mapping[int, Device]:
        return self._due

    def allowed(self) -> Sequence[str]:
        return self._replica.state.push.allowed

    def may_send(self, device: Device) -> bool:
        state = self._replica.state
        return state.push.is_on and state.push.is_live(state, device, self._replica.log_time_ms)

    def last_attempt(self, device: Device) -> Attempt | None:
        return None

    def last_due(self, device: Device) -> int:
        queue = None if self._backlog is None else self._backlog.queues.get(device.id)
        return 0 if queue is None else queue.due_id

    def search(self, device: Device, cursor: int) -> tuple[int, int | None]:
        backlog = self._backlog
        if backlog is None or (queue := backlog.queues.get(device.id)) is None:
            return cursor, None
        # An administrator may have taken its service off the list.
        may_connect = is_allowed(self.allowed(), target_of(device.url))
        for waiting in [each for each in queue.messages if cursor < each.id <= queue.due_id]:
            with self._services.faults.contained(DOING):
                if may_connect and (chosen := self._push_of(backlog, device, waiting)) is not None:
                    self._chosen[device.id] = chosen
                    return cursor, waiting.id
            queue.messages.remove(waiting)
        return max(cursor, queue.due_id), None

    def _push_of(self, backlog: Backlog, device: Device, waiting: Waiting) -> tuple[bytes, int] | None:
        """As `_chosen` has it. None: there is no longer a reason for it."""
        if not waiting.key:
            return self._warning_for(device, waiting.id)
        if (found := backlog.judge(device, waiting)) is None:
            return None
        about = device, waiting.key, waiting.message_id, *found, self._badges.get(device.id)
        if waiting.is_ring:
            # A phone that was off must not ring hours later in the night.
            ttl_s = REPEAT_MS // 1000 if is_quiet(self._replica.state, device.account, waiting.time_ms) else TTL_S
            return notification.of_message(self._services, *about, is_ring=True), ttl_s
        return notification.of_message(self._services, *about), RING_S if waiting.is_call else TTL_S

    def _warning_for(self, device: Device, warning: int) -> tuple[bytes, int] | None:
        state, now_ms = self._replica.state, int(self._replica.log_time_ms)
        if not state.push.is_live(state, device, now_ms):
            return None
        login = state.accounts.by_id[device.account].sessions[device.session]
        if state.push.warnings.get(device.id) != (warning, login.expires_ms):
            return None  # The login was renewed meanwhile.
        text = notification.of_expiry(state, device, now_ms, is_renewable=logins.is_renewable(self._services, login))
        return text, (login.expires_ms - now_ms) // 1000

    async def prepare(self, device: Device) -> None:
        await load_library()
        account = self._replica.state.accounts.by_id.get(device.account)
        self._badges.pop(device.id, None)
        if account is not None and (session := account.sessions.get(device.session)) is not None:
            # A keyword that the backlog has not reached yet gets its own push, with a new number.
            rooms = self._backlog.keyword_rooms.may_have if self._backlog else None
            # A push without a number is better than none.
            with self._services.faults.contained("counting a device's unread messages"), suppress(Problem):
                self._badges[device.id] = await unread_count(
                    self._services, session, self._slices, collapse=True, may_have_keyword=rooms
                )

    def request(self, device: Device, message: int, time_ms: int) -> tuple[Headers, bytes]:
        return notification.request_for(self._services, device, target_of(device.url).origin, *self._chosen[device.id])

    def verdict(self, answer: Answer) -> Verdict:
        counters = self._services.counters
        if not answer.error:
            counters.pushes_sent += 1
            return Verdict.NEXT
        if answer.status in GONE:
            return Verdict.STOP
        counters.pushes_failed += 1
        self._warn(answer)
        return Verdict.REPEAT if answer.status in _MAY_PASS or answer.status >= 500 else Verdict.NEXT

    def _warn(self, answer: Answer) -> None:
        """Once a minute for each status: when a service fails, it fails for thousands."""
        now_s = self._services.clock_s()
        if now_s >= self._warned_s.get(answer.status, 0):
            self._warned_s[answer.status] = now_s + 60
            log.warning("A push failed: %s (GET /team/push shows the service.)", answer.error)

    def report(self, reports: Sequence[Report]) -> Command:
        outcomes = [
            Outcome(device, cursor, stopped, attempts[-1].time_ms, attempts[-1].error)
            if attempts
            else Outcome(device, cursor, stopped, 0, "")
            for device, _, cursor, stopped, attempts in reports
        ]
        return NoteProgress(0, outcomes).command()
