"""Asks the cluster's other workers whether a committed post was accepted, for a node that has not applied it yet."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from uuid import uuid4

from raftchat.chat.state import ChatState
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_ASK, _CONFIRM = "confirm post", "post confirmed"
_WAIT_S = 1.0


def is_accepted(state: ChatState, room: bytes, id: int) -> bool:
    """Whether an applied post was neither refused by the log nor removed with its room."""
    return not state.removed_rooms.had(room, id) and not state.changes.is_void(id)


class Confirmations(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._waiting: dict[str, asyncio.Event] = {}
        services.signals.on(_ASK, self._asked, str, str, int)
        services.signals.on(_CONFIRM, self._confirmed, str)

    async def confirms(self, room: bytes, id: int) -> bool:
        """Return whether a worker that has applied the post says within a second that it was accepted."""
        confirmed = self._waiting[question := uuid4().hex] = asyncio.Event()
        try:
            self._services.signals.send(_ASK, question, room.decode(), id)
            with suppress(TimeoutError):
                await asyncio.wait_for(confirmed.wait(), _WAIT_S)
        finally:
            del self._waiting[question]
        return confirmed.is_set()

    def _asked(self, question: str, room: str, id: int) -> None:
        replica = self._services.replica
        if id <= replica.applied_index and not replica.failed and is_accepted(replica.state, room.encode(), id):
            self._services.signals.send(_CONFIRM, question)

    def _confirmed(self, question: str) -> None:
        if question in self._waiting:
            self._waiting[question].set()
