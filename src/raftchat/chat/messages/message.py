"""The members of a message: their validation and their encoding.

A post record's value holds the JSON members that clients receive, so a message is encoded only once. A *plain* post is
`"User":…,"Message":…`, whose text `server/drivers/fast_path/_post_parser.pyx` also writes. A *rich* post has `MEMBERS`
before these, so its first bytes tell it apart. An edit holds all members again, because compaction blanks the post.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import orjson

from raftchat.chat.errors import Refused
from raftchat.chat.text import check_text, check_user
from raftchat.config import Config

MEMBERS: dict[str, type] = {
    "ReplyTo": int,
    "Thread": int,
    "ThreadOnly": bool,
    "KeepUnread": bool,
    "Mentions": list,
    "Files": list,
    "LinkPreview": dict,
    "PreviewRequested": str,
    "Hook": dict,
    "Scheduled": int,
    "Reminder": dict,
    "Call": str,
    "BuiltInCall": dict,
    "Poll": dict,
    "Confirm": bool,
    "Urgent": bool,
    "NotUrgent": str,
    "Layout": list,
    "Fallback": bool,
    "Source": str,
    "Streaming": str,
    "Assistant": dict,
    "Moved": dict,
    "ByAssistant": bool,
    "Bot": bool,
    "Guest": bool,
    "NoAccount": bool,
    "EditedAt": str,
}
"""In encoding order. Workers resolve them; they are never copied from a client. A node halts at an edit with a member
that it does not know, so a new one needs a feature level. Imported posts and amendments store `EditedAt`."""
_FROM_STATE = (
    *("ReplyTo", "Thread", "ThreadOnly", "KeepUnread", "Mentions", "LinkPreview", "PreviewRequested"),
    *("ByAssistant", "Bot", "Guest", "NewBots", "Urgent", "NotUrgent"),
)
"""These may resolve differently when a client repeats its request."""

_RECORD_EXTRA_BYTES = 48 + 24 + 8
"""The header, an idempotency key, and the padding."""

Members = Mapping[str, Any]


def encode_post(user: str, text: str, members: Members | None = None) -> bytes:
    """The value of a post record. Checks nothing.

    Cython twin: `server/drivers/fast_path/_post_parser.pyx::write_text`.
    """
    value = {"User": user, "Message": text}
    return orjson.dumps(members_of(members) | value if members else value)[1:-1]


def post_value(user: str, text: str, config: Config, members: Members | None = None) -> bytes:
    """The value of a post record. Raises Refused, as `check_text` and `check_user` do."""
    text = checked_text(text, config, members)
    check_user(user, config)
    value = encode_post(user, text, members)
    if members and not _fits_record(value, config):  # A preview must not cost the message.
        value = encode_post(user, text, {**members, "LinkPreview": None, "PreviewRequested": None})
    return fitting_record(value, config)


def _fits_record(value: bytes, config: Config) -> bool:
    return len(value) <= config.record_size_max_bytes - config.name_size_max_bytes - _RECORD_EXTRA_BYTES


def fitting_record(value: bytes, config: Config) -> bytes:
    """A text always fits, but not beside any layout. Raises Refused `message_too_long`."""
    if not _fits_record(value, config):
        raise Refused("message_too_long", "The message and its layout are too large together.")
    return value


def checked_text(text: str, config: Config, members: Members | None) -> str:
    """The text to store. A message with files needs none. Raises as `check_text`."""
    if members and members.get("Files") and not text.strip():
        return ""
    check_text(text, config)
    return text


def members_of(decoded: Members) -> dict[str, Any]:
    """Those of `MEMBERS` that a decoded post or edit has, in order, unless they are empty or of the wrong type."""
    if MEMBERS.keys().isdisjoint(decoded):  # Most messages have none.
        return {}
    return {
        name: member
        for name, kind in MEMBERS.items()
        if name in decoded and type(member := decoded[name]) is kind and member
    }


def members_in(value: bytes) -> dict[str, Any]:
    """`members_of` a post record's value. No version halts at a malformed post, so such a post has none."""
    try:
        return members_of(orjson.loads(b"{%b}" % value))
    except ValueError:
        return {}


def fields_of(decoded: Members) -> dict[str, Any]:
    """The members, user and text of a decoded post or edit, in order."""
    return members_of(decoded) | {"User": decoded["User"], "Message": decoded["Message"]}


def is_value(value: Any) -> bool:
    """Whether this decoded object has the members of a message, and no others."""
    return type(value) is dict and value.keys() - MEMBERS.keys() == {"User", "Message"}


def repeatable(value: bytes) -> bytes:
    """The value of a post or change without the members that may differ in a retry. Idempotency keys compare this."""
    if value.startswith(b'"User"'):
        return value
    is_post = not value.startswith(b"{")
    decoded = orjson.loads(b"{%b}" % value if is_post else value)
    rest = orjson.dumps({name: member for name, member in decoded.items() if name not in _FROM_STATE})
    return rest[1:-1] if is_post else rest
