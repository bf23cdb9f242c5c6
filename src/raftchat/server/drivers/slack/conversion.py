"""Turns a Slack payload into a message. Incoming hooks, the Web API and the answers to commands all use it.

The beginning of a long alert is worth more than a refusal that nobody reads, so nothing is refused here.

The mentions are returned beside the text, since they may stand in a part that is hidden or cut off.
"""

from __future__ import annotations

import asyncio
import json
import re
from contextlib import suppress
from typing import Any

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.clipping import Clipper
from raftchat.slack_text.markdown import shortened
from raftchat.slack_text.message import FIELDS, Converted, converted
from raftchat.slack_text.mrkdwn import GuestName, Reading

_ID = re.compile(r"\b([UCDGS][0-9A-Z]{10,})(\|[^>])?")
_IDS_MAX = 2000
_READ_MESSAGES = 8
"""So many messages' worth of a payload is read, since much of it is not text."""


async def to_message(services: Services, session: Session | None, room: bytes, payload: dict[str, Any]) -> Converted:
    """Convert the payload, and shorten it to fit a message. `session` is the sender's, or None for a hook."""
    size_max_bytes = services.config.message_size_max_bytes
    content = {name: payload.get(name) for name in FIELDS}
    for name in ("blocks", "attachments"):
        if isinstance(value := content[name], str):  # A form has them as JSON.
            with suppress(orjson.JSONDecodeError):
                content[name] = orjson.loads(value)
    clipper = Clipper(_READ_MESSAGES * size_max_bytes)
    content = clipper.clipped(content)
    encoded = json.dumps(content, ensure_ascii=False)  # orjson refuses the lone surrogates of a mended payload.
    reading = reading_of(services, session, room, encoded)
    users, channels = reading.users, reading.channels
    if len(encoded) > size_max_bytes:  # It would hold up the worker's other clients.
        markdown, mentions = await asyncio.to_thread(converted, content, users, channels)
    else:
        markdown, mentions = converted(content, users, channels)
    return Converted(shortened(markdown.rstrip(), size_max_bytes, is_cut=clipper.has_cut), mentions[:size_max_bytes])


def reading_of(services: Services, session: Session | None, room: bytes, text: str) -> Reading:
    """With the names of the IDs in a text or in JSON, as far as the sender may know them."""
    named = list(dict.fromkeys(_ID.findall(text)))[:_IDS_MAX]
    users = {id: user for id, _ in named if (user := _user_name(services, session, room, id))}
    # An ID from Slack itself may spell a name by chance. Its label is better than that.
    channels = {
        id: key.decode()
        for id, label in named
        if (key := ids.room_of(id)) and (not label or services.visibility.sees(session, key))
    }
    return Reading(users, channels)


def _user_name(services: Services, session: Session | None, room: bytes, user: str) -> str | None:
    state = services.replica.state
    if (group := ids.group_of(user)) is not None:  # The ID spells it, so it tells nothing.
        return group if not is_external(session) and state.groups.resolve(group) else None
    if (account := services.visibility.person(session, ids.account_of(state, user))) is None:
        # With `--auth open`, the owners of accounts have such IDs too.
        name = ids.stranger_of(user)
        return name if name is None or services.auth == "open" else GuestName(name)
    # A token for certain rooms may not list the team, so it must not learn the names by trying IDs. A hook cannot read.
    if session is None or session.rooms is None or (is_in_room(state, account.id, room) and not account.disabled):
        return account.name
    return None
