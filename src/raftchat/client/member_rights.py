"""The client's calls about what members may do."""

from __future__ import annotations

from dataclasses import dataclass

from raftchat.client.connection import Connection, only_given


@dataclass(frozen=True, slots=True)
class MemberRights:
    """Whether members may retitle and archive the public rooms that they created, invite people, and add emoji."""

    rooms: bool
    invites: bool
    emoji: bool


@dataclass(frozen=True, slots=True)
class OwnRights(MemberRights):
    """The team's switches as they apply to your account, with the rooms and emoji that they let you change."""

    own_rooms: tuple[str, ...]
    own_emoji: tuple[str, ...]


class MemberRightsCalls(Connection):
    async def member_rights(self) -> MemberRights:
        """Return what members may do. For administrators."""
        answer = await self._get("/team/member-rights")
        return MemberRights(answer["Rooms"], answer["Invites"], answer["Emoji"])

    async def set_member_rights(
        self, *, rooms: bool | None = None, invites: bool | None = None, emoji: bool | None = None
    ) -> None:
        """Set what members may do. For administrators. `invites=False` also revokes all invites of members."""
        change = only_given({"Rooms": rooms, "Invites": invites, "Emoji": emoji})
        await self._request("PUT", "/team/member-rights", json=change)

    async def my_rights(self) -> OwnRights:
        """Return what the team's switches for members let your account do."""
        answer = await self._get("/me/rights")
        own = tuple(answer["OwnRooms"]), tuple(answer["OwnEmoji"])
        return OwnRights(answer["Rooms"], answer["Invites"], answer["Emoji"], *own)
