"""Who is asked by a poll or by a message with `Confirm`, and who of them has not answered.

The people who are in the room now are asked, so those who join later are too, and those who leave no longer. Bots,
disabled accounts and the message's author are not.
"""

from __future__ import annotations

from collections.abc import Container, Iterable

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.conversation.confirmations import answer_emoji
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.server.core.actions.read_access import Message
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices


class Question:
    """A message that asks for an answer. The methods read the state as it is when they are called."""

    def __init__(self, services: Services, room: bytes, message: Message, seen: Container[int] | None) -> None:
        """`seen`: the accounts that the one who wants to know may see. None: all."""
        self._services, self._state, self._seen = services, services.replica.state, seen
        self.room, self.message = room, message

    async def asked(self) -> list[Account]:
        """Return who is asked, in order of ID. Other requests are served meanwhile."""
        state, slices, found = self._state, TimeSlices(self._services.clock_s), []
        private = state.access.rooms.get(self.room)
        for id in sorted(state.accounts.by_id if private is None else private.members):
            await slices.pause_if_due()
            if (account := state.accounts.by_id.get(id)) is not None and self.is_asked(account):
                found.append(account)
        return found

    def is_asked(self, account: Account) -> bool:
        is_author = self.message.is_by(account)
        if is_author or account.is_bot or account.disabled or account.id not in self._state.accounts.by_id:
            return False
        return (self._seen is None or account.id in self._seen) and is_in_room(self._state, account.id, self.room)

    def missing_among(self, asked: Iterable[Account]) -> list[Account]:
        """Return those of these accounts that have not answered."""
        answered = self._state.conversation.reactors(self.room, self.message.id, answer_emoji(self.message.members))
        return [account for account in asked if account.id not in answered]
