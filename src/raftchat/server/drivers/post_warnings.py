"""The headers that tell a program which parts of its post were left out."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from raftchat.chat.accounts.accounts import Session
from raftchat.ipc.outcome import Posted
from raftchat.server.core.actions.link_previews import DROPPED, has_lost_preview
from raftchat.server.core.actions.message_fields import has_layout
from raftchat.server.core.actions.read_access import stored_message
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.services import Services

REPLY_HEADERS: api.Json = {
    **api.INDEX_HEADER,
    "X-Reply": {
        "schema": {"const": "dropped"},
        "description": "Only if this request posted a reply into the room, because its parent is gone.",
    },
}
"""The documented headers of a route that may post a reply."""
REQUIRE_THREAD = "`true`, with `ReplyTo`: answer `message_not_found` if that message is gone, and do not post."
_REPLY_DROPPED = b"x-reply", b"dropped"


def layout_warning(session: Session | None, body: dict[str, Any]) -> Headers:
    """Return the header that tells anybody but a bot that the body's `Layout` was ignored."""
    return [(b"x-layout", b"dropped")] if has_layout(body) and not (session and session.account.is_bot) else []


def reply_warning(body: dict[str, Any], value: bytes) -> Headers:
    """Return the header that tells that a reply became an ordinary post, because the room lacks its parent."""
    return [_REPLY_DROPPED] if body.get("ReplyTo") is not None and b'"ReplyTo":' not in value else []


def posted_reply_warning(services: Services, room: bytes, posted: Posted, *, is_reply: bool) -> Headers:
    """Return the header of `reply_warning` for a committed post, by reading the stored message."""
    if is_reply and not posted.before:
        with suppress(Problem):  # The post is committed, so its answer must not be an error.
            if (found := stored_message(services, room, posted.id)) and "ReplyTo" not in found.members:
                return [_REPLY_DROPPED]
    return []


def post_warnings(session: Session | None, body: dict[str, Any], value: bytes) -> Headers:
    """Return the headers that tell what of a post's body its record's `value` lacks."""
    preview_warning = DROPPED if has_lost_preview(body, value) else ()
    return [*preview_warning, *layout_warning(session, body), *reply_warning(body, value)]
