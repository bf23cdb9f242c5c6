"""On the leader, works off the orders to move messages (`chat/moves/moves.py`), in batches of copies.

It keeps no place of its own. The state knows each order's next message and voids any other copy, so a new leader just
goes on, and a message that was edited meanwhile is copied again.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from functools import partial
from itertools import islice
from typing import Any

import orjson

from raftchat.chat import principals
from raftchat.chat.commands import KIND_POST
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import encode_post, fitting_record, members_of
from raftchat.chat.moves.gaps import GAP
from raftchat.chat.moves.moves import MoveChanged, Order, is_paused
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.commits import outcome_of
from raftchat.server.core.http.problems import Problem, failed_change
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

_LOOK_S = 0.5
_RETRY_S = 2.0
_BATCH, _BATCH_PLACES = 25, 2_000
"""The most copies that are proposed at once, and the most followers' read marks that they may move together."""
_PAUSE_PER_COPY_S = 0.002
"""Each copy is several frames for every reader of two rooms, and sockets that fall behind are cut off."""
_OF_FIRST_POST = ("ReplyTo", "Thread", "ThreadOnly", "KeepUnread", "PreviewRequested", "Scheduled")
"""The members that a copy does not keep."""
_DISPENSABLE = (("LinkPreview",), ("Layout", "Fallback", "Source"), ("Mentions",))
"""What a copy loses, in this order, if its few more bytes do not fit into a record."""


class Moving:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._has_news = asyncio.Event()
        self._postponed = Postponed(services.faults, services.clock_s, "moving messages")
        services.replica.subscribe(lambda _: self._has_news.set(), only=(MoveChanged,))

    async def run(self) -> None:
        """Move messages whenever this node leads. One worker of each node runs this."""
        while True:
            with suppress(TimeoutError):
                await asyncio.wait_for(self._has_news.wait(), _LOOK_S)
            self._has_news.clear()
            await asyncio.sleep(await self.step() * _PAUSE_PER_COPY_S)

    async def step(self) -> int:
        """Propose one batch of each order, and return how many messages were moved."""
        services, moved, has_failed = self._services, 0, False
        for id in list(services.replica.state.moves.orders):
            if leads(services) and id not in self._postponed and (order := services.replica.state.moves.orders.get(id)):
                try:
                    with self._postponed.on_error(id):
                        moved += await self._move_batch(order)
                except Problem as problem:
                    log.warning("A move of messages waits: %s", problem.code, extra={"id": id})
                    has_failed = True
        if has_failed and not moved:
            await asyncio.sleep(_RETRY_S)
        return moved

    async def _move_batch(self, order: Order) -> int:
        services = self._services
        if is_paused(services.replica.state, order):
            return 0
        with reading():
            copies = self._copies(order)
        propose = partial(services.link.propose_after, services.pack(*GAP))
        outcomes = await asyncio.gather(*(outcome_of(propose, copy) for copy in copies))
        for outcome in outcomes:
            if isinstance(outcome, Failure) and not outcome.is_refusal:
                raise failed_change(outcome)
        return sum(not isinstance(outcome, Failure) for outcome in outcomes)

    def _copies(self, order: Order) -> list[bytes]:
        """Return the records of the order's next copies. They end before one that must name an earlier one's ID."""
        services, state = self._services, self._services.replica.state
        followers = len(state.threads.followers(order.key, order.id)) + len(
            state.threads.followers(order.target, order.thread)
        )
        size = max(1, min(_BATCH, _BATCH_PLACES // (followers + 1))) if order.thread else 1
        records: dict[int, bytes] = {}
        for id in list(islice(state.moves.left_of(state, order), size)):
            served = services.replica.message(order.key, id)
            fields = orjson.loads(served) if served else None
            if fields is None or fields.get("ReplyTo") in records or state.moves.must_wait(state, id, fields):
                break
            principal = principals.encode(principals.Kind.MOVE, state.changes.version_of(id))
            records[id] = services.pack(KIND_POST, order.target, self._value(order, fields), principal)
        return list(records.values())

    def _value(self, order: Order, served: dict[str, Any]) -> bytes:
        """Encode the copy of a message."""
        accounts, id = self._services.replica.state.accounts, served["ID"]
        members = {name: member for name, member in members_of(served).items() if name not in _OF_FIRST_POST}
        members["Moved"] = {"ID": id, "PostedAt": served.get("Moved", served)["PostedAt"]}
        if order.thread:
            members |= self._place_in_thread(order, served)
        # The copy is newer than every account, so its ID no longer shows that a name meant somebody else.
        if accounts.author_of(id, served) is None and members.keys().isdisjoint(("Guest", "Hook")):
            members["NoAccount"] = True
        mentioned = ((name, accounts.named(name)) for name in served.get("Mentions", ()))
        members["Mentions"] = [name for name, account in mentioned if account is None or account.id < id]
        for names in _DISPENSABLE:
            with suppress(Refused):
                return fitting_record(encode_post(served["User"], served["Message"], members), self._services.config)
            members |= dict.fromkeys(names)
        return encode_post(served["User"], served["Message"], members)

    def _place_in_thread(self, order: Order, served: dict[str, Any]) -> dict[str, Any]:
        """Return the members that make a copy a reply. A message that joins another thread leaves its room's view."""
        state = self._services.replica.state
        if served["ID"] == order.id:
            return {"ReplyTo": order.reply_to, "Thread": order.thread, "ThreadOnly": True}
        parent = state.moves.redirect(order.key, served.get("ReplyTo", 0))
        is_there = parent is not None and state.conversation.root_of(order.target, parent.copy) == order.thread
        reply_to = parent.copy if parent and is_there else order.thread
        # A move must not put replies into an announcement room's main view, where their authors may not post.
        is_quiet = "ThreadOnly" in served or order.target in state.room_settings.restricted
        return {"ReplyTo": reply_to, "Thread": order.thread, "ThreadOnly": is_quiet}
