"""The headers that tell a program which parts of its post were left out."""

from __future__ import annotations

from typing import Any

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.actions.link_previews import DROPPED, has_lost_preview
from raftchat.server.core.actions.message_fields import has_layout
from raftchat.server.core.http.security import Headers

REQUIRE_THREAD = "Refuses a `ReplyTo` that is 0, empty or false. One whose message is gone is always refused."


def layout_warning(session: Session | None, body: dict[str, Any]) -> Headers:
    """Return the header that tells anybody but a bot that the body's `Layout` was ignored."""
    return [(b"x-layout", b"dropped")] if has_layout(body) and not (session and session.account.is_bot) else []


def post_warnings(session: Session | None, body: dict[str, Any], value: bytes) -> Headers:
    """Return the headers that tell what of a post's body its record's `value` lacks."""
    preview_warning = DROPPED if has_lost_preview(body, value) else ()
    return [*preview_warning, *layout_warning(session, body)]
