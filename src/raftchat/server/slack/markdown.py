"""The Markdown of what a call wants to post. The conversion is that of incoming hooks (`chat/hooks/slack.py`)."""

from __future__ import annotations

import asyncio
import re

import orjson

from raftchat.chat.bot_places import is_in_room
from raftchat.chat.hooks.mrkdwn import GuestName
from raftchat.chat.hooks.slack import markdown_of
from raftchat.server.slack import ids
from raftchat.server.slack.calls import Call
from raftchat.server.slack.errors import SlackError
from raftchat.server.slack.shapes import Json

_ID = re.compile(rb"\b[UCDG][0-9A-Z]{10,}")
_IDS_MAX = 2000
_BLOCKS_MAX = 100
"""As at Slack, for blocks and for attachments. It allows fewer blocks in a message than in a modal; this does not."""


async def markdown_in(call: Call, room: bytes, text_name: str = "text") -> str:
    """Of the text, the blocks and the attachments. Empty if they show nothing. Raises SlackError."""
    payload: Json = {
        "text": call.text(text_name),
        "markdown_text": call.text("markdown_text"),
        "blocks": call.array("blocks", "invalid_blocks_format"),
        "attachments": call.array("attachments", "invalid_attachments"),
        "mrkdwn": call.flag("mrkdwn", default=True),
        "link_names": call.flag("link_names") or call.text("parse") == "full",
    }
    if len(payload["blocks"]) > _BLOCKS_MAX or not all(isinstance(block, dict) for block in payload["blocks"]):
        raise SlackError("invalid_blocks")
    if len(payload["attachments"]) > _BLOCKS_MAX:
        raise SlackError("too_many_attachments")
    try:
        encoded = orjson.dumps(payload)
    except orjson.JSONEncodeError:
        raise SlackError("invalid_blocks", "The blocks or attachments are nested too deeply.") from None
    named = [id.decode() for id in dict.fromkeys(_ID.findall(encoded))][:_IDS_MAX]
    users = {id: name for id in named if (name := _user_name(call, room, id))}
    channels = {id: key.decode() for id in named if (key := ids.room_of(id))}
    if len(encoded) > call.services.config.message_size_max_bytes:
        return await asyncio.to_thread(markdown_of, payload, users, channels)  # It would hold up other clients.
    return markdown_of(payload, users, channels)


def _user_name(call: Call, room: bytes, user: str) -> str | None:
    state, session = call.services.replica.state, call.session
    if (account := ids.account_of(state, user)) is None:
        # With `--auth open`, the owners of accounts have such IDs too.
        name = ids.stranger_of(user)
        return name if name is None or call.services.auth == "open" else GuestName(name)
    # A token for certain rooms may not list the team, so it must not learn the names by trying IDs.
    is_known = session.rooms is None or (is_in_room(state, account.id, room) and not account.disabled)
    return account.name if is_known else None
