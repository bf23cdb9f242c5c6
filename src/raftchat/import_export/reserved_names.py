"""Reserves the room names of raft-chat's own export, so that an import makes none of them more public.

Programs and tabs go on posting to the names that they know. So a private name never becomes a public room's, and a name
whose room is gone stays private, or keeps its settings.
"""

from __future__ import annotations

from raftchat.chat.commands import remove_room
from raftchat.chat.errors import Refused
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.settings.declared import RoomSettings
from raftchat.chat.settings.texts import fitted_title
from raftchat.chat.text import room_key
from raftchat.import_export.model import Lose, Room
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.settings import merged
from raftchat.import_export.stand_ins import StandIns


class ReservedNames:
    def __init__(self, log: NewLog, stand_ins: StandIns, rooms: list[Room], lose: Lose) -> None:
        """`rooms`: those of raft-chat's own exports, and their reserved names."""
        self._log, self._stand_ins, self._rooms, self._lose = log, stand_ins, rooms, lose
        self.private = {room.name.encode() for room in rooms if room.kind != "public"}
        """No public room may get one of these keys."""
        self.added: dict[bytes, Room] = {}

    def add_unused(self) -> None:
        """Reserve the names that no room has got. Call it after the last room."""
        for room in sorted(self._rooms, key=lambda each: each.kind == "public"):
            try:
                key = room_key(room.name, self._log.config)
            except Refused:
                continue  # Nobody can post to such a name.
            if self._log.state.is_listed(key):
                continue
            self.added[key] = room
            if room.kind == "public":
                self._keep_settings(key, room)
            elif refusal := self._stand_ins.make_private(key):
                self._lose(f"private name of a deleted room, which is now free: {refusal}", room.name)

    def _keep_settings(self, key: bytes, room: Room) -> None:
        """Give settings to a name without a room: make the room, set them, and remove it as retention would."""
        # Retention forgets the settings of an archived room.
        given = room.settings | {"Title": fitted_title(room.settings.get("Title", "")), "Archived": False}
        if values := merged(RoomSettings, [given], self._lose, room.name):
            post = self._log.append_post(key, encode_post("", ""))
            self._log.append(ChangeSettings.of(values).command(key), "settings of an emptied room", room.name)
            self._log.commit(remove_room(key, post), "removal of an emptied room", room.name)
