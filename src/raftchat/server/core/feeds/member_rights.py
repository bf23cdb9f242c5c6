"""The team's switches for members, as they apply to a socket's account, and the public rooms that it owns."""

from __future__ import annotations

from typing import Annotated

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.rooms.access import AccessChanged
from raftchat.chat.rooms.owners import OwnerChanged
from raftchat.chat.team.member_rights import Switches, SwitchesSet
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services


class MemberRights(Shape):
    invites: Annotated[bool, Rule("Members may invite people.")]
    emoji: Annotated[bool, Rule("Members may add emoji, and replace or remove their own.")]

    @classmethod
    def of(cls, switches: Switches) -> MemberRights:
        return MemberRights(switches.invites, switches.emoji)


OwnRooms = Annotated[list[str], Rule("The public rooms that the account owns.")]


class MemberRightsFrame(Frame):
    meaning = "the switches and rooms of `GET /me/rights`, after the login and after each change."
    member_rights: MemberRights
    own_rooms: OwnRooms


class MemberRightsFeed(AccountFeed):
    flag, frames = "rights", (MemberRightsFrame,)
    events = (SwitchesSet, ExternalChanged, OwnerChanged, AccessChanged)
    note = "It needs a login that is not limited to rooms."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._sent: dict[Subscription, MemberRightsFrame] = {}

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        self._send_change(subscription, session)

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        self._sent.pop(subscription, None)

    def applied(self, applied: Slice) -> None:
        accounts = {change.account for change in applied.events(OwnerChanged)}
        # Moving a room to the trash, or restoring it, changes what its owners own.
        accounts.update(*(self._services.replica.state.owners.of(each.key) for each in applied.events(AccessChanged)))
        if any(applied.events(kind) for kind in (SwitchesSet, ExternalChanged)):
            accounts.update(self._by_account)
        for subscription, session in [each for id in accounts for each in self._by_account.get(id, {}).items()]:
            self._send_change(subscription, session)

    def _send_change(self, subscription: Subscription, session: Session) -> None:
        """Send the account's rights only if they changed, so an external person does not notice the team's changes."""
        state = self._services.replica.state
        rooms = [key.decode() for key in state.owners.rooms_of(state, session.account.id)]
        frame = MemberRightsFrame(MemberRights.of(state.member_rights.switches_for(session.account)), rooms)
        if session.rooms is None and self._sent.get(subscription) != frame:
            self._sent[subscription] = frame
            subscription.send(frame)
