"""The commands for reactions and pins."""

from __future__ import annotations

from typing import ClassVar

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry
from raftchat.chat.patterns import lazy_pattern
from raftchat.chat.values import Filled, Natural, Positive, Requested

KIND_REACTION = 27
KIND_PIN = 28
EMOJI_SIZE_MAX_BYTES = 64

# The grammar of UTS 51, section 1.4.9, over whole blocks, so that the emoji of later Unicode versions pass too.
_PICTURE = (
    "[\xa9\xae\u203c\u2049\u2122\u2139\u2194-\u21aa\u231a-\u23ff\u24c2\u25aa-\u27bf\u2934\u2935\u2b05-\u2b55"
    "\u3030\u303d\u3297\u3299\U0001f000-\U0001f1e5\U0001f200-\U0001faff]\ufe0f?[\U0001f3fb-\U0001f3ff]?"
)
_FLAG = "[\U0001f1e6-\U0001f1ff]{2}|\U0001f3f4[\U000e0030-\U000e007a]{3,7}\U000e007f"
_KEYCAP = "[0-9#*]\ufe0f?\u20e3"
_EMOJI = lazy_pattern(f"{_FLAG}|{_KEYCAP}|{_PICTURE}(?:\u200d{_PICTURE}){{0,3}}")


class React(Requested):
    kind, in_room = KIND_REACTION, None
    id: Positive
    """Of the message."""
    by: Positive
    on: bool
    emoji: Filled
    """Not checked with `is_emoji`: later versions may accept more."""
    replaces: tuple[Filled, ...] = ()
    """The emoji whose reactions by this account go when this one is added."""
    open_at: Natural = 0
    """For a vote, a log index at which its poll was open. The vote is refused if the poll was edited after that,
    since only closing does so."""

    def __post_init__(self) -> None:
        if len(self.emoji.encode()) > EMOJI_SIZE_MAX_BYTES:
            raise ValueError(f"an emoji has at most {EMOJI_SIZE_MAX_BYTES} bytes")


class Pin(Requested):
    kind, in_room = KIND_PIN, None
    id: Positive
    """Of the message."""
    by: Natural
    """0: an imported pin."""
    on: bool
    emoji: ClassVar[None] = None


Toggle = React | Pin


def is_emoji(text: str) -> bool:
    """Whether the text is exactly one emoji."""
    return _EMOJI.fullmatch(text) is not None


def react(key: bytes, message_id: int, by: int, emoji: str, on: bool = True, replaces: tuple[str, ...] = ()) -> Command:
    """The caller checks `is_emoji`, and that the message was posted to the room `key`."""
    return React(message_id, by, on, emoji, replaces).command(key)


def pin(key: bytes, message_id: int, by: int, on: bool = True) -> Command:
    """The caller checks that the message was posted to the room `key`."""
    return Pin(message_id, by, on).command(key)


def parse_toggle(entry: Entry | Command) -> Toggle:
    """Raises ValueError unless it is what `react` or `pin` makes."""
    return React.parse(entry) if entry.kind == KIND_REACTION else Pin.parse(entry)
