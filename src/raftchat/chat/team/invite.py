"""An invite link, as the chat state keeps it."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.accounts.accounts import Accounts

INVITES_MAX, OLD_INVITES_MAX = 20_000, 1_000
"""Valid at a time."""
INVITES_KEPT = 1_000
"""Among so many, expired and used-up invites stay, so that their links can say what happened."""


class Invite(NamedTuple):
    id: int
    """Index of the entry that created it."""
    by: int
    """As `By.account`."""
    created_ms: int
    expires_ms: int
    """Log time."""
    uses: int
    """0: no limit."""
    used: int
    rooms: list[str]
    external: bool = False
    """It creates external accounts."""
    until_ms: int = 0
    """Their `Account.until_ms`. The invite expires by then."""

    def refusal(self, accounts: Accounts, time_ms: float) -> str | None:
        """Why it creates no account at that log time. A former administrator's links must not let them back in."""
        if not accounts.may_administer(self.by):
            return "invite_invalid"
        if 0 < self.uses <= self.used:
            return "invite_used_up"
        return "invite_expired" if self.expires_ms <= time_ms else None
