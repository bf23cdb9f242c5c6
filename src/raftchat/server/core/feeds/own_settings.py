"""An account's time zone, quiet hours and choices of notifications."""

from __future__ import annotations

from typing import Annotated, Any

from raftchat.chat.accounts.profiles import ProfileChanged
from raftchat.chat.accounts.settings import PersonSettingsChanged
from raftchat.chat.attention.quiet import QuietChanged
from raftchat.server.core.feeds.feed import AccountEventFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.views.accounts import settings_json


class OwnSettingsFrame(Frame):
    meaning = "`GET /me/settings`, because the account changed its settings or profile. It has no `RoomName`."
    settings: Annotated[Any, Rule(schema=api.ref("OwnSettings"))]


class OwnSettingsFeed(AccountEventFeed):
    flag, frames, events = "settings", (OwnSettingsFrame,), (ProfileChanged, QuietChanged, PersonSettingsChanged)
    note = "Those of the account need a login."

    def tell(self, account: int, events: list[Any]) -> None:
        self.send(account, OwnSettingsFrame(settings_json(self._services, account)), room=None)
