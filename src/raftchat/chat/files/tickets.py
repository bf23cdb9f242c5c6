"""Names for uploads that were chosen before their bytes were known (kind 53).

Slack's clients get a file's ID first, send the bytes next, and then post the ID, perhaps at three different nodes. A
ticket leads from that ID to an upload (`uploads.py`). It grants nothing, and lasts no longer than the upload.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.files.uploads import GUESTS
from raftchat.chat.journal import Journal
from raftchat.chat.messages.orphans import Forgetting
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Digest, Filled, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_TICKET = 53
TICKETS_MAX = 5_000
"""In the cluster. A further one ends the oldest: a ticket is usually posted within a second."""


class NoteTicket(Requested):
    kind = KIND_TICKET
    ticket: Filled
    hash: Digest
    name: Filled
    alt: str = ""


class Ticket(NamedTuple):
    digest: str
    name: str
    """An account's uploads of the same bytes share one record, which has only the last name."""
    alt: str
    time_ms: int


def _looks_like_ticket(key_size: int, body: bytes) -> bool:
    return not key_size and b'"Ticket":"' in body


class Tickets(Part):
    member = "Tickets"
    # `Forgetting` follows when the message that showed the file is gone.
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self._tickets: dict[tuple[int, str], Ticket] = {}
        """By account ID and ticket, the oldest first."""

    def __len__(self) -> int:
        return len(self._tickets)

    def find(self, account: int, ticket: str) -> Ticket | None:
        return self._tickets.get((account, ticket))

    @command(KIND_TICKET, may_change_rights=False, dispensable_if=_looks_like_ticket)
    def _note(self, state: ChatState, entry: Entry) -> str | None:
        given = NoteTicket.parse(entry)
        if given.session is None or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        self._tickets[given.session[0], given.ticket] = Ticket(given.hash, given.name, given.alt, entry.time_ms)
        if len(self._tickets) > TICKETS_MAX:
            del self._tickets[next(iter(self._tickets))]
        return None

    @on(Forgetting)
    def _follow_uploads(self, state: ChatState, forgetting: Forgetting) -> None:
        def has_upload(account: int, digest: str) -> bool:
            find = state.files.uploads.find
            return any(find(digest, owner, forgetting.time_ms, posted_too=True) for owner in (account, GUESTS))

        self._tickets = {key: each for key, each in self._tickets.items() if has_upload(key[0], each.digest)}

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._tickets = {key: each for key, each in self._tickets.items() if key[0] != deleted.account}

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self._tickets.clear()

    def to_json(self) -> Iterable[Any]:
        return ((*key, *each) for key, each in self._tickets.items())

    def load(self, value: Any, state: ChatState) -> None:
        self._tickets = {(account, ticket): Ticket(*rest) for account, ticket, *rest in value}
