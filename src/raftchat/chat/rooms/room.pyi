"""The in-memory summary of one room. Its messages stay in the log."""

import builtins
from typing import final

@final
class Room:
    """A room from its first message until it is removed. Its messages are those posted to it from `floor` on."""

    key: builtins.bytes
    """Its name in UTF-8."""
    floor: int
    """Entries below this index are not, or no longer, messages of this room."""
    first_id: int
    """ID of the oldest remaining message. 0: none."""
    last_id: int
    """ID of the newest message, even if it was removed."""
    count: int
    """Number of messages."""
    bytes: int
    """Size of their records in the log."""
    last_time_ms: int
    """Log time of the message `last_id`."""
    trimmed_time_ms: int
    """Log time at which messages were last removed. 0: never."""

    def __init__(self, name: str, floor: int) -> None: ...
    @property
    def name(self) -> str: ...
