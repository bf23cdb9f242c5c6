"""Encodes and parses the commands for reactions and pins."""

from __future__ import annotations

import re
from typing import NamedTuple

import orjson

from raftchat.chat.account_commands import take_session
from raftchat.chat.commands import Command

KIND_REACTION = 27
KIND_PIN = 28
LEVEL = 2
"""The feature level of both kinds."""
EMOJI_SIZE_MAX_BYTES = 64

# The grammar of UTS 51, section 1.4.9, over whole blocks, so that the emoji of later Unicode versions pass too.
_PICTURE = (
    "[\xa9\xae\u203c\u2049\u2122\u2139\u2194-\u21aa\u231a-\u23ff\u24c2\u25aa-\u27bf\u2934\u2935\u2b05-\u2b55"
    "\u3030\u303d\u3297\u3299\U0001f000-\U0001f1e5\U0001f200-\U0001faff]\ufe0f?[\U0001f3fb-\U0001f3ff]?"
)
_FLAG = "[\U0001f1e6-\U0001f1ff]{2}|\U0001f3f4[\U000e0030-\U000e007a]{3,7}\U000e007f"
_KEYCAP = "[0-9#*]\ufe0f?\u20e3"
_EMOJI = re.compile(f"{_FLAG}|{_KEYCAP}|{_PICTURE}(?:\u200d{_PICTURE}){{0,3}}")


class Toggle(NamedTuple):
    """Adds or removes a reaction or a pin."""

    id: int
    """Of the message."""
    by: int
    """The account's ID. 0: an imported pin."""
    on: bool
    emoji: str | None
    """None for a pin."""
    session: tuple[int, int] | None
    """The result of `take_session`."""


def is_emoji(text: str) -> bool:
    """Whether the text is exactly one emoji."""
    return _EMOJI.fullmatch(text) is not None


def react(key: bytes, message_id: int, by: int, emoji: str, on: bool = True) -> Command:
    """The caller checks `is_emoji`, and that the message was posted to the room `key`."""
    return Command(KIND_REACTION, key, orjson.dumps({"ID": message_id, "By": by, "On": on, "Emoji": emoji}))


def pin(key: bytes, message_id: int, by: int, on: bool = True) -> Command:
    """The caller checks that the message was posted to the room `key`."""
    return Command(KIND_PIN, key, orjson.dumps({"ID": message_id, "By": by, "On": on}))


def parse_toggle(kind: int, value: bytes) -> Toggle:
    """Raises ValueError unless it is what `react` or `pin` makes. Later versions may accept more emoji."""
    given = orjson.loads(value)
    if type(given) is not dict:
        raise ValueError("the value is not a JSON object")
    session = take_session(given)
    members: dict[str, type] = {"ID": int, "By": int, "On": bool}
    if kind == KIND_REACTION:
        members["Emoji"] = str
    if {name: type(member) for name, member in given.items()} != members or given["ID"] < 1 or given["By"] < 0:
        raise ValueError(f"a reaction or pin has the members {', '.join(members)}")
    if kind == KIND_REACTION and not (given["By"] and 0 < len(given["Emoji"].encode()) <= EMOJI_SIZE_MAX_BYTES):
        raise ValueError("a reaction has an account and an emoji")
    return Toggle(given["ID"], given["By"], given["On"], given.get("Emoji"), session)
