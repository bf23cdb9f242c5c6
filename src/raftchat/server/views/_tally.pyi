"""The loop that counts an account's unread messages in the rows of a room's tail (`tails.py`)."""

from array import array
from typing import Final, Protocol

SKIPPED: Final[int]
"""In place of an author: the message is unread for nobody."""
EVERYONE: Final[int]
"""In place of a mentioned name: `@here` or `@all`."""

class _Columns(Protocol):
    ids: array[int]
    authors: array[int]
    mention_ids: array[int]
    mentioned: array[int]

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
    """Count from `last_id` back to `read_id`, for the account with this hash of its name and this ID.

    `has_joined`: `EVERYONE` means it too. Returns the members of `Unread`, and whether a limit ended the count.
    """
