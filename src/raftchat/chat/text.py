"""Validates room names, user names, token labels and message texts."""

from __future__ import annotations

import re
from functools import lru_cache

from raftchat.chat import invisible
from raftchat.chat.errors import Refused
from raftchat.config import Config

# C0, DEL and C1 (Unicode category Cc). In names none of them can be typed or seen, and NUL ends strings elsewhere.
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")


def _readable(text: str, what: str, called: str, size_max_bytes: int, *, may_be_empty: bool = False) -> bytes:
    """Validate a name or label and return its UTF-8. Raises Refused with a code that starts with `what`."""
    try:
        data = text.encode()
    except UnicodeEncodeError:
        raise Refused(
            f"{what}_invalid_utf8", f"{called} is not valid Unicode (a lone surrogate).", cause="hidden_character"
        ) from None
    if len(data) > size_max_bytes:
        raise Refused(
            f"{what}_too_long",
            f"{called} has {len(data)} bytes in UTF-8; at most {{max_bytes}} are allowed.",
            max_bytes=size_max_bytes,
        )
    if not may_be_empty and (not text or text.isspace()):
        raise Refused(f"{what}_empty", f"{called} is empty.")
    if _CONTROL.search(text):
        raise Refused(f"{what}_control_character", f"{called} contains a control character.", cause="hidden_character")
    if (char := invisible.find(text)) is not None:
        raise Refused(
            f"{what}_invisible_character",
            f"{called} contains {{character}}, which is invisible or reorders text.",
            character=f"U+{ord(char):04X}",
        )
    return data


def room_key(name: str, config: Config) -> bytes:
    """The key of a room's records: its name in UTF-8, exactly as given (no case folding, no normalisation).

    Raises Refused: `room_empty`, `room_too_long`, `room_invalid_utf8`, `room_control_character`,
    `room_invisible_character`, `room_slash`, `room_dot`. The last two because a room is one segment of a path: `/`
    splits it, and clients resolve `.` and `..`.
    """
    key = _readable(name, "room", "The room name", config.name_size_max_bytes)
    if "/" in name:
        raise Refused("room_slash", "The room name contains '/'.")
    if name in (".", ".."):
        raise Refused("room_dot", "'.' and '..' cannot be room names.")
    return key


def check_user(name: str, config: Config) -> None:
    """Raises Refused: `user_empty`, `user_too_long`, `user_invalid_utf8`, `user_control_character`,
    `user_invisible_character`."""
    _user(name, config.name_size_max_bytes)


def check_label(label: str, config: Config) -> None:
    """Of a token; may be empty. Raises Refused: `label_too_long`, `label_invalid_utf8`, `label_control_character`,
    `label_invisible_character`."""
    _readable(label, "label", "The label", config.name_size_max_bytes, may_be_empty=True)


def check_team_name(name: str, config: Config) -> None:
    """May be empty. Raises Refused as `check_label` does, with `name_…`."""
    _readable(name, "name", "The team's name", config.name_size_max_bytes, may_be_empty=True)


@lru_cache(maxsize=4096)
def _user(name: str, size_max_bytes: int) -> None:
    """Cached, because the same users post repeatedly."""
    _readable(name, "user", "The user name", size_max_bytes)


def check_text(text: str, config: Config) -> None:
    """Raises Refused: `message_empty`, `message_too_long`, `message_invalid_utf8`, `message_nul`.

    Cython twin: `server/drivers/fast_path/_post_parser.pyx::write_text`.
    """
    try:
        # ASCII text, the common case, can be measured without encoding it.
        size_bytes = len(text) if text.isascii() else len(text.encode())
    except UnicodeEncodeError:
        raise Refused(
            "message_invalid_utf8", "The message is not valid Unicode (a lone surrogate).", cause="hidden_character"
        ) from None
    if size_bytes > config.message_size_max_bytes:
        raise Refused(
            "message_too_long",
            f"The message has {size_bytes} bytes in UTF-8; at most {{max_bytes}} are allowed.",
            max_bytes=config.message_size_max_bytes,
        )
    if not text or text.isspace():
        raise Refused("message_empty", "The message is empty.")
    if "\x00" in text:
        raise Refused("message_nul", "The message contains NUL.", cause="hidden_character")
