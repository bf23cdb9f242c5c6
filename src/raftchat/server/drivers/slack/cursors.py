"""`cursor` and `limit`. A cursor is the last name or ID of a page, so it stays right while a list changes."""

from __future__ import annotations

from base64 import b64decode, b64encode

from raftchat.server.drivers.slack.errors import SlackError
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call

_LIMIT_MAX = 1000
_PREFIX = "next:"


def limit_of(call: Call, default: int = 100, most: int = _LIMIT_MAX) -> int:
    return min(call.number("limit") or default, most)


def cursor_of(call: Call) -> str | None:
    if not (cursor := call.text("cursor")):
        return None
    try:
        text = b64decode(cursor, b"-_", validate=True).decode()
    except ValueError:
        text = ""
    if not text.startswith(_PREFIX):
        raise SlackError("invalid_cursor")
    return text.removeprefix(_PREFIX)


def next_cursor(last: str | int | None) -> Json:
    """The member of an answer. None: this is the last page."""
    cursor = "" if last is None else b64encode(f"{_PREFIX}{last}".encode(), b"-_").decode()
    return {"response_metadata": {"next_cursor": cursor}}
