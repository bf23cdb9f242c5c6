"""An account's records of rooms, and its role and name.

A record counts unread messages, which takes time. So each socket has a task that sends the records that are due.
"""

from __future__ import annotations

import asyncio
from typing import Annotated, Any

from websockets.frames import CloseCode

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention.read_before import AllRead
from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.accounts import Me, me_of
from raftchat.server.core.views.rooms import my_room_json


class MyRoomFrame(Frame):
    meaning = (
        "a record of `GET /me/rooms`, because the account changed it (also after `since`), somebody created the"
        " room, or its `External` changed. New messages do not cause it. `Index` is the applied index."
    )
    my_room: Annotated[Any, Rule(schema=api.ref("MyRoom"))]
    index: int


class AccountFrame(Frame):
    meaning = "the answer of `GET /me`, because the role or the name changed while the socket was open."
    account: Me


class _Due:
    """What one socket has not been told yet."""

    task: asyncio.Task[None]

    def __init__(self) -> None:
        self.rooms: set[bytes] = set()
        self.woken = asyncio.Event()


class MeFeed(AccountFeed):
    flag, frames = "me", (MyRoomFrame, AccountFrame)
    note = "It needs a login."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._due: dict[Subscription, _Due] = {}
        self._revision = 0
        self._with_externals: frozenset[bytes] = frozenset()

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        due = self._due[subscription] = _Due()
        due.task = subscription.start(
            self._follow(subscription, session, (session.account.role, session.account.name), due)
        )

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        if (due := self._due.pop(subscription, None)) is not None:
            due.task.cancel()

    def send_record(self, subscription: Subscription, key: bytes) -> None:
        """Send the room's record as after a change, if the socket has this feed."""
        if (due := self._due.get(subscription)) is not None:
            due.rooms.add(key)
            due.woken.set()

    def applied(self, applied: Slice) -> None:
        state = self._services.replica.state
        for key, account in applied.events(RecordChanged):
            for each in self._due if account is None else self._by_account.get(account, ()):
                self.send_record(each, key)
        if state.externals or self._with_externals:
            self._follow_externals()
        for account, _ in applied.events(AllRead):
            for each in self._by_account.get(account, ()):
                with self.serving([each]):
                    state.my_rooms.read_ahead(account)
                    for key in (key for key in state.rooms if state.may_read(account, key)):
                        if state.rooms[key].last_id > state.my_rooms.record(account, key).read_id:
                            self.send_record(each, key)
        # A role or a name may have changed.
        if state.accounts.revision != self._revision:
            self._revision = state.accounts.revision
            for due in self._due.values():
                due.woken.set()

    def _follow_externals(self) -> None:
        before, self._with_externals = self._with_externals, self._services.visibility.with_externals()
        for key in () if before is self._with_externals else before ^ self._with_externals:
            for each in self._due:
                self.send_record(each, key)

    async def _follow(self, subscription: Subscription, session: Session, told: tuple[Role, str], due: _Due) -> None:
        account = session.account
        due.rooms.update(self._services.replica.state.my_rooms.changed_after(account.id, subscription.since))
        due.rooms.update(self._services.replica.state.done_marks.changed_after(account.id, subscription.since))
        try:
            await subscription.history_sent()
            while True:
                due.woken.clear()
                if (account.role, account.name) != told:
                    told = account.role, account.name
                    subscription.send(AccountFrame(me_of(self._services.replica.state, session)))
                await self._send_records(subscription, session, due.rooms)
                await due.woken.wait()
        except Problem as problem:
            self._services.faults.note_if_unexpected(self.doing, problem)
            subscription.socket.end(CloseCode.INTERNAL_ERROR, "this node cannot read its log")

    async def _send_records(self, subscription: Subscription, session: Session, keys: set[bytes]) -> None:
        services = self._services
        slices = TimeSlices(services.clock_s)
        while keys:
            await subscription.socket.drained()
            key = keys.pop()
            if subscription.watches(key) and (record := await my_room_json(services, session, key, slices)):
                subscription.send(MyRoomFrame(record, services.replica.applied_index))
            await slices.pause_if_due()
