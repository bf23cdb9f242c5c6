"""The settings of rooms."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, Any

from raftchat.chat.rooms.settings import SettingsChanged
from raftchat.server.core.feeds.feed import RoomValueFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule


class RoomSettingsFrame(Frame):
    meaning = "`GET /rooms/{room}/settings`, after a change (also after `since`)."
    room_name: str
    settings: Annotated[Any, Rule(schema=api.ref("RoomSettings"))]
    aliases: Annotated[list[str], Rule("The present and former titles that work like the room's name.")]


class RoomSettingsFeed(RoomValueFeed):
    flag, frames, event = "settings", (RoomSettingsFrame,), SettingsChanged

    def frame_of(self, key: bytes) -> Frame:
        state = self._services.replica.state
        return RoomSettingsFrame(key.decode(), state.room_settings.get(key), state.aliases.of(key))

    def changed_after(self, index: int) -> Iterable[bytes]:
        return self._services.replica.state.room_settings.changed_after(index)
