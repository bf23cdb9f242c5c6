"""One socket of a bot. The newest is the *holder*, and gets all events. The others wait, and take over when it is gone.

Slack spreads the events over a bot's sockets. That would lose their order.
"""

from __future__ import annotations

import asyncio
import logging
import re
from collections import deque
from collections.abc import Callable
from contextlib import suppress

import orjson
from msgspec.structs import replace

from raftchat._log import LogError
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_places import Place, Progress, TakeOver, end_of
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.bot_calls import BotCalls, Call
from raftchat.server.core.services.fanout.hub import text_frame
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack.delivery.events import Events
from raftchat.server.drivers.slack.shapes import Json, Shapes
from raftchat.server.drivers.slack.socket_mode.window import Window
from raftchat.server.drivers.websocket.protocol import INTERNAL_ERROR, TRY_AGAIN_LATER, SocketProtocol

log = logging.getLogger(__name__)

TICK_S = 1.0
"""Between two reports of progress, and between two questions whether the holder is still there."""
HANDOVER_S = 0.3
"""A new holder waits this long for the last report of the one before, so that less is repeated."""
LEADER_CHECK_S = 5.0
_STEP = 50
"""Events that are rendered in one iteration of the event loop."""
_ENVELOPE = re.compile(r"([0-9]{1,20})-([0-9]{1,25})-[0-9]{1,5}")
"""The holder that sent it, the event's number, and the attempt."""


class Connection:
    def __init__(
        self,
        services: Services,
        socket: SocketProtocol,
        session: Session,
        shapes: Shapes,
        holder: int,
        take_request: Callable[[Call], None],
    ) -> None:
        """`holder`: the index of its `Connect`."""
        self.bot = session.account.id
        self.woken = asyncio.Event()
        self._services = services
        self._socket = socket
        self._events = Events(services, session, shapes)
        self._holder = holder
        self._take_request = take_request
        self._window: Window | None = None
        self._next: deque[int] = deque()
        self._found_up_to = 0
        self._ping: tuple[bytes, int] | None = None
        """The payload of the unanswered one, and how much was sent before it."""
        socket.on_pong = self._on_pong

    @property
    def _place(self) -> Place:
        """Raises KeyError once the bot is deleted. Its socket is closed before that can be seen."""
        return self._services.replica.state.bot_places.by_bot[self.bot]

    async def run(self, *, has_predecessor: bool) -> None:
        """Until it is cancelled, or has closed the socket."""
        try:
            async with asyncio.TaskGroup() as tasks:
                tasks.create_task(self._take_turns(HANDOVER_S if has_predecessor else 0))
                tasks.create_task(self._report_often())
                tasks.create_task(self._check_leader())
        except* Exception as errors:
            if not self._socket.is_closing:
                error = errors.exceptions[0]
                self._services.faults.note_if_unexpected("serving a bot's socket", error)
                log.error("A bot's events cannot be read: %s", error, extra={"error": type(error).__name__})
                self._socket.end(INTERNAL_ERROR, "this node cannot read its log")

    def acknowledge(self, envelope: str) -> None:
        if self._window is not None and (found := _ENVELOPE.fullmatch(envelope)):
            was_sent_here = int(found[1]) == self._holder
            self._window.acknowledged(int(found[2]), self._services.clock_s(), was_sent_here=was_sent_here)
            self.woken.set()

    async def report(self, *, closed: bool = False) -> None:
        if (place := self._services.replica.state.bot_places.by_bot.get(self.bot)) is None:
            return
        progress = None if self._window is None else self._window.progress(self.bot, place)
        if closed and place.holder == self._holder:
            progress = replace(progress or Progress(self.bot, 0), closed=self._holder)
        if progress is not None:
            with suppress(Problem):
                await commit_change(self._services, progress.command())

    async def _report_often(self) -> None:
        while True:
            await asyncio.sleep(TICK_S)
            await self.report()

    async def _check_leader(self) -> None:
        """A node that is cut off still answers pings, so the bot would never leave it."""
        while True:
            await asyncio.sleep(LEADER_CHECK_S)
            if not await self._services.keeps_up():
                self._socket.end(TRY_AGAIN_LATER, "this node has no leader")

    async def _take_turns(self, handover_s: float) -> None:
        holders = BotCalls.of(self._services).holders
        while True:
            holders[self._holder] = self._take_request
            try:
                await asyncio.sleep(handover_s)
                await self._hold()
            finally:
                del holders[self._holder]
            await self.report()
            await self._stand_by()

    async def _stand_by(self) -> None:
        """Until this socket is the holder again."""
        while self._place.holder != self._holder:
            await asyncio.sleep(TICK_S)
            if not (holder := self._place.holder) or not await BotCalls.of(self._services).call(holder, {}):
                with suppress(Problem):
                    self._holder = (await commit_change(self._services, TakeOver(self.bot, holder).command())).id

    async def _hold(self) -> None:
        """Until another socket is the holder."""
        services = self._services
        self._window = window = Window(self._place, services.clock_s())
        self._next, self._ping = deque(), None
        self._found_up_to = max(self._place.up_to, self._events.expired_up_to())
        retry_s = 0.0
        while self._place.holder == self._holder:
            self.woken.clear()
            now_s = services.clock_s()
            if services.is_ready and now_s >= retry_s:
                retry_s = now_s + TICK_S
                for number in window.overdue(now_s):
                    if window.is_flowing:
                        self._send(window, number)
            has_more = services.is_ready and self._send_some(window)
            if self._ping is None and window.received_bytes < window.sent_bytes:
                self._ping = b"%d-%d" % (self._holder, window.sent_bytes), window.sent_bytes
                self._socket.ping(self._ping[0])
            if has_more:
                await asyncio.sleep(0)
            else:
                timer = asyncio.get_running_loop().call_later(TICK_S, self.woken.set)
                await self.woken.wait()
                timer.cancel()

    def _send_some(self, window: Window) -> bool:
        """Whether there may be more to send at once."""
        applied = end_of(self._services.replica.applied_index)
        if not window.owed and not self._next and self._found_up_to < applied:
            numbers, self._found_up_to = self._events.after(self._found_up_to)
            self._next.extend(numbers)
        for _ in range(_STEP):
            if not (numbers_left := window.owed or self._next):
                return self._found_up_to < applied
            if not window.make_room(self._services.clock_s()):
                return False
            self._send(window, numbers_left.popleft())
        return True

    def _send(self, window: Window, number: int) -> None:
        payload = None
        if self._place.is_due(number):
            try:
                payload = self._events.payload(number)
            except LogError, OSError, Problem:
                raise  # Another node may be able to read it.
            except Exception as error:
                # It is left out, or each new socket would stop at it, and the bot would get no later event.
                self._services.faults.note("rendering a bot's event", error, bot=self.bot, event=number)
        if payload is None:
            window.withdraw(number)
            return
        attempt = window.attempt(number)
        envelope: Json = {
            "envelope_id": f"{self._holder}-{number}-{attempt}",
            "type": "events_api",
            "payload": payload,
            "accepts_response_payload": False,
            "retry_attempt": attempt,
            "retry_reason": "timeout" if attempt else "",
        }
        frame = text_frame(orjson.dumps(envelope))
        window.sent(number, len(frame), self._services.clock_s())
        self._socket.write(frame)

    def _on_pong(self, payload: bytes) -> None:
        if self._window is not None and self._ping is not None and payload == self._ping[0]:
            self._window.received(self._ping[1])
            self._ping = None
            self.woken.set()
