"""The team's name, and whether it is closed."""

from __future__ import annotations

from msgspec import UNSET, UnsetType

from raftchat.chat.team.team import TeamChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.applying.applied import Slice, Stage


class TeamState(Shape):
    name: str
    closed: bool | UnsetType = UNSET


class TeamFrame(Frame):
    meaning = "the team's name, at the start and after each change. Only a closed team has `Closed`."
    team: TeamState


class TeamFeed(Feed):
    flag, frames = "team", (TeamFrame,)
    events = (TeamChanged,)
    stage = Stage.FIRST  # A guest learns that the team is closed before that closes the guest's socket.

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        team = self._services.replica.state.team
        subscription.send(TeamFrame(TeamState(team.name, team.closed or UNSET)))

    def applied(self, applied: Slice) -> None:
        for team in applied.events(TeamChanged):
            self._broadcast(TeamFrame(TeamState(team.name, team.closed or UNSET)))
