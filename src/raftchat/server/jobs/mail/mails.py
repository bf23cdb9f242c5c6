"""Queued mails, as a kind of receivers for the leader's sender (`server/jobs/outgoing/`).

The sender sees one receiver for each attempt that the team's rate has let through. The log has the outcome, and with
it the time of the next attempt, so a mail that waits costs neither a task nor a connection.
"""

from __future__ import annotations

import asyncio
import logging
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from itertools import count
from typing import TYPE_CHECKING

from raftchat.chat.commands import Command
from raftchat.chat.mail.commands import NoteOutcomes, Outcome, Result
from raftchat.chat.mail.queue import Mail, Purpose
from raftchat.chat.team.commands import code_digest
from raftchat.net.mail_addresses import mails_per_minute
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.mail.loading import load_smtp
from raftchat.server.core.mail.secret import secret_of
from raftchat.server.core.services.services import Services, leads
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.jobs.mail import missed, schedule
from raftchat.server.jobs.mail.composing import Draft, outcome_without_sending
from raftchat.server.jobs.mail.failures import tell_of_failures
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Post, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers

if TYPE_CHECKING:
    from raftchat.server.core.mail.smtp import Connection

log = logging.getLogger(__name__)

_IDLE_S, _POLL_S, _ROUND_S, _FAILED_S = 0.5, 0.05, 1.0, 30
_KEPT_OPEN_S = 5
_TELL_ROUNDS = 5
"""Failures are told after so many rounds, so that several come in one message."""
_UNREPORTED_MAX = 200
"""Sending stops at so many outcomes that the log lacks. A new leader would repeat these mails."""
_DOING = "sending a mail"


@dataclass(slots=True)
class Delivery:
    """One attempt to send a mail."""

    id: int
    mail: Mail
    draft: Draft
    outcome: Outcome | None = None
    connection: Connection | None = None
    url: str = ""
    cursor: int = 0
    started_at: int = 0


class Mails(Kind[Delivery]):
    name = "mail"
    connections_max = 3
    steps_per_s = 1000
    reports_max = 50
    unreported_max = 0

    def __init__(self, services: Services) -> None:
        self._services, self._replica = services, services.replica
        self._slices = TimeSlices(services.clock_s)
        self._deliveries: dict[int, Delivery] = {}
        """Until the log has their outcomes."""
        self._ids = count(1)
        self._idle: list[tuple[Connection, float]] = []
        """Each with the time of its last mail."""
        self._allowed_s = 0.0
        """When the team's rate allows the next mail."""
        self._warned_s = 0.0

    # Finding what is due

    async def run(self, wake: Callable[[], None]) -> None:
        while True:
            await asyncio.sleep(_IDLE_S)
            if not self._replica.state.mail_settings.salt:
                continue
            await load_smtp()  # On followers too: when the alarm needs it, the disk may hang.
            if leads(self._services) and self._replica.state.mail_queue.failures:
                await tell_of_failures(self._services)
            if self._is_sending():
                try:
                    async with asyncio.TaskGroup() as tasks:
                        finding = tasks.create_task(self._find_and_tell())
                        await self._release(wake)
                        finding.cancel()
                finally:
                    self._close_all()

    def _is_sending(self) -> bool:
        return self._replica.state.mail_settings.is_on and leads(self._services)

    async def _find_and_tell(self) -> None:
        finder = None
        for number in count():
            try:
                if number % _TELL_ROUNDS == 0:
                    await tell_of_failures(self._services)
                finder = finder or missed.MissedFinder(self._services)
                await finder.run_round()
            except Problem:
                pass  # The next round tries again, and health reports a cluster that takes no entries.
            except Exception as error:
                self._services.faults.note(missed.DOING, error)
                await asyncio.sleep(_FAILED_S)
            await asyncio.sleep(_ROUND_S)

    async def _release(self, wake: Callable[[], None]) -> None:
        """Hand due mails to the sender, at the team's rate."""
        state, clock_s = self._replica.state, self._services.clock_s
        due, listed_s = deque[Mail](), 0.0
        while self._is_sending():
            self._close_idle(clock_s() - _KEPT_OPEN_S)
            if clock_s() >= listed_s + _ROUND_S:
                begun = {each.mail.id for each in self._deliveries.values()}
                mails = schedule.due_mails(state, self._services.config, self._replica.log_time_ms)
                due, listed_s = deque(mail for mail in mails if mail.id not in begun), clock_s()
            before = len(self._deliveries)
            while due and len(self._deliveries) < _UNREPORTED_MAX and self._begin(due[0]):
                due.popleft()
            if len(self._deliveries) > before:
                wake()
            await asyncio.sleep(_POLL_S)

    def _begin(self, mail: Mail) -> bool:
        """Hand a mail to the sender, and return True, unless it has to wait for its turn."""
        state, now_s = self._replica.state, self._services.clock_s()
        if (outcome := outcome_without_sending(state, mail, self._replica.log_time_ms)) is None:
            if now_s < self._allowed_s or not self._has_free_connection():
                return False
            interval_s = 60 / mails_per_minute(state.mail_settings.current)
            self._allowed_s = max(self._allowed_s, now_s - 2 * _POLL_S) + interval_s
        delivery = Delivery(next(self._ids), mail, Draft(self._services, mail), outcome)
        self._deliveries[delivery.id] = delivery
        return True

    def _has_free_connection(self) -> bool:
        """A server that is down gets one attempt at a time, after each pause."""
        state, outcomes = self._replica.state, [each.outcome for each in self._deliveries.values()]
        if any(each and each.result is Result.UNAVAILABLE for each in outcomes):
            return False
        most = 1 if schedule.is_server_down(state) else self.connections_max
        return outcomes.count(None) < most and not schedule.is_pausing(
            state, self._services.config, self._replica.log_time_ms
        )

    # Connections

    async def _connect(self) -> Connection:
        """Return an idle connection or a new one. Raises NotSent."""
        from raftchat.server.core.mail.smtp import Connection

        while self._idle:
            connection, _ = self._idle.pop()
            if connection.is_open and connection.settings == self._replica.state.mail_settings.current:
                return connection
            connection.close()
        await (connection := Connection(self._services)).open()
        return connection

    def _end(self, delivery: Delivery, result: Result, error: str = "") -> None:
        delivery.outcome = Outcome(delivery.mail.id, result, error)
        if (connection := delivery.connection) is not None and connection.awaits_message:
            connection.close()
        elif connection is not None and connection.is_open:
            self._idle.append((connection, self._services.clock_s()))
        delivery.connection = None
        counters, now_s = self._services.counters, self._services.clock_s()
        if delivery.mail.purpose is not Purpose.RESET:  # `/metrics` needs no login, and would tell which names exist.
            counters.mails_sent += result is Result.SENT
            counters.mails_failed += bool(error)
        if result is Result.DROPPED:  # It has not used up its share of the rate.
            self._allowed_s -= 60 / mails_per_minute(self._replica.state.mail_settings.current)
        if result in (Result.UNAVAILABLE, Result.REJECTED) and now_s >= self._warned_s:
            self._warned_s = now_s + 60
            log.warning("A mail was not sent: %s", error)

    def _close_idle(self, before_s: float) -> None:
        while self._idle and self._idle[0][1] <= before_s:
            self._idle.pop(0)[0].close()

    def _close_all(self) -> None:
        self._close_idle(self._services.clock_s())
        for delivery in self._deliveries.values():
            if delivery.connection is not None:
                delivery.connection.close()
        self._deliveries = {}

    # For the sender

    def receivers(self) -> Mapping[int, Delivery]:
        return self._deliveries

    def origin(self, delivery: Delivery) -> str:
        return "the mail server"

    def allowed(self) -> Sequence[str]:
        return ()

    def may_send(self, delivery: Delivery) -> bool:
        return self._replica.state.mail_settings.is_on

    def last_attempt(self, delivery: Delivery) -> Attempt | None:
        return None

    def last_due(self, delivery: Delivery) -> int:
        return 1

    def search(self, delivery: Delivery, cursor: int) -> tuple[int, int | None]:
        return (1, None) if delivery.outcome else (0, 1)

    async def prepare(self, delivery: Delivery) -> None:
        """Do all the waiting for the server now, so that a message which is deleted meanwhile is not mailed."""
        from raftchat.server.core.mail.smtp import NotSent

        try:
            if not await delivery.draft.gather(self._slices):
                self._end(delivery, Result.DROPPED)
            elif delivery.connection is None or not delivery.connection.is_open:
                delivery.connection = await self._connect()
                await delivery.connection.begin(delivery.mail.to)
        except NotSent as failure:
            self._end(delivery, failure.result, str(failure))
        except Exception as error:
            self._fail(delivery, error)

    def request(self, delivery: Delivery, message: int, time_ms: int) -> tuple[Headers, bytes]:
        from raftchat.server.core.mail import mime

        mail, secret = delivery.mail, secret_of(self._services)
        code = secret.code_for(mail.key) if secret else ""
        try:
            if outcome := outcome_without_sending(self._replica.state, mail, self._replica.log_time_ms):
                self._end(delivery, outcome.result, outcome.error)
            elif mail.digest and mail.digest != code_digest(code):
                self._end(delivery, Result.UNDELIVERABLE, "Its link was lost with the mail server's password.")
            elif (document := delivery.draft.write(code)) is None:
                self._end(delivery, Result.DROPPED)
            else:
                return [], mime.encode(self._replica.state, document, mail.to, mail.key, time_ms)
        except Exception as error:
            self._fail(delivery, error)
        return [], b""

    def _fail(self, delivery: Delivery, error: Exception) -> None:
        """Defer a mail that cannot be written. A damaged file may be repaired by its next attempt."""
        self._services.faults.note(_DOING, error)
        self._end(delivery, Result.DEFERRED, "The mail could not be written, because of an internal error.")

    async def exchange(
        self, delivery: Delivery, message: int, post: Post, headers: Headers, body: bytes
    ) -> tuple[Answer, Verdict]:
        from raftchat.server.core.mail.smtp import NotSent

        if delivery.connection is not None:
            try:
                await delivery.connection.send(body)
                self._end(delivery, Result.SENT)
            except NotSent as failure:
                self._end(delivery, failure.result, str(failure))
            except Exception as error:
                self._fail(delivery, error)
        return Answer(0, ""), Verdict.NEXT

    def verdict(self, answer: Answer) -> Verdict:
        return Verdict.NEXT

    def report(self, reports: Sequence[Report]) -> Command:
        known = (self._deliveries.get(report.receiver) for report in reports)
        return NoteOutcomes([each.outcome for each in known if each and each.outcome]).command()

    def after_report(self, reports: Sequence[Report]) -> None:
        for report in reports:
            self._deliveries.pop(report.receiver, None)
