"""Whether nodes fetch previews of links (kind 75). Also keeps a preview's picture as long as its message shows it."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson

from raftchat.chat.addresses import edited
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessageEdited,
    MessageExported,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
    TurnedOn,
)
from raftchat.chat.journal import Journal
from raftchat.chat.links.preview import pictures_of
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.values import Digest, Omittable, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_LINK_PREVIEWS = 75


class SetLinkPreviews(Requested):
    """Changes the team's settings. A field that is left out keeps its value."""

    kind = KIND_LINK_PREVIEWS
    by: int
    key: Digest
    """A new random key for sealing previews, so that nothing that was fetched under the old settings can be posted."""
    on: Omittable[bool] = None
    allowed: Omittable[list[str]] = None
    allow: tuple[str, ...] = ()
    deny: tuple[str, ...] = ()
    """Entries to remove from the allow list. Like `allow`, which adds some, it needs `EDITS_LEVEL`."""


class LinkPreviewsChanged(NamedTuple):
    """An event: an administrator has changed the settings."""


class LinkPreviews(Part):
    """The team's settings for previews of links."""

    member = "LinkPreviews"
    # A preview is erased with its message's text, and its picture with the message's files.
    unaffected_by = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.key = ""
        """The key that seals a fetched preview until it is posted, through any node. Empty while previews are off."""
        self.allowed: list[str] = []
        """The intranet's origins and networks that members may get previews of (`chat/addresses.py`)."""

    def __bool__(self) -> bool:
        return bool(self.key or self.allowed)

    @property
    def is_on(self) -> bool:
        return bool(self.key)

    @command(KIND_LINK_PREVIEWS, may_change_rights=False)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = SetLinkPreviews.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.accounts.may_administer(given.by):
            return "admin_only"
        is_on = self.is_on if given.on is None else given.on
        self.key = given.key if is_on else ""
        if given.on:
            state.tell(TurnedOn("link previews"))
        if not is_on:
            state.preview_requests.waiting.clear()
        self.allowed = edited(self.allowed if given.allowed is None else given.allowed, given.allow, given.deny)
        self._journal.note(LinkPreviewsChanged())
        return None

    @on(RichPost)
    def _keep_picture(self, state: ChatState, post: RichPost) -> None:
        entry, files = post.entry, state.files
        for picture in pictures_of(post.members.get("LinkPreview")):
            if not files.references.shows(entry.key, entry.index, picture["Hash"]):
                files.references.add(entry.key, entry.index, picture["Hash"], picture["Size"], is_of_link=True)
            author = state.accounts.named(str(orjson.loads(b"{%b}" % entry.value).get("User")))
            files.end_upload(picture["Hash"], None if author is None else author.id)
            files.enforce(state, entry.key, state.vacuum.first_budget(state))

    @on(MessageEdited)
    def _follow_edit(self, state: ChatState, edited: MessageEdited) -> None:
        """An amendment adds its picture, and an edit without a preview releases it."""
        key, fields, files = edited.entry.key, orjson.loads(edited.entry.value), state.files
        if files.references and ("Amends" in fields or "LinkPreview" not in fields):
            files.references.forget_link_picture(key, edited.id)
        for picture in pictures_of(fields.get("LinkPreview")) if "Amends" in fields else ():
            if not files.references.shows(key, edited.id, picture["Hash"]):
                files.references.add(key, edited.id, picture["Hash"], picture["Size"], is_of_link=True)
            files.enforce(state, key, state.vacuum.first_budget(state))

    @on(Restored)
    def _turn_off(self, state: ChatState, restored: Restored) -> None:
        self.key = ""

    @on(TeamExported)
    def _export_settings(self, state: ChatState, exported: TeamExported) -> None:
        if self and exported.is_whole:
            exported.line["LinkPreviews"] = {"On": self.is_on, "Allowed": self.allowed}

    @on(MessageExported)
    def _export_picture(self, state: ChatState, exported: MessageExported) -> None:
        for picture in pictures_of(exported.line.get("LinkPreview")):
            if state.files.references.shows(exported.key, exported.id, picture["Hash"]):
                what = f"the picture of a link in {exported.key.decode()}, message {exported.id}"
                picture["Path"] = exported.copy_file(picture["Hash"], what)

    def to_json(self) -> dict[str, Any]:
        return {"Key": self.key, "Allowed": self.allowed}

    def load(self, value: Any, state: ChatState) -> None:
        self.key, self.allowed = msgspec.convert((value["Key"], value["Allowed"]), tuple[str, list[str]])
