"""Slash commands for a bot on this chat's own API.

A command must run once, although its bot may have sockets on several workers. So the person's worker asks all of them,
each socket that answers a ping volunteers, and only the first volunteer gets the command.
"""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial
from typing import Annotated

from msgspec import UNSET, UnsetType, convert

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.bot_calls import BotCalls, Call
from raftchat.server.core.services.bot_sockets import BotSockets
from raftchat.server.core.services.services import Services

_HOLDERS = -(1 << 50)
"""A bot's sockets are asked at this number less its ID, far below the holders of clicks."""


class UsedCommand(Shape):
    room_name: str
    user: str
    name: Annotated[str, Rule("With its slash: `/deploy`.")]
    text: Annotated[str, Rule("What was typed after the name.")]
    thread: Annotated[int | UnsetType, Rule("The first message of the thread in which it was typed.")] = UNSET


class CommandFrame(Frame):
    meaning = "for a bot: somebody has just used one of its slash commands. Only one of its sockets gets it."
    command: UsedCommand


class CommandsFeed(AccountFeed):
    flag, frames = "commands", (CommandFrame,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        BotSockets.of(services).counters["commands"] = lambda bot: len(self._by_account.get(bot, ()))

    async def find_socket(self, bot: int, room: bytes) -> int | None:
        """Return the holder at which a socket of the bot waits for one `UsedCommand`. None if no socket volunteers."""
        question = {"room": room.decode(), "index": self._services.replica.applied_index}
        with suppress(TimeoutError):
            async with asyncio.timeout(bot_calls.READING_S + bot_calls.REPEAT_S):
                if volunteer := await BotCalls.of(self._services).ask(_HOLDERS - bot, question):
                    return int(volunteer["asker"])
        return None

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        if (account := session.account).is_bot:
            BotCalls.of(self._services).holders[_HOLDERS - account.id] = partial(self._ask_sockets, account.id)

    def closed(self, subscription: Subscription) -> None:
        account = self._account_of.get(subscription, 0)
        super().closed(subscription)
        if account not in self._by_account:
            BotCalls.of(self._services).holders.pop(_HOLDERS - account, None)

    def _ask_sockets(self, bot: int, question: Call) -> None:
        for each in self._by_account[bot]:
            if each.watches(question["room"].encode()):
                each.start(self._volunteer(each, bot, question))

    async def _volunteer(self, subscription: Subscription, bot: int, question: Call) -> None:
        services = self._services

        def may_serve() -> bool:
            session = self._by_account.get(bot, {}).get(subscription)
            return session is not None and services.visibility.sees(session, question["room"].encode())

        try:
            await services.wait_applied(question["index"])  # The socket's token may have ended before that entry.
        except Problem:
            return
        if await subscription.socket.is_reading(bot_calls.READING_S) and may_serve():
            command = await BotCalls.of(services).ask(question["asker"], {})
            if command and may_serve():
                subscription.send(CommandFrame(convert(command, UsedCommand)))
