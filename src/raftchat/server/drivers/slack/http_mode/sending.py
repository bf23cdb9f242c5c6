"""Bots with a URL for events, as a kind of receivers for the leader's sender (`server/jobs/outgoing/`).

A failed request does not tell whether the program is down, or fails at this one event. The URL check does. So events
wait for as long as the check fails too, and only an event that a running program keeps refusing is given up.
"""

from __future__ import annotations

import asyncio
import logging
from bisect import bisect_right
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from http import HTTPStatus
from typing import TYPE_CHECKING

import orjson

from raftchat._log import LogError
from raftchat.chat.bots.bot_endpoints import Endpoint, EventsSent, Sent, Tried
from raftchat.chat.bots.bot_places import SLOTS, Place, Progress, end_of
from raftchat.chat.bots.bots import BOTS_MAX
from raftchat.chat.commands import Command
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.bot_endpoints.status import is_called
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.bot_calls import BotCalls, Call
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack.http_mode.wire import JSON, explained, has_no_listener, signed
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Post, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers

if TYPE_CHECKING:
    from raftchat.server.drivers.slack.delivery.events import Events
    from raftchat.server.drivers.slack.http_mode.transport import HttpCalls

log = logging.getLogger(__name__)

RETRY_AFTER_S = (1, 10, 60)
"""The pauses between retries of an event that a running program refuses.

Slack also retries three times, but there no later event waits.
"""
SOCKET_CHECK_S = 2.0
_CHECK = 0
"""Stands for the URL check among the numbers of events."""
_QUICK_ATTEMPTS, _QUICK_PAUSE_S, _SLOW_PAUSE_S = 120, 5, 60
_SEARCHED_MAX = 50
"""Events that are rendered in one step."""
_NOT_ABOUT_THE_EVENT = (HTTPStatus.UNAUTHORIZED, HTTPStatus.TOO_MANY_REQUESTS)


@dataclass(slots=True)
class _Program:
    """A bot as this leader has it, ahead of the log."""

    endpoint: Endpoint
    place: Place
    is_verified: bool = False
    is_failing: bool = False
    retried: int = _CHECK
    """The event that the next three fields are about."""
    failures: int = 0
    refusals: int = 0
    """The failures after which the program passed the URL check."""
    reason: str = ""
    numbers: list[int] = field(default_factory=list)
    """The event numbers that may be due to the bot, up to `found_up_to`."""
    found_up_to: int = 0

    @property
    def id(self) -> int:
        return self.endpoint.bot

    @property
    def url(self) -> str:
        return self.endpoint.urls.events

    @property
    def started_at(self) -> int:
        return self.endpoint.started_at

    @property
    def cursor(self) -> int:
        """Return where sending starts: before the events that a socket has left unacknowledged."""
        return min(self.place.unacknowledged, default=self.place.up_to + 1) - 1


class HttpBots(Kind[_Program]):
    name = "bot"
    connections_max = BOTS_MAX
    """No bot waits for another: they may share a server, but not a program."""
    steps_per_s = 300
    unreported_max = Kind.unreported_max * SLOTS
    reads_bodies = True
    gives_up = False
    """A failing bot is never stopped; its events expire instead."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._replica = services.replica
        self._programs: dict[int, _Program] = {}
        self._listed_at = -1
        self._calls: HttpCalls | None = None

    def take_call(self, bot: int, call: Call) -> None:
        """Post a slash command or an interaction to a bot. It serves as `BotCalls.by_http`."""
        from raftchat.server.drivers.slack.http_mode.transport import HttpCalls

        self._calls = self._calls or HttpCalls(self._services)
        self._calls.take(bot, call)

    async def run(self, wake: Callable[[], None]) -> None:
        """Note the end of sockets whose node has failed. A bot with a socket is not called."""
        while True:
            await asyncio.sleep(SOCKET_CHECK_S)
            state, calls = self._replica.state, BotCalls.of(self._services)
            for bot in list(state.bot_endpoints.by_bot) if self._services.link.leads else ():
                place = state.bot_places.by_bot.get(bot)
                if place is not None and (holder := place.holder) and not await calls.call(holder, {}):
                    with suppress(Problem):
                        await commit_change(self._services, Progress(bot, 0, closed=holder).command())

    def receivers(self) -> Mapping[int, _Program]:
        state = self._replica.state
        if self._listed_at != state.applied_index:
            self._listed_at, old, places = state.applied_index, self._programs, state.bot_places.by_bot
            self._programs = {
                bot: old[bot] if bot in old and old[bot].endpoint is endpoint else _Program(endpoint, places[bot])
                for bot, endpoint in state.bot_endpoints.by_bot.items()
                if endpoint.urls.events and bot in places
            }
        return self._programs

    def allowed(self) -> Sequence[str]:
        return self._replica.state.hooks.allowed

    def may_send(self, program: _Program) -> bool:
        return self.receivers().get(program.id) is program and is_called(self._services, program.id)

    def begin(self, program: _Program) -> None:
        last = program.endpoint.last or Tried(_CHECK, 0, 0, 0, "")
        program.is_verified, program.is_failing = program.endpoint.is_verified, bool(last.error)
        program.retried, program.failures, program.refusals = last.event, last.attempts, 0
        program.reason = "http_error" if last.status else "connection_failed"
        program.numbers, program.found_up_to = [], 0

    def last_attempt(self, program: _Program) -> Attempt | None:
        return None if program.endpoint.last is None else Attempt(*program.endpoint.last)

    def last_due(self, program: _Program) -> int:
        """The last log index that the bot may need, or one beyond the log while a URL check is due."""
        return end_of(self._replica.applied_index) + self._needs_check(program)

    def _needs_check(self, program: _Program) -> bool:
        """Whether a URL check is due.

        A bot that has failed is checked until it answers, so that its status is true without further events.
        """
        return not program.is_verified or program.is_failing

    def search(self, program: _Program, cursor: int) -> tuple[int, int | None]:
        if not self.may_send(program):
            return cursor, None
        if not program.is_verified:
            return cursor, _CHECK
        events = self._events(program)
        if not program.found_up_to:
            cursor = max(cursor, events.expired_up_to())
        if cursor >= program.found_up_to:
            program.numbers, program.found_up_to = events.after(cursor)
        del program.numbers[: bisect_right(program.numbers, cursor)]
        for number in program.numbers[:_SEARCHED_MAX]:
            if program.place.is_due(number) and self._exists(events, program, number):
                return cursor, number
            cursor = number
        if len(program.numbers) <= _SEARCHED_MAX:
            cursor = max(cursor, program.found_up_to)
        return cursor, _CHECK if program.is_failing and cursor >= end_of(self._replica.applied_index) else None

    def _events(self, program: _Program) -> Events:
        from raftchat.server.drivers.slack.delivery.events import Events
        from raftchat.server.drivers.slack.shapes import Shapes

        session = self._replica.state.bots.by_id[program.id].session
        assert session is not None, "a bot without tokens is not called"
        return Events(self._services, session, Shapes(self._services, session, program.endpoint.address))

    def _exists(self, events: Events, program: _Program, number: int) -> bool:
        try:
            return events.payload(number) is not None
        except (LogError, OSError, Problem):
            raise  # It can be sent once the file is repaired.
        except Exception as error:
            self._services.faults.note("rendering a bot's event", error, bot=program.id, event=number)
            return False

    def request(self, program: _Program, number: int, time_ms: int) -> tuple[Headers, bytes]:
        if number == _CHECK:
            challenge = self._services.random_bytes(24).hex()
            body = orjson.dumps({"token": "", "challenge": challenge, "type": "url_verification"})
        else:
            body = orjson.dumps(self._events(program).payload(number))
        headers = signed(self._services, program.endpoint, JSON, body)
        if number == program.retried != _CHECK:
            retry = min(program.failures, len(RETRY_AFTER_S))
            headers += [("X-Slack-Retry-Num", str(retry)), ("X-Slack-Retry-Reason", program.reason)]
        return headers, body

    async def exchange(
        self, program: _Program, number: int, post: Post, headers: Headers, body: bytes
    ) -> tuple[Answer, Verdict]:
        answer = await (_check(post, headers, body) if number == _CHECK else post(headers, body))
        if number != _CHECK and has_no_listener(answer):
            answer = answer._replace(error="")
        program.is_failing = bool(answer.error)
        program.is_verified |= not answer.error
        if answer.error and number != _CHECK:
            return await self._after_failure(program, number, post, explained(answer))
        return answer, self.verdict(answer)

    def verdict(self, answer: Answer) -> Verdict:
        return Verdict.REPEAT if answer.error else Verdict.NEXT

    async def _after_failure(
        self, program: _Program, number: int, post: Post, answer: Answer
    ) -> tuple[Answer, Verdict]:
        if program.retried != number:
            program.retried, program.failures, program.refusals = number, 0, 0
        program.failures += 1
        program.reason = "http_error" if answer.status else "http_timeout" if answer.was_sent else "connection_failed"
        if answer.headers.get("x-slack-no-retry") != "1":
            if not answer.was_sent or answer.status in _NOT_ABOUT_THE_EVENT or not await self._is_up(program, post):
                return answer, Verdict.REPEAT
            program.refusals += 1
            if program.refusals <= len(RETRY_AFTER_S):
                pause_s = max(answer.retry_after_s, RETRY_AFTER_S[program.refusals - 1])
                return answer._replace(retry_after_s=pause_s), Verdict.REPEAT
        if (bot := self._replica.state.bots.by_id.get(program.id)) is not None:
            log.warning("A bot's event is given up: %s", answer.error, extra={"bot": bot.account.name})
            BotRefusals.of(self._services).note(bot.session, f"event {number // SLOTS}", "given_up", answer.error)
        return answer, Verdict.NEXT

    async def _is_up(self, program: _Program, post: Post) -> bool:
        return self.may_send(program) and not (await _check(post, *self.request(program, _CHECK, 0))).error

    def pause_max_s(self, attempts: int) -> float:
        """The longest pause between attempts.

        It is short at first, because somebody is probably starting the program and waits for its first answer.
        """
        return _QUICK_PAUSE_S if attempts <= _QUICK_ATTEMPTS else _SLOW_PAUSE_S

    def report(self, reports: Sequence[Report]) -> Command:
        sent = [
            Sent(bot, started_at, cursor, any(not each.error for each in tried), Tried(*tried[-1]) if tried else None)
            for bot, started_at, cursor, _, tried in reports
        ]
        return EventsSent(sent).command()


async def _check(post: Post, headers: Headers, body: bytes) -> Answer:
    """Send a URL check. Slack takes the challenge back as text, as a form or as JSON."""
    answer = explained(await post(headers, body))
    if not answer.error and orjson.loads(body)["challenge"].encode() not in answer.body:
        return answer._replace(error="The answer to url_verification lacks the challenge.")
    return answer
