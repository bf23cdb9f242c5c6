"""A fetched preview's way into a message: the writer gets it sealed as a token, and posts that through any node.

So nobody can make up a preview, and the text of one that is never posted is stored nowhere. A post may instead
name just its link, which the leader then fetches (`chat/links/requests.py`).
"""

from __future__ import annotations

import asyncio
from typing import Any

import msgspec

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.files.attachments import Attachment, sizes_of
from raftchat.chat.links.preview import Preview, if_linked, pictures_of, without_picture
from raftchat.server.core.files.storing import require_file_limits, store_on_majority
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.sealing import seal, unseal
from raftchat.server.core.services.services import Services

_PICTURE_WAIT_S = 1


def token_of(services: Services, session: Session, preview: Preview, key: str) -> str:
    """Seal a preview for this account. The token lasts as long as its picture, which is an upload."""
    expires_ms = services.time_ms() + services.config.upload_age_ms
    return seal((expires_ms, preview), bytes.fromhex(key), str(session.account.id), services.random_bytes)


async def preview_members(
    services: Services, session: Session | None, room: bytes, named: str, text: str, files: list[Attachment]
) -> dict[str, Any]:
    """Return the members of a post that has `named` a token or a link. They are empty if it can get no preview."""
    state = services.replica.state
    if not named.startswith(("http://", "https://")):
        return {"LinkPreview": await _sealed_preview(services, session, room, named, text, files)}
    can_wait = (
        session is not None and state.link_previews.is_on and state.preview_requests.has_space_for(session.account.id)
    )
    return {"PreviewRequested": requested_link(services, named, text) if can_wait else ""}


def requested_link(services: Services, url: str, text: str) -> str:
    """Return the URL if the text shows it as a link, and otherwise an empty one."""
    is_linked = 0 < len(url) <= URL_SIZE_MAX and if_linked({"URL": url}, text, services.config.message_size_max_bytes)
    return url if is_linked else ""


async def _sealed_preview(
    services: Services, session: Session | None, room: bytes, token: str, text: str, files: list[Attachment]
) -> dict[str, Any]:
    """Return the `LinkPreview` of a post with a token. It is empty if the token is stale: the message matters more."""
    if session is None or not (key := services.replica.state.link_previews.key):
        return {}
    opened = unseal(token, bytes.fromhex(key), str(session.account.id), tuple[int, Preview])
    if opened is None or opened[0] <= services.time_ms():
        return {}
    preview = if_linked(msgspec.to_builtins(opened[1]), text, services.config.message_size_max_bytes)
    preview = within_file_limits(services, room, preview, files)
    if pictures := pictures_of(preview):
        try:
            async with asyncio.timeout(_PICTURE_WAIT_S):
                await store_on_majority(services, named=sizes_of(pictures))
        except Problem, TimeoutError:
            return without_picture(preview)
    return preview


def within_file_limits(
    services: Services, room: bytes, preview: dict[str, Any], files: list[Attachment]
) -> dict[str, Any]:
    """Return the preview, without its picture if that would make retention remove the message's files at once."""
    try:
        require_file_limits(services, room, [*files, *pictures_of(preview)])
    except Problem:
        return without_picture(preview)
    return preview
