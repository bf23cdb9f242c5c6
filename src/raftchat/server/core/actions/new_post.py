"""`NewPost`: what a writer asks to post, as every driver hands it to `posting.py`, and its parser for JSON bodies.

Programs may post back what they were served, so the parser ignores fields that do not apply, unless they restrict.
"""

from __future__ import annotations

from collections.abc import Sequence
from types import MappingProxyType
from typing import Any

from msgspec import Struct

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.conversation.confirmations import CONFIRM_LEVEL
from raftchat.chat.conversation.mentions import may_mention
from raftchat.chat.errors import missing_member_detail
from raftchat.chat.files.attachments import is_digest
from raftchat.chat.messages.message import Members
from raftchat.server.core.access.rights import login_required
from raftchat.server.core.http.problems import Problem, upgrade_pending
from raftchat.server.core.http.unknown_names import RESTRICTIONS, dropped_restriction, is_set, unknown_member
from raftchat.server.core.services.room_addresses import room_meant
from raftchat.server.core.services.services import Services

WITHOUT_PARENT = "To post in the room instead, leave out what names the thread."
RESTRICTING = ("ReplyTo", "ThreadOnly", "RequireThread", "KeepUnread")
"""The fields of a post that must not be lost to a typo."""
_FIELDS = ("Message", "User", *RESTRICTING, "Files", "LinkPreview", "Layout", "Fallback", "Confirm", "Urgent")
_KNOWN = frozenset(_FIELDS)
_PLAIN = frozenset(("Message", "User"))
_ELSEWHERE = RESTRICTIONS | {
    *("room", "roomname", "channel", "to", "recipient", "recipients", "visibility", "hidden", "confidential"),
    *("at", "until", "expiresin", "expiresat", "ttl"),
    *("thread", "threadid", "threadts", "parent", "parentid", "rootid", "replyid", "replytomessageid"),
}
"""The names by which a writer means other readers, another place or another time than the post would get."""


class Draft(Struct, frozen=True):
    """The content of a post or an edit."""

    text: str
    mentioning: str | None = None
    """The part of the text that may mention somebody, such as `Converted.mentions` of a Slack payload. None: all."""
    members: Members = MappingProxyType({})
    """The message's members that are resolved already, such as a driver's `Poll`."""


class Reply(Struct, frozen=True):
    parent: int
    thread_only: bool = False
    keep_unread: bool | None = None
    """Whether the reply leaves its thread unread for its writer. None: the kind of the writer's token decides."""


class Layout(Struct, frozen=True):
    """A bot's buttons and other blocks, not yet checked."""

    blocks: list[Any]
    is_text_fallback: bool = False
    """The message's text is only for clients that cannot show the blocks."""


class NewPost(Struct, frozen=True):
    draft: Draft
    reply: Reply | None = None
    user: str | None = None
    """The name under which it is posted. None: that of the writer's account."""
    files: Sequence[Any] = ()
    """The attached files as the client names them, not yet checked."""
    preview: str | None = None
    """The token of a link's preview, or the link."""
    layout: Layout | None = None
    fault: Problem | None = None
    """Why the body is malformed. `posting.check` raises it after the right to the room, because the clients send an
    empty body to learn whether `#board` is a private room."""

    @property
    def has_attachments(self) -> bool:
        """Whether it has files, a preview or a layout, which `message_fields.with_attachments` must resolve."""
        return bool(self.files) or self.preview is not None or self.layout is not None

    @property
    def is_urgent(self) -> bool:
        return bool(self.draft.members.get("Urgent"))

    @property
    def has_references(self) -> bool:
        """Whether it names a message, an account or an upload, which may just have been made through another node."""
        return self.reply is not None or self.has_attachments or may_mention(self.draft.text) or self.is_urgent


def parse_post(services: Services, session: Session | None, room: bytes, body: object) -> NewPost:
    """Parse a decoded `NewMessage`. A malformed one gives a post with a `fault`."""
    try:
        return _parsed(services, session, room, body)
    except Problem as fault:
        return NewPost(Draft(""), fault=fault)


def _parsed(services: Services, session: Session | None, room: bytes, body: object) -> NewPost:
    if type(body) is not dict:
        detail = "The body must be a JSON object with the members Message and User."
        raise Problem("body_wrong_type", detail, kind="invalid_body")
    if body.keys() <= _PLAIN:
        return NewPost(Draft(_string(body, "Message")), None, _user(session, body))
    if not body.keys() <= _KNOWN:
        _refuse_dropped_restriction(room_meant(services, session, room), body)
    reply, files = _reply(body), _files(body)
    text = "" if files and "Message" not in body else _string(body, "Message")
    # A served preview, which a program posts back, is an object.
    preview = named if type(named := body.get("LinkPreview")) is str else None
    options = {"Confirm": asks_to_confirm(services, body), "Urgent": _is_true(body.get("Urgent"))}
    if options["Confirm"] and session is None:
        raise login_required()
    draft = Draft(text, members={name: True for name, is_chosen in options.items() if is_chosen})
    return NewPost(draft, reply, _user(session, body), files, preview, layout_in(body))


def reply_to(parent: int | None, thread_only: bool = False, keep_unread: bool | None = None) -> Reply | None:
    """Return a post's `Reply`, or None without a parent. Raises Problem if it was then meant to stay in a thread."""
    if not parent and thread_only:
        raise _parent_missing()
    return Reply(parent, thread_only, keep_unread) if parent else None


def layout_in(body: dict[str, Any]) -> Layout | None:
    blocks = body.get("Layout")
    return Layout(blocks, body.get("Fallback") is True) if type(blocks) is list and blocks else None


def _string(body: dict[str, Any], name: str) -> str:
    if type(value := body.get(name)) is str:
        return value
    if name not in body:
        raise Problem(f"{name.lower()}_missing", missing_member_detail(name, body), kind="invalid_body")
    raise Problem(f"{name.lower()}_wrong_type", f"{name} must be a string.", kind="invalid_body")


def _user(session: Session | None, body: dict[str, Any]) -> str | None:
    return _string(body, "User") if session is None or "User" in body else None


def _reply(body: dict[str, Any]) -> Reply | None:
    parent, keep_unread = body.get("ReplyTo"), body.get("KeepUnread")
    if type(parent) is not int or not parent:
        # An empty `ReplyTo` is what typed languages send for none.
        if is_set(parent) or (parent is not None and body.get("RequireThread") is True):
            raise _parent_missing()
        parent = None
    return reply_to(parent, is_set(body.get("ThreadOnly")), keep_unread if type(keep_unread) is bool else None)


def _parent_missing() -> Problem:
    return Problem("message_not_found", f"A reply needs a message's ID in ReplyTo, as a number. {WITHOUT_PARENT}")


def _is_true(value: object) -> bool:
    """Whether an option is set. Any other value is a program's own field."""
    return value is True or value == "true"  # A form has only text.


def asks_to_confirm(services: Services, body: dict[str, Any]) -> bool:
    """Whether a body sets `Confirm`. Raises Problem."""
    if not _is_true(body.get("Confirm")):
        return False
    if services.replica.state.level < CONFIRM_LEVEL:
        raise upgrade_pending()
    return True


def _files(body: dict[str, Any]) -> Sequence[Any]:
    """Return the files that a body attaches. A `Files` without any digest is a program's own field, and gives none."""
    if type(files := body.get("Files")) is not list:
        return ()
    return files if any(is_digest(each.get("Hash") if type(each) is dict else each) for each in files) else ()


def _refuse_dropped_restriction(room: bytes, body: dict[str, Any]) -> None:
    """Raises Problem `body_unknown_member` if the body has an unknown field that restricts."""
    # A served reply has `Thread` too, and naming the post's own room changes nothing.
    own_names = room.decode(), f"#{room.decode()}"
    known = {*_FIELDS, *(["Thread"] if body.get("ReplyTo") else ())}
    given = {name: value for name, value in body.items() if value not in own_names}
    if (written := dropped_restriction(given, known, _ELSEWHERE, RESTRICTING)) is not None:
        raise unknown_member(written, _FIELDS)
