"""Bots with a URL for events, as a kind of receivers for the leader's sender (`server/jobs/outgoing/`).

A failed request does not tell whether the program is down, or fails at this one event. The URL check does. So events
wait, in order, for as long as the check fails too. An event that a running program refuses is set aside for its retries
(`retries.py`), and later events go ahead of these.

The URL check cannot tell whether a 401 or a 429 is about one event or all. Later events do, so each is tried once.
"""

from __future__ import annotations

import asyncio
import logging
from bisect import bisect_right
from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from typing import TYPE_CHECKING

import orjson

from raftchat._log import LogError
from raftchat.chat.bots.bot_endpoints import Endpoint, EventsSent, GivenUp, Sent, Tried
from raftchat.chat.bots.bot_places import SLOTS, UNACKNOWLEDGED_MAX, Place, Progress, end_of
from raftchat.chat.bots.bots import BOTS_MAX
from raftchat.chat.bots.subscriptions import subscription_for
from raftchat.chat.commands import Command
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.bot_endpoints.status import is_called
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.bot_calls import BotCalls, Call
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack.http_mode import wire
from raftchat.server.drivers.slack.http_mode.retries import TIMED_OUT, Retries
from raftchat.server.jobs.outgoing.kind import Attempt, Kind, Post, Report, Verdict
from raftchat.server.jobs.outgoing.request import Answer, Headers
from raftchat.server.jobs.outgoing.sender import PAUSE_MAX_S

if TYPE_CHECKING:
    from raftchat.server.drivers.slack.delivery.events import Events
    from raftchat.server.drivers.slack.http_mode.transport import HttpCalls

log = logging.getLogger(__name__)

SOCKET_CHECK_S = 2.0
_CHECK = 0
"""Stands for the URL check among the numbers of events."""
_QUICK_ATTEMPTS, _QUICK_PAUSE_S, _SLOW_PAUSE_S = 120, 5, 60
_SEARCHED_MAX = 50
"""Events that are rendered in one step."""
_PROBES_MAX = {401: 20, 429: 1}
"""By the statuses that may be about all events: how many later events are tried after one refusal."""
_PROBE_STEPS_MAX = 40
_GIVE_WAY_S = 3.0
"""How long a new event may wait for the retry of one that has timed out. It is Slack's own timeout."""
_NO_PROGRAM = (0, 404, 502, 503, 521, 522, 523, 530)
"""No answer, or that of a proxy whose program is stopped. The last four are Cloudflare's."""
_UNSUBSCRIBE = "If it does not want {}, remove that from its subscriptions."
_CHECK_LASTS_S = 1.0
"""How long a passed URL check also counts for further refusals with the same status. That halves a burst's requests."""


@dataclass(slots=True)
class _Program:
    """The leader's delivery state of one bot. It is newer than what the log has."""

    endpoint: Endpoint
    place: Place
    retries: Retries
    up_to: int = 0
    """The events up to this number are taken, given up, or among the retries."""
    is_verified: bool = False
    is_failing: bool = False
    is_away: bool = False
    """The program seems to be stopped. It gets only URL checks, since an unanswered event would count as a retry."""
    is_back: bool = False
    """It was away, and its last request was the URL check that it passed."""
    was_down: bool = False
    """Its last request was a URL check that failed after an event."""
    errors_in_a_row: int = 0
    """How many events in a row were set aside after a 5xx or no answer."""
    takes_events: bool = False
    """It has taken an event since it last seemed to refuse all."""
    probed: list[int] = field(default_factory=list)
    """The event that holds up the queue with a 401 or 429, and the later ones that were tried and got the same."""
    probed_up_to: int = 0
    confirmed: tuple[int, float] = (0, 0)
    """The status of the last refusal after which it passed the URL check, and the time of that."""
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
        return self.place.up_to

    @property
    def holds_back(self) -> bool:
        """Whether new events wait for room among the retries. A program that fails at everything would lose them."""
        return min(self.errors_in_a_row, len(self.retries)) >= UNACKNOWLEDGED_MAX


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
        self._given_up: dict[int, GivenUp] = {}
        """By bot, until the log has it."""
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
                bot: old[bot]
                if bot in old and old[bot].endpoint is endpoint
                else _Program(endpoint, places[bot], Retries(places[bot]))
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
        program.is_away, program.is_back = program.is_failing and last.status in _NO_PROGRAM, False
        program.was_down, program.takes_events, program.probed = False, False, []
        program.retries, program.up_to, program.errors_in_a_row = Retries(program.place), program.cursor, 0
        program.numbers, program.found_up_to = [], 0

    def last_attempt(self, program: _Program) -> Attempt | None:
        return None if program.endpoint.last is None else Attempt(*program.endpoint.last)

    def last_due(self, program: _Program) -> int:
        """Return the highest event number that may be due.

        The sender works only while this exceeds its cursor. So it is past the log's end while a URL check or a retry is
        due, and 0 while new events are held back.
        """
        last = end_of(self._replica.applied_index)
        if self._needs_check(program) or program.retries.due(self._services.clock_s()):
            return last + 1
        return 0 if program.holds_back else last

    def _needs_check(self, program: _Program) -> bool:
        """Whether a URL check is due.

        A failing bot is checked unless a retry follows soon. Otherwise one refused event would leave its status at
        `failing` for minutes, and administrators would be alarmed.
        """
        may_have_recovered = program.is_failing and not program.retries.has_early_retries()
        return not program.is_verified or program.is_away or may_have_recovered

    def search(self, program: _Program, cursor: int) -> tuple[int, int | None]:
        if not self.may_send(program):
            return cursor, None
        if not program.is_verified or program.is_away:
            return cursor, _CHECK
        events, cursor = self._events(program), max(cursor, program.up_to)
        if not program.holds_back:
            program.up_to, number = self._next_new(events, program, cursor)
            if number is not None or (cursor := program.up_to) < end_of(self._replica.applied_index):
                return program.up_to, number
        number = program.retries.due(self._services.clock_s())
        if number is not None and not self._exists(events, program, number):
            program.retries.settle(number)
            program.is_failing = True  # Only a request causes a report, so a URL check follows.
            return cursor, None
        return cursor, _CHECK if self._needs_check(program) else number

    def _next_new(self, events: Events, program: _Program, cursor: int) -> tuple[int, int | None]:
        """Return the new cursor and the first event after it, or None if this step finds none. Ignores retries."""
        if not program.found_up_to:
            cursor = max(cursor, events.expired_up_to())
        if cursor >= program.found_up_to:
            program.numbers, program.found_up_to = events.after(cursor)
        del program.numbers[: bisect_right(program.numbers, cursor)]
        for number in program.numbers[:_SEARCHED_MAX]:
            if self._exists(events, program, number):
                return cursor, number
            cursor = number
        return cursor if len(program.numbers) > _SEARCHED_MAX else max(cursor, program.found_up_to), None

    def _events(self, program: _Program) -> Events:
        from raftchat.server.drivers.slack.delivery.events import Events
        from raftchat.server.drivers.slack.shapes import Shapes

        session = self._replica.state.bots.by_id[program.id].session
        assert session is not None, "a bot without tokens is not called"
        return Events(self._services, session, Shapes(self._services, session, program.endpoint.address))

    def _exists(self, events: Events, program: _Program, number: int) -> bool:
        try:
            return events.payload(number) is not None
        except LogError, OSError, Problem:
            raise  # It can be sent once the file is repaired.
        except Exception as error:
            self._services.faults.note("rendering a bot's event", error, bot=program.id, event=number)
            return False

    def request(self, program: _Program, number: int, time_ms: int) -> tuple[Headers, bytes]:
        if number == _CHECK:
            return wire.check_request(self._services, program.endpoint)
        body = orjson.dumps(self._events(program).payload(number))
        return wire.signed(self._services, program.endpoint, wire.JSON, body) + program.retries.headers(number), body

    async def exchange(
        self, program: _Program, number: int, post: Post, headers: Headers, body: bytes
    ) -> tuple[Answer, Verdict]:
        if number == _CHECK:
            answer = await wire.check_url(post, headers, body)
            program.is_back, program.is_away = program.is_away and not answer.error, _is_absent(answer)
            program.is_verified, program.was_down = program.is_verified or not answer.error, False
            verdict = self.verdict(answer)
        else:
            answer, verdict = await self._send_event(program, number, post, headers, body)
        program.is_failing = bool(answer.error)
        if verdict is Verdict.NEXT:
            program.up_to = max(program.up_to, number)
        return answer, verdict

    async def _send_event(
        self, program: _Program, number: int, post: Post, headers: Headers, body: bytes
    ) -> tuple[Answer, Verdict]:
        sent = post(headers, body)
        got = await (self._unless_others_wait(program, sent) if program.retries.has_timed_out(number) else sent)
        answer, verdict = await self._judge(program, number, post, body, got)
        program.is_back = False
        has_failed_check = got.status == HTTPStatus.UNAUTHORIZED and program.was_down
        if verdict is Verdict.NEXT or not _may_concern_one_event(got) or has_failed_check:
            return answer, verdict
        program.was_down = False
        if number not in program.retries:
            return await self._probe(program, number, post, got) or (answer, verdict)
        if not program.takes_events:  # The event keeps its retries until the program shows that it works.
            return answer, verdict
        self._set_aside(program, number, got)
        return got, Verdict.NEXT

    async def _unless_others_wait(self, program: _Program, retry: Awaitable[Answer]) -> Answer:
        """Return the answer to a retry, or a timeout if it hangs while a new event is due."""
        request = asyncio.ensure_future(retry)
        try:
            while not (await asyncio.wait([request], timeout=_GIVE_WAY_S))[0]:
                if self.may_send(program) and not program.holds_back:
                    program.up_to, new = self._next_new(self._events(program), program, program.up_to)
                    if new is not None:
                        return Answer(0, "The receiver did not answer a retry while new events waited.", timed_out=True)
            return request.result()
        finally:
            request.cancel()

    async def _probe(
        self, program: _Program, number: int, post: Post, refusal: Answer
    ) -> tuple[Answer, Verdict] | None:
        """Try later events after a 401 or 429, and set the refused ones aside if the program handles one.

        Returns that event's outcome, or None if all go on waiting. The first refusal only causes a pause, so a short
        rate limit keeps the order.
        """
        if program.probed[:1] != [number]:
            program.probed, program.probed_up_to = [number], number
            return None
        count_max = min(len(program.probed) + _PROBES_MAX[refusal.status], UNACKNOWLEDGED_MAX - len(program.retries))
        while len(program.probed) < count_max and (later := await self._next_probe(program)):
            headers, body = self.request(program, later, 0)
            answer = await post(headers, body)
            if not _may_concern_one_event(answer):
                answer, verdict = await self._judge(program, later, post, body, answer)
                if verdict is Verdict.REPEAT:
                    return answer, verdict
                for each in program.probed:
                    self._set_aside(program, each, refusal)
                program.up_to, program.probed = later, []
                return answer, verdict
            program.probed.append(later)
            program.probed_up_to, program.takes_events = later, False
        return None

    async def _next_probe(self, program: _Program) -> int | None:
        """Return the first event that was not tried yet, or None if a bounded search finds none."""
        ahead = replace(program, numbers=[], found_up_to=0)  # The queue's own search must stay where it is.
        for _ in range(_PROBE_STEPS_MAX):
            await asyncio.sleep(0)
            if not await self._services.keeps_up() or not self.may_send(program):
                break
            program.probed_up_to, later = self._next_new(self._events(program), ahead, program.probed_up_to)
            if later is not None or program.probed_up_to >= end_of(self._replica.applied_index):
                return later
        return None

    def verdict(self, answer: Answer) -> Verdict:
        return Verdict.REPEAT if answer.error else Verdict.NEXT

    async def _judge(
        self, program: _Program, number: int, post: Post, body: bytes, answer: Answer
    ) -> tuple[Answer, Verdict]:
        """Decide whether an event is taken, is given up, is set aside, or waits together with all later ones."""
        was_down, program.was_down = program.was_down, False
        if wire.lacks_installation(answer):
            return answer._replace(error=wire.NO_INSTALLATION), Verdict.REPEAT
        if not answer.error or wire.has_no_listener(answer):
            program.retries.settle(number)
            program.errors_in_a_row, program.takes_events = 0, True
            return answer._replace(error=""), Verdict.NEXT
        check = await self._check_after(program, post, answer)
        answer, program.is_away, program.was_down = wire.explained(answer, check), _is_absent(check), bool(check.error)
        # If it was down, it may have started between the event and the check.
        is_refused = not check.error and not was_down and answer.status not in _PROBES_MAX
        # An event that crashes the program must not do so after each of its restarts, ahead of all others.
        has_crashed = program.is_back and program.is_away and answer.was_sent
        if answer.headers.get("x-slack-no-retry") == "1":
            program.retries.settle(number)
            self._note_given_up(program, number, answer.error)
        elif is_refused or has_crashed or _is_late(answer):
            self._set_aside(program, number, answer)
            if answer.status // 100 == 4:
                advice = _UNSUBSCRIBE.format(subscription_for(orjson.loads(body)["event"]))
                answer = answer._replace(error=f"{answer.error} {advice}")
        else:
            return answer, Verdict.REPEAT
        return answer, Verdict.NEXT

    async def _check_after(self, program: _Program, post: Post, failed: Answer) -> Answer:
        """Return the answer to a URL check after a failed event. If no check is sent, infer its answer."""
        if not failed.was_sent or failed.status == HTTPStatus.TOO_MANY_REQUESTS or not self.may_send(program):
            return failed
        status, at_s = program.confirmed
        is_recent = status == failed.status and self._services.clock_s() < at_s + _CHECK_LASTS_S
        if is_recent and not _is_absent(failed):
            return Answer(HTTPStatus.OK, "")
        check = await wire.check_url(post, *self.request(program, _CHECK, 0))
        program.confirmed = 0 if check.error else failed.status, self._services.clock_s()
        return check

    def _set_aside(self, program: _Program, number: int, answer: Answer) -> None:
        # A proxy's answer counts as unhandled even if the check passed: the program may have started in between.
        is_unhandled = _is_absent(answer) or answer.status in _PROBES_MAX
        reason = TIMED_OUT if _is_late(answer) else "" if is_unhandled else "http_error"
        program.errors_in_a_row = 0 if 0 < answer.status < 500 else program.errors_in_a_row + 1
        pause_s = min(answer.retry_after_s, PAUSE_MAX_S)
        if given_up := program.retries.refused(number, self._services.clock_s(), pause_s, reason):
            why = answer.error if given_up == number else f"{UNACKNOWLEDGED_MAX:,} later events wait for a retry."
            self._note_given_up(program, given_up, why)

    def _note_given_up(self, program: _Program, number: int, why: str) -> None:
        if (bot := self._replica.state.bots.by_id.get(program.id)) is not None:
            log.warning("A bot's event is given up: %s", why, extra={"bot": bot.account.name})
            BotRefusals.of(self._services).note(bot.session, f"event {number // SLOTS}", "given_up", why)
            unreported = self._given_up[bot.id].total if bot.id in self._given_up else 0
            total = max(unreported, self._replica.state.bot_endpoints.total_given_up(bot.id)) + 1
            self._given_up[bot.id] = GivenUp(bot.id, total, self._services.time_ms(), why)

    def pause_max_s(self, attempts: int) -> float:
        """The longest pause between attempts.

        It is short at first, because somebody is probably starting the program and waits for its first answer.
        """
        return _QUICK_PAUSE_S if attempts <= _QUICK_ATTEMPTS else _SLOW_PAUSE_S

    def _position(self, bot: int) -> tuple[int, Progress | None]:
        """Return the position to store for a bot: `(up_to, None)`, or `(0, command)` while it has retries.

        A plain `up_to` would acknowledge the events that wait for a retry too. The sender's cursor is not used, because
        it may be from before the bot's settings changed.
        """
        if (program := self._programs.get(bot)) is None:
            return 0, None
        progress = program.retries.progress(bot, program.up_to)
        return 0 if progress else program.up_to, progress

    def before_report(self, reports: Sequence[Report]) -> Sequence[Command]:
        return [progress.command() for each in reports if (progress := self._position(each.receiver)[1])]

    def report(self, reports: Sequence[Report]) -> Command:
        sent = []
        for bot, started_at, _, _, tried in reports:
            was_taken, last = any(not each.error for each in tried), Tried(*tried[-1]) if tried else None
            sent.append(Sent(bot, started_at, self._position(bot)[0], was_taken, last))
        state = self._replica.state
        self._given_up = {
            bot: each
            for bot, each in self._given_up.items()
            if bot in state.bots.by_id and each.total > state.bot_endpoints.total_given_up(bot)
        }
        given_up = tuple(self._given_up[each.bot] for each in sent if each.bot in self._given_up)
        return EventsSent(sent, given_up).command()


def _may_concern_one_event(answer: Answer) -> bool:
    """Whether it is a 401 or 429 that other events might not get. `Retry-After` asks for a pause of all."""
    return answer.status in _PROBES_MAX and not answer.retry_after_s


def _is_late(answer: Answer) -> bool:
    """Whether the program may still be working on the request."""
    return (answer.timed_out and answer.was_sent) or answer.status == HTTPStatus.GATEWAY_TIMEOUT


def _is_absent(answer: Answer) -> bool:
    """Whether nothing shows that the request reached the program."""
    return answer.status in _NO_PROGRAM or _is_late(answer)
