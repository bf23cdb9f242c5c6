"""Who is using a page at this moment. Pushes to them wait, because they probably see the message there.

Every worker hears it, so a new leader knows it too. It is never stored.
"""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

LASTS_S = 90
"""A page repeats it every minute."""


class ActivePeople(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._signals = services.signals
        self._clock_s = services.clock_s
        self._until_s: dict[int, dict[int, float]] = {}
        """By account and session."""
        services.signals.on("active", self._on_signal, int, int, bool)

    def tell(self, session: Session, *, active: bool) -> None:
        self._signals.send("active", session.account.id, session.id, active)

    def is_active(self, account: int) -> bool:
        return account in self._until_s and max(self._until_s[account].values()) > self._clock_s()

    def _on_signal(self, account: int, session: int, active: bool) -> None:
        now_s = self._clock_s()
        earlier = self._until_s.pop(account, {}).items()
        sessions = {each: until_s for each, until_s in earlier if until_s > now_s and each != session}
        if active:
            sessions[session] = now_s + LASTS_S
        if sessions:
            self._until_s[account] = sessions
