"""Adds `Pinned`, `Replies`, `LastReplyID` and `Reactions` to rendered messages."""

from collections.abc import Callable
from typing import Final

from raftchat.chat.conversation._rows import Rows

EMOJI_PER_MESSAGE_MAX: Final[int]

def decorated(
    page: bytes, rows: Rows, room: int, emoji: dict[int, bytes], name_of: Callable[[int], bytes], deleted: set[int]
) -> bytes:
    """`page`: a JSON array of one room's messages. `emoji` by tag and `name_of` an account are JSON strings.

    The reactions of the `deleted` accounts are left out.
    """
