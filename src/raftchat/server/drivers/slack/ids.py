"""Slack's IDs: a letter for the kind, then at least eight capitals or digits.

An ID is a number or a name in base 36. So every node computes the same one, and leads it back without a table.
Checks no rights. `views/slack_ts.py` has the IDs of messages.
"""

from __future__ import annotations

import re
from functools import lru_cache
from hashlib import sha256
from string import ascii_uppercase, digits

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.state import ChatState
from raftchat.config import NAME_SIZE_MAX_BYTES

_DIGITS = digits + ascii_uppercase
_WIDTH = 10
_NUMBER = re.compile(rf"[0-9A-Z]{{{_WIDTH},{2 * NAME_SIZE_MAX_BYTES}}}")
_STRANGER = "UZ"
"""No account's ID begins so: the log would need 10^15 entries."""
_FILES_OF_MESSAGE = 36


def encoded(prefix: str, number: int) -> str:
    text = ""
    while number:
        number, digit = divmod(number, len(_DIGITS))
        text = _DIGITS[digit] + text
    return prefix + text.zfill(_WIDTH)


def decoded(prefix: str, text: str) -> int | None:
    """The inverse of `encoded`. None for any other text."""
    if not text.startswith(prefix) or not _NUMBER.fullmatch(text, len(prefix)):
        return None
    body = text[len(prefix) :]
    return None if len(body) > _WIDTH and body.startswith("0") else int(body, len(_DIGITS))


@lru_cache(maxsize=4096)
def _of_name(prefix: str, name: bytes) -> str:
    return encoded(prefix, int.from_bytes(name))


def _name_in(prefix: str, text: str) -> str | None:
    if not (number := decoded(prefix, text)):
        return None
    try:
        return number.to_bytes((number.bit_length() + 7) // 8).decode()
    except UnicodeDecodeError:
        return None


def team_id(cluster_id: str) -> str:
    return encoded("T", int.from_bytes(sha256(cluster_id.encode()).digest()[:6]))


@lru_cache(maxsize=8192)
def user_id(account: int) -> str:
    return encoded("U", account)


def bot_id(number: int) -> str:
    """Of a bot's account, or of an incoming hook. Both numbers are indexes of the log, so they never clash."""
    return encoded("B", number)


def app_id(account: int) -> str:
    return encoded("A", account)


def account_of(state: ChatState, user: str) -> Account | None:
    return state.accounts.by_id.get(decoded("U", user) or 0)


def stranger_id(name: str) -> str:
    """For an author without an account: a guest, or somebody whose account was deleted."""
    return _of_name(_STRANGER, name.encode())


def stranger_of(user: str) -> str | None:
    return _name_in(_STRANGER, user)


def channel_id(state: ChatState, room: bytes) -> str:
    """Private rooms have a `C` too, as in today's Slack. So a room keeps its ID when it becomes private."""
    people = state.directs.people.get(room)
    return _of_name("C" if people is None else "D" if len(people) <= 2 else "G", room)


def channel_type(state: ChatState, room: bytes) -> str:
    """As in an event: `channel`, `group` for a private one, `im` or `mpim`."""
    if (people := state.directs.people.get(room)) is not None:
        return "im" if len(people) <= 2 else "mpim"
    return "group" if room in state.access.rooms else "channel"


def room_of(channel: str) -> bytes | None:
    """The key that a channel's ID stands for. Such a room need not exist."""
    name = _name_in(channel[0], channel) if channel.startswith(("C", "D", "G")) else None
    return None if name is None else name.encode()


def group_id(name: str) -> str:
    return _of_name("S", name.encode())


def group_of(group: str) -> str | None:
    return _name_in("S", group)


def file_id(message_id: int, position: int) -> str:
    """Of an element of a message's `Files`."""
    return encoded("F", message_id * _FILES_OF_MESSAGE + position)


def file_of(file: str) -> tuple[int, int] | None:
    """The message's ID, and the position in its `Files`."""
    return None if (number := decoded("F", file)) is None else divmod(number, _FILES_OF_MESSAGE)
