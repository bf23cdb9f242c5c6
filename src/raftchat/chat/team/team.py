"""What the chat state keeps about the team. The limits are not settings: nodes with different values would diverge."""

from __future__ import annotations

from typing import Any, NamedTuple

from raftchat.chat.accounts import Accounts
from raftchat.chat.commands import typed_row

INVITES_MAX = 1_000
"""Expired and used-up invites stay until their place is needed, so that their links can say what happened."""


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

    def refusal(self, accounts: Accounts, time_ms: float) -> str | None:
        """Why it creates no account at that log time. A former administrator's links must not let them back in."""
        if not accounts.may_administer(self.by):
            return "invite_invalid"
        if 0 < self.uses <= self.used:
            return "invite_used_up"
        return "invite_expired" if self.expires_ms <= time_ms else None


class TeamChanged(NamedTuple):
    """An event: the team's name or whether it is closed was set, to these values."""

    name: str
    closed: bool


class Team:
    def __init__(self) -> None:
        self.name = ""
        self.closed = False
        """Only accounts get in, as with `--auth required` on every node."""
        self.setup_code = ""
        """Creates the first administrator, and is worthless afterwards. It is not hashed, as every node prints it."""
        self.invites: dict[str, Invite] = {}
        """By the digest of the code, oldest first."""

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return any(self.to_json().values())

    def forget_room(self, key: bytes) -> None:
        """A later room of this name is not the one that an invite was made for."""
        name = key.decode(errors="replace")
        for invite in self.invites.values():
            while name in invite.rooms:
                invite.rooms.remove(name)

    def forget_former_admins(self, accounts: Accounts) -> None:
        """Their invites must not come back with their role."""
        self.invites = {digest: each for digest, each in self.invites.items() if accounts.may_administer(each.by)}

    def to_json(self) -> dict[str, Any]:
        return {
            "Name": self.name,
            "Setup": self.setup_code,
            "Invites": [(digest, *invite) for digest, invite in self.invites.items()],
            # An open team must give the same bytes as on nodes of feature level 2.
            **({"Closed": True} if self.closed else {}),
        }

    @classmethod
    def from_json(cls, document: dict[str, Any]) -> Team:
        """The inverse of `to_json`. Raises ValueError, KeyError or TypeError on malformed input."""
        team = cls()
        team.name, team.setup_code = typed_row([document["Name"], document["Setup"]], str, str)
        (team.closed,) = typed_row([document.get("Closed", False)], bool)
        for row in document["Invites"]:
            digest, *members = typed_row(row, str, *[int] * 6, list)
            team.invites[digest] = Invite(*members)
        return team
