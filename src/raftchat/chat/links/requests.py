"""The messages that wait for the preview of a link (kind 100).

A post asks with its member `PreviewRequested`, so the request is as durable as the message. The leader fetches the link
(`server/jobs/link_previews.py`), and adds the card by an *amendment*: an edit with `Amends`, which nobody is told of as
an edit. The link itself is not kept here, so it leaves the disks with its message.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any, NamedTuple

import orjson
from msgspec import convert

from raftchat.chat import principals
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    EntriesLost,
    MessageDeleted,
    MessageEdited,
    MessageExported,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.values import Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_END_PREVIEW_REQUEST = 100
REQUESTS_MAX = 1_000
"""The most messages that wait for their link's preview. Further ones get none."""
OWN_REQUESTS_MAX = 50
"""The most messages of one account that wait for their link's preview."""


class EndPreviewRequest(Value):
    """The message gets no preview: its link has none, or its author has declined it."""

    kind = KIND_END_PREVIEW_REQUEST
    id: Positive


class PreviewRequest(NamedTuple):
    """A waiting message. It is also the event for a new request."""

    key: bytes
    account: int
    may_read_intranet: bool
    """It is decided by the session that posted, which may have ended when the link is fetched."""


def may_read_intranet(session: Session) -> bool:
    """Whether the session may get previews of the intranet's allowed sites."""
    return not session.account.is_external and not session.account.is_bot and session.rooms is None


class PreviewRequests(Part):
    member = "PreviewRequests"
    # No link preview is fetched for the copy of a moved message.
    unaffected_by = (MessageMoved, ReadersChanged, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.waiting: dict[int, PreviewRequest] = {}
        """By the ID of the message, in the order of the requests."""

    def __bool__(self) -> bool:
        return bool(self.waiting)

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((id, request.key) for id, request in self.waiting.items())

    def has_space_for(self, account: int) -> bool:
        own = sum(request.account == account for request in self.waiting.values())
        return len(self.waiting) < REQUESTS_MAX and own < OWN_REQUESTS_MAX

    def _add(self, state: ChatState, id: int, entry: Entry) -> None:
        session = principals.session_of(state, entry)
        if session is not None and state.link_previews.is_on and self.has_space_for(session.account.id):
            self.waiting[id] = PreviewRequest(entry.key, session.account.id, may_read_intranet(session))
            self._journal.note(self.waiting[id])

    @on(RichPost)
    def _begin(self, state: ChatState, post: RichPost) -> None:
        if "PreviewRequested" in post.members:
            self._add(state, post.entry.index, post.entry)

    @on(MessageEdited)
    def _follow_edit(self, state: ChatState, edited: MessageEdited) -> None:
        """End the request, unless the edit repeats it.

        An edit that was prepared before the card came, and is committed after it, drops the card. So it asks anew.
        """
        if "PreviewRequested" not in orjson.loads(edited.entry.value):
            self.waiting.pop(edited.id, None)
        elif edited.id not in self.waiting:
            self._add(state, edited.id, edited.entry)

    @command(KIND_END_PREVIEW_REQUEST, may_change_rights=False)
    def _end(self, state: ChatState, entry: Entry) -> None:
        self.waiting.pop(EndPreviewRequest.parse(entry).id, None)

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self.waiting.pop(deleted.id, None)

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        self.waiting = {id: request for id, request in self.waiting.items() if not removed.includes(request.key, id)}

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.waiting = {id: request for id, request in self.waiting.items() if request.account != deleted.account}

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        self.waiting.clear()

    @on(EntriesLost)
    def _forget_doubtful(self, state: ChatState, lost: EntriesLost) -> None:
        """The lost entries may have withdrawn a request, or turned previews off."""
        self.waiting.clear()

    @on(MessageExported)
    def _export_without_request(self, state: ChatState, exported: MessageExported) -> None:
        exported.line.pop("PreviewRequested", None)

    def to_json(self) -> Iterable[Any]:
        return ((id, each.key.decode(), each.account, each.may_read_intranet) for id, each in self.waiting.items())

    def load(self, value: Any, state: ChatState) -> None:
        for id, room, account, intranet in convert(value, list[tuple[Positive, str, Positive, bool]]):
            self.waiting[id] = PreviewRequest(room.encode(), account, intranet)
