"""The in-memory summary of one room. Its messages stay in the log."""

from __future__ import annotations


class Room:
    """A room from its first message until it is removed. Its messages are those posted to it from `floor` on."""

    __slots__ = ("bytes", "count", "first_id", "floor", "key", "last_id", "last_time_ms", "trimmed_time_ms")

    def __init__(self, name: str, floor: int) -> None:
        self.key = name.encode()
        self.floor = floor
        """Entries below this index are not, or no longer, messages of this room."""
        self.first_id = 0
        """ID of the oldest remaining message. 0: none."""
        self.last_id = 0
        """ID of the newest message, even if it was removed."""
        self.count = 0
        """Number of messages."""
        self.bytes = 0
        """Size of their records in the log."""
        self.last_time_ms = 0
        """Log time of the message `last_id`."""
        self.trimmed_time_ms = 0
        """Log time at which messages were last removed. 0: never."""

    @property
    def name(self) -> str:
        return self.key.decode()
