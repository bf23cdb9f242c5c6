"""The last calls of each bot that were refused, on any node, for the bot's author. They are only in memory."""

from __future__ import annotations

from collections import deque
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

KEPT_MAX = 20
_TEXT_MAX = 500


class Refusal(NamedTuple):
    time_ms: int
    call: str
    error: str
    detail: str


class BotRefusals(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.by_bot: dict[int, deque[Refusal]] = {}
        """Oldest first. A repeat replaces the one before it."""
        self._noted: set[tuple[int, str, str, str]] = set()
        """In this second. A bot in a loop must not flood the other nodes."""
        services.signals.on("bot refused", self._on_signal, int, int, str, str, str)

    def note(self, session: Session | None, call: str, error: str, detail: str) -> None:
        """Does nothing for a person."""
        if session is None or not session.account.is_bot or len(self._noted) >= KEPT_MAX:
            return
        if (noted := (session.account.id, call[:_TEXT_MAX], error, detail[:_TEXT_MAX])) not in self._noted:
            self._noted.add(noted)
            self._services.signals.send("bot refused", noted[0], self._services.time_ms(), *noted[1:])

    def tick(self) -> None:
        self._noted.clear()
        for bot in self.by_bot.keys() - self._services.replica.state.bots.by_id.keys():
            del self.by_bot[bot]

    def _on_signal(self, bot: int, time_ms: int, call: str, error: str, detail: str) -> None:
        earlier = (each for each in self.by_bot.get(bot, ()) if each[1:] != (call, error, detail))
        self.by_bot[bot] = deque((*earlier, Refusal(time_ms, call, error, detail)), maxlen=KEPT_MAX)
