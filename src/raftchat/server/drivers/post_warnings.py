"""The headers that tell a program which parts of its post were left out."""

from __future__ import annotations

from urllib.parse import urlencode

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.messages.message import members_in
from raftchat.server.core.actions.new_post import Layout, NewPost
from raftchat.server.core.actions.urgent_reach import not_rung
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.services import Services

REQUIRE_THREAD = "Refuses a `ReplyTo` that is 0, empty or false. One whose message is gone is always refused."


def layout_warning(session: Session | None, layout: Layout | None) -> Headers:
    """Return the header that tells anybody but a bot that its `Layout` was ignored."""
    return [(b"x-layout", b"dropped")] if layout and not (session and session.account.is_bot) else []


def post_warnings(session: Session | None, new: NewPost, *, has_preview: bool) -> Headers:
    """Return the headers that warn of a dropped preview or layout. `has_preview`: the post has one, or will get one."""
    preview_warning = [(b"x-link-preview", b"dropped")] if new.preview is not None and not has_preview else []
    return [*preview_warning, *layout_warning(session, new.layout)]


def urgent_warning(services: Services, session: Session | None, room: bytes, new: NewPost, value: bytes) -> Headers:
    """Return the header that names those whom an urgent post will not ring. `value`: that of its record."""
    people = not_rung(services, session, room, members_in(value)) if new.is_urgent else {}
    return [(b"x-not-rung", urlencode(people).encode())] if people else []


def has_preview(value: bytes) -> bool:
    """Whether a post record's value has a link's preview, or asks for one."""
    return b'"LinkPreview":' in value or b'"PreviewRequested":' in value
