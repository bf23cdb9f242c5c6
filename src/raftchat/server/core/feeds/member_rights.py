"""The team's switches for members, as they apply to a socket's account."""

from __future__ import annotations

from typing import Annotated

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.externals import ExternalChanged
from raftchat.chat.team.member_rights import Switches, SwitchesSet
from raftchat.server.core.feeds.feed import AccountFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services


class MemberRights(Shape):
    rooms: Annotated[bool, Rule("The creator of a public room may retitle and archive it.")]
    invites: Annotated[bool, Rule("Members may invite people.")]
    emoji: Annotated[bool, Rule("Members may add emoji, and replace or remove their own.")]


class MemberRightsFrame(Frame):
    meaning = "the switches of `GET /me/rights`, after the login and after each change."
    member_rights: MemberRights


class MemberRightsFeed(AccountFeed):
    flag, frames = "rights", (MemberRightsFrame,)
    events = (SwitchesSet, ExternalChanged)
    note = "It needs a login that is not limited to rooms."

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._sent: dict[Subscription, Switches] = {}

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        self._send_change(subscription, session)

    def closed(self, subscription: Subscription) -> None:
        super().closed(subscription)
        self._sent.pop(subscription, None)

    def applied(self, applied: Slice) -> None:
        if any(applied.events(kind) for kind in (SwitchesSet, ExternalChanged)):
            for subscription, session in [each for own in self._by_account.values() for each in own.items()]:
                self._send_change(subscription, session)

    def _send_change(self, subscription: Subscription, session: Session) -> None:
        """Send the account's rights only if they changed, so an external person does not notice the team's changes."""
        switches = self._services.replica.state.member_rights.switches_for(session.account)
        if session.rooms is None and self._sent.get(subscription) != switches:
            self._sent[subscription] = switches
            subscription.send(MemberRightsFrame(MemberRights(*switches)))
