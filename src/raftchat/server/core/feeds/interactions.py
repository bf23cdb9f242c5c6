"""What bots offer to an account, the forms that they show to it, and for a bot the clicks on its messages."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from functools import partial
from typing import Annotated, Any, Literal

from msgspec import Meta, convert, to_builtins

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bots import BotChanged
from raftchat.chat.bots.options import Options
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.bot_calls import READING_S, BotCalls, Call
from raftchat.server.core.services.bot_sockets import BotSockets
from raftchat.server.core.services.interaction import Interaction, Reaction
from raftchat.server.core.services.services import Services

ShownLayout = Annotated[list[Any], Rule(schema=api.ref("Layout"))]
Sealed = Annotated[str, Rule("For `POST /me/offers`.")]
Choices = Annotated[dict[str, dict[str, list[str]]], Rule("The values of the controls, by block and name.")]


class BotShortcut(Shape):
    label: Annotated[str, Meta(min_length=1, max_length=100)]
    name: Annotated[str, Meta(min_length=1, max_length=255)]
    on_message: bool = False


class BotOffers(Shape):
    user: str
    invited_only: bool
    home: bool
    assistant: bool
    shortcuts: Sequence[BotShortcut]


class BotsFrame(Frame):
    meaning = "the enabled bots that have options, at the start if there are any, and after each change."
    bots: list[BotOffers]


class View(Shape):
    id: str
    user: Annotated[str, Rule("The bot.")]
    operation: Annotated[
        Literal["open", "push", "update", "home"],
        Rule("`open` begins a stack of forms, and `push` adds to it. Ignore an `update` of a form that is not open."),
    ]
    trigger: Annotated[str, Rule("For `open` and `push`: of the request that led to it. Ignore other clients'.")]
    title: str
    submit: Annotated[str, Rule("The label of its button. Empty: it has none.")]
    close: str
    closes_all: bool
    tells_of_closing: bool
    layout: ShownLayout
    offer: Sealed


class ViewFrame(Frame):
    meaning = "a bot's form, or its home, for this account. It is not stored."
    view: View


class WithdrawnFrame(Frame):
    meaning = "a bot takes back the ephemeral message with this `ID`."
    withdrawn: str


class Click(Shape):
    room_name: str
    id: int
    user: str
    block: str
    control: str
    values: list[str]
    state: Choices


class ClickFrame(Frame):
    meaning = "for a bot: somebody has just used a control of its message. A socket of Slack's Socket Mode goes first."
    click: Click


def holder_of_clicks(bot: int) -> int:
    """For `BotCalls`: where the bot's sockets of this feed take them."""
    return -bot


def shortcuts_of(options: Options) -> list[BotShortcut]:
    return [BotShortcut(each.label, each.name, each.on_message) for each in options.shortcuts]


class InteractionsFeed(AccountFeed):
    flag, frames = "interactions", (BotsFrame, ViewFrame, WithdrawnFrame, ClickFrame)
    events = (BotChanged,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._calls = BotCalls.of(services)
        self._tasks: set[asyncio.Task[None]] = set()
        BotSockets.of(services).counters["interactions"] = lambda bot: len(self._by_account.get(bot, ()))
        services.signals.on("view", self._on_view, int, dict)
        services.signals.on("withdrawn", self._on_withdrawn, int, str)

    def show(self, account: int, view: View) -> None:
        # In order, or an update could overtake its form.
        self._services.signals.send("view", account, to_builtins(view), ordered=True)

    def withdraw(self, account: int, id: str) -> None:
        self._services.signals.send("withdrawn", account, id, ordered=True)

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        if session.account.is_bot:
            self._calls.holders[holder_of_clicks(session.account.id)] = partial(self._take, session.account.id)
        if (frame := self._bots(session)).bots:
            subscription.send(frame)

    def closed(self, subscription: Subscription) -> None:
        account = self._account_of.get(subscription, 0)
        super().closed(subscription)
        if account not in self._by_account:
            self._calls.holders.pop(holder_of_clicks(account), None)

    def applied(self, applied: Slice) -> None:
        if applied.events(BotChanged):
            for sockets in list(self._by_account.values()):
                for each, session in list(sockets.items()):
                    with self.serving([each]):
                        each.send(self._bots(session))

    def _bots(self, session: Session) -> BotsFrame:
        services, plain = self._services, Options()
        bots = [
            BotOffers(bot.account.name, options.invited_only, options.home, options.assistant, shortcuts_of(options))
            for bot in (services.replica.state.bots.by_id.values() if session.rooms is None else ())
            if (options := bot.options) != plain
            and bot.session
            and services.visibility.sees_person(session, bot.account)
        ]
        return BotsFrame(bots)

    def _on_view(self, account: int, view: object) -> None:
        with self.serving_account(account):
            self.send(account, ViewFrame(convert(view, View)), room=None)

    def _on_withdrawn(self, account: int, id: str) -> None:
        with self.serving_account(account):
            self.send(account, WithdrawnFrame(id), room=None)

    def _take(self, bot: int, call: Call) -> None:
        self._tasks.add(task := asyncio.create_task(self._hand_over(bot, convert(call, Interaction))))
        task.add_done_callback(self._tasks.discard)
        self._services.faults.watch(task, self.doing)  # The person is told that the bot did not answer.

    async def _hand_over(self, bot: int, given: Interaction) -> None:
        sockets = [each for each in self._by_account.get(bot, ()) if each.watches(given.room.encode())]
        are_reading = await asyncio.gather(*(each.socket.is_reading(READING_S) for each in sockets))
        reading = [each for each, is_reading in zip(sockets, are_reading, strict=True) if is_reading]
        person = self._services.replica.state.accounts.by_id.get(given.person)
        if person is None or not await self._calls.call(given.asker, {}):
            return
        for each in reading:
            each.send(
                ClickFrame(
                    Click(given.room, given.message, person.name, given.block, given.name, given.values, given.state)
                )
            )
        await self._calls.call(
            given.asker, to_builtins(Reaction("taken" if reading else "frozen" if sockets else "offline"))
        )
