"""The team's name, whether it is closed, and whether devices may keep its messages."""

from __future__ import annotations

from msgspec import UNSET, UnsetType

from raftchat.chat.mail.settings import MailSwitched
from raftchat.chat.team.devices import KeepOnDevicesChanged
from raftchat.chat.team.team import Team, TeamChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.visibility import is_closed


class TeamState(Shape):
    name: str
    closed: bool | UnsetType = UNSET
    keep_on_devices: bool | UnsetType = UNSET
    mail: bool | UnsetType = UNSET


class TeamFrame(Frame):
    meaning = (
        "the team's name, at the start and after each change. `Closed`, `KeepOnDevices` and `Mail` are as in"
        " `GET /team/profile`, and are left out while they are false."
    )
    team: TeamState


class TeamFeed(Feed):
    flag, frames = "team", (TeamFrame,)
    events = (TeamChanged, KeepOnDevicesChanged, MailSwitched)
    stage = Stage.FIRST  # A guest learns that the team is closed before that closes the guest's socket.

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        subscription.send(self._frame(self._services.replica.state.team))

    def applied(self, applied: Slice) -> None:
        for team in (changes := applied.events(TeamChanged)):
            self._broadcast(self._frame(team))
        if not changes and any(map(applied.events, (KeepOnDevicesChanged, MailSwitched))):
            self._broadcast(self._frame(self._services.replica.state.team))

    def _frame(self, team: Team | TeamChanged) -> TeamFrame:
        state = self._services.replica.state
        may_keep, sends_mail = state.devices.may_keep(state), state.mail_settings.is_on
        closed = is_closed(self._services.replica.state, self._services.config)
        return TeamFrame(TeamState(team.name, closed or UNSET, may_keep or UNSET, sends_mail or UNSET))
