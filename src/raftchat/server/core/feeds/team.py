"""The team's name, whether it is closed, and its public settings."""

from __future__ import annotations

from typing import Any

from msgspec import UNSET, UnsetType

from raftchat.chat.mail.settings import MailSwitched
from raftchat.chat.settings.declared import TeamSettings
from raftchat.chat.state import ChatState
from raftchat.chat.team.settings import TeamSettingsChanged
from raftchat.chat.team.team import Team, TeamChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.setting_shapes import with_settings
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.visibility import is_closed

PUBLIC = [field for field in TeamSettings.fields().values() if field.setting.is_public]


def public_settings(state: ChatState) -> dict[str, Any]:
    """Return the values of `PUBLIC`, by their attributes."""
    return {field.attribute: getattr(state.team_settings.current, field.attribute) for field in PUBLIC}


@with_settings(PUBLIC, is_partial=True)
class TeamState(Shape):
    name: str
    closed: bool | UnsetType = UNSET
    mail: bool | UnsetType = UNSET


class TeamFrame(Frame):
    meaning = (
        "the team's name, at the start and after each change. The other fields are as in `GET /team/profile`, and"
        " are left out while they are false."
    )
    team: TeamState


class TeamFeed(Feed):
    flag, frames = "team", (TeamFrame,)
    events = (TeamChanged, TeamSettingsChanged, MailSwitched)
    stage = Stage.FIRST  # A guest learns that the team is closed before that closes the guest's socket.

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        subscription.send(self._frame(self._services.replica.state.team))

    def applied(self, applied: Slice) -> None:
        for team in (changes := applied.events(TeamChanged)):
            self._broadcast(self._frame(team))
        has_news = applied.events(MailSwitched) or any(each.is_public for each in applied.events(TeamSettingsChanged))
        if has_news and not changes:
            self._broadcast(self._frame(self._services.replica.state.team))

    def _frame(self, team: Team | TeamChanged) -> TeamFrame:
        state = self._services.replica.state
        closed, sends_mail = is_closed(state, self._services.config), state.mail_settings.is_on
        public = {attribute: value for attribute, value in public_settings(state).items() if value is not False}
        return TeamFrame(TeamState(team.name, closed or UNSET, sends_mail or UNSET, **public))
