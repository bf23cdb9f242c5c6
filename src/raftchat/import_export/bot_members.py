"""Checks what a bot's message has in raft-chat's own export, which may have been edited by hand."""

from __future__ import annotations

from typing import Any

import orjson

from raftchat.chat.bots.answers import ENDED, INTERRUPTED
from raftchat.chat.bots.layout import checked_layout
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import encode_post, fitting_record, members_of
from raftchat.config import Config
from raftchat.import_export.model import Lose

NAMES = ("Layout", "Fallback", "Source", "Streaming", "Assistant")


def checked_members(given: dict[str, Any], text: str, config: Config, lose: Lose, where: str) -> dict[str, Any]:
    """Empty if they cannot be stored. The text still says what the message was about."""
    if not (members := members_of({name: given[name] for name in NAMES if name in given})):
        return {}
    if members.get("Streaming", ENDED) != ENDED:  # No bot will continue it here.
        members["Streaming"] = INTERRUPTED
    if "Assistant" in members:
        members["Assistant"] = {"Context": str(members["Assistant"].get("Context", ""))}
    try:
        if "Layout" in members:
            members["Layout"] = checked_layout(members["Layout"])
        # Mentions and files need space too.
        fitting_record(encode_post("", text, members) + bytes(config.message_size_max_bytes), config)
    except Refused, orjson.JSONEncodeError:
        lose("buttons or blocks of a message: invalid or too large", where)
        return {}
    return members
