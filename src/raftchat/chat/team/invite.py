"""An invite link, as the chat state keeps it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.rooms.merging import merge_line
from raftchat.chat.team.member_rights import is_full_member

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

INVITES_MAX = 20_000
"""Valid at a time."""
INVITES_KEPT = 1_000
"""Among so many, expired and used-up invites stay, so that their links can say what happened."""
MEMBER_INVITES_MAX = 10
"""How many valid invites one member can have at a time."""
MEMBER_USES_MAX = 25
"""The most accounts that a member's invite can create."""
MEMBER_DAYS_MAX = 30
"""The most days for which a member's invite can be valid."""
MEMBER_LIFETIME_MS = MEMBER_DAYS_MAX * 86_400_000


def member_may_add_to(state: ChatState, account: int, room: str, *, external: bool) -> bool:
    """Whether a member may invite to this room. Its owners may, and anybody may invite colleagues to a public room."""
    key = room.encode()
    return state.owns(account, key) or not (external or key in state.access.rooms)


def is_confidential(state: ChatState, rooms: Iterable[str], *, external: bool) -> bool:
    """Whether such an invite is for one person, unless more are asked for."""
    return external or any(room.encode() in state.access.rooms for room in rooms)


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
    by_member: bool = False
    """Whether a member created the invite, and not an administrator."""
    mailed_to: str = ""
    """The one address that has its link, until the invite is used. From feature level 6 on."""

    @property
    def is_used_up(self) -> bool:
        return 0 < self.uses <= self.used

    @property
    def ends_ms(self) -> int:
        """The log time at which the invite expires, or 0 if it is used up."""
        return 0 if self.is_used_up else self.expires_ms

    def stored(self) -> tuple[object, ...]:
        """Return the invite's row for a snapshot. Unused newer fields are left out, as older nodes do."""
        return self if self.mailed_to else self[:-1] if self.by_member else self[:-2] if self.external else self[:-4]

    def is_void(self, accounts: Accounts) -> bool:
        """Whether the invite no longer works because its creator has lost the role that let them invite."""
        return not (is_full_member(accounts.by_id.get(self.by)) if self.by_member else accounts.may_administer(self.by))

    def open_rooms(self, state: ChatState) -> list[str]:
        """Return the invite's rooms as they are after merges, without those that its creator may no longer grant."""
        return list(
            dict.fromkeys(self._after_merges(state, room) for room in self.rooms if self._may_grant(state, room))
        )

    def _may_grant(self, state: ChatState, room: str) -> bool:
        return not self.by_member or member_may_add_to(state, self.by, room, external=self.external)

    def _after_merges(self, state: ChatState, room: str) -> str:
        """Follow the room's merges as far as the invite may lead.

        It leads to a private room only from a confidential one, since any other link may have been given to anybody.
        A room that became private after it was chosen, by the invite or by the merge, is no longer the one meant.
        """
        private, seen = state.access.rooms, {room}
        if room.encode() in private and private[room.encode()].made_ms > self.created_ms:
            return room
        while (line := merge_line(state, room.encode())) and (target := line.target.decode()) not in seen:
            there = private.get(line.target)
            is_meant = there is None or (there.members and there.made_ms <= line.time_ms)
            is_fit = there is None or is_confidential(state, (room,), external=self.external)
            if not (is_meant and is_fit and self._may_grant(state, target)):
                break
            seen.add(room := target)
        return room

    def refusal(self, accounts: Accounts, time_ms: float) -> str | None:
        """Why it creates no account at that log time. A former administrator's links must not let them back in."""
        if self.is_void(accounts):
            return "invite_invalid"
        if self.is_used_up:
            return "invite_used_up"
        return "invite_expired" if self.expires_ms <= time_ms else None
