"""The loop that counts an account's unread messages in the rows of a room's tail (`tails.py`)."""

from array import array
from typing import Protocol

class _Columns(Protocol):
    authors: array[int]
    mentions: array[int]

def tally(
    tail: _Columns,
    read_id: int,
    last_id: int,
    name: int,
    account: int,
    has_joined: bool,
    unread_max: int,
    examined_max: int,
) -> tuple[int, int, int, bool]:
    """Count from `last_id` back to `read_id`, for the account with this number for its name and this ID.

    `has_joined`: `EVERYONE` means it too. Returns the members of `Unread`, and whether a limit ended the count.
    """

def naming(tail: _Columns, read_id: int, name: int) -> list[int]:
    """The IDs above `read_id` that mention this name, or everyone."""
