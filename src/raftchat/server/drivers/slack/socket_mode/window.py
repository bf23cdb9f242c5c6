"""What one socket has sent and its bot has not acknowledged. Holds numbers, never an event. Does no I/O.

An event is *received* once the bot has answered a later ping, or acknowledged a later event. Only then may the bot's
place pass it, so a program that is frozen or gone misses nothing. Acknowledgements alone cannot pace the socket: Bolt
for Python sends none for an event without a listener.
"""

from __future__ import annotations

from collections import deque
from dataclasses import dataclass

from raftchat.chat.bots.bot_places import UNACKNOWLEDGED_MAX, Place, Progress
from raftchat.config import KIB

UNRECEIVED_MAX_BYTES = 128 * KIB
"""Slack's client for Python recurses for each KiB of a burst, and fails at about a megabyte."""
PATIENCE_S = 5.0
"""After this long, a bot counts as having passed an event over. Slack gives it three seconds."""
RETRY_AFTER_S = (60.0, 300.0)
"""As Slack's. After these, an event comes again only on a new socket."""


@dataclass(slots=True)
class _Sent:
    attempt: int
    retries: int
    at_s: float
    end_bytes: int
    """Where its frame ends in all that the socket has sent."""


class Window:
    def __init__(self, place: Place, now_s: float) -> None:
        self.owed = deque(sorted(place.unacknowledged))
        """What earlier sockets left unacknowledged. It is sent first."""
        self.sent_bytes = 0
        self.received_bytes = 0
        self._up_to = place.up_to
        self._open: dict[int, _Sent] = {}
        """Ascending."""
        self._unreceived: deque[tuple[int, int]] = deque()
        """The end of each frame, and its event."""
        self._last_acknowledged = 0
        self._acknowledged_s = now_s

    @property
    def is_flowing(self) -> bool:
        return self.sent_bytes - self.received_bytes < UNRECEIVED_MAX_BYTES

    def make_room(self, now_s: float) -> bool:
        """Whether a further event may be sent. Gives up the oldest if there are too many, unless the bot is working
        its way towards it."""
        if not self.is_flowing:
            return False
        if len(self._open) < UNACKNOWLEDGED_MAX:
            return True
        number, oldest = next(iter(self._open.items()))
        is_passed_over = number < self._last_acknowledged or now_s - self._acknowledged_s >= PATIENCE_S
        if oldest.end_bytes > self.received_bytes or now_s - oldest.at_s < PATIENCE_S or not is_passed_over:
            return False
        del self._open[number]
        return True

    def attempt(self, number: int) -> int:
        """How often the event was sent before, as far as is known."""
        sent = self._open.get(number)
        return int(number <= self._up_to) if sent is None else sent.attempt + 1

    def sent(self, number: int, size_bytes: int, now_s: float) -> None:
        self.sent_bytes += size_bytes
        before = self._open.get(number)
        retries = 0 if before is None else before.retries + 1
        self._open[number] = _Sent(self.attempt(number), retries, now_s, self.sent_bytes)
        self._unreceived.append((self.sent_bytes, number))

    def received(self, end_bytes: int) -> None:
        self.received_bytes = max(self.received_bytes, end_bytes)
        while self._unreceived and self._unreceived[0][0] <= end_bytes:
            self._up_to = max(self._up_to, self._unreceived.popleft()[1])

    def acknowledged(self, number: int, now_s: float, *, was_sent_here: bool) -> None:
        """A client may acknowledge on its new socket what it got on the old one."""
        if (sent := self._open.pop(number, None)) is not None:
            self._last_acknowledged, self._acknowledged_s = max(self._last_acknowledged, number), now_s
            if was_sent_here and not sent.retries:
                self.received(sent.end_bytes)

    def withdraw(self, number: int) -> None:
        """The event is gone, or no longer for this bot."""
        self._open.pop(number, None)

    def overdue(self, now_s: float) -> list[int]:
        """The events to send again, ascending."""
        return [
            number
            for number, sent in self._open.items()
            if sent.retries < len(RETRY_AFTER_S) and now_s - sent.at_s >= RETRY_AFTER_S[sent.retries]
        ]

    def progress(self, bot: int, place: Place) -> Progress | None:
        """What the cluster does not know yet. So a report that is lost needs no care."""
        left = self._open.keys() | self.owed
        settled = sorted(number for number in place.unacknowledged - left if number <= self._up_to)
        if self._up_to <= place.up_to and not settled:
            return None
        new = tuple(number for number in self._open if place.up_to < number <= self._up_to)
        return Progress(bot, self._up_to, new, tuple(settled))
