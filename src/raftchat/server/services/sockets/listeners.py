"""The sockets that asked for one kind of frame, and which of them may hear of a room."""

from __future__ import annotations

import orjson

from raftchat.server.services.fanout.hub import Rooms, Sink, text_frame
from raftchat.server.services.sockets.audience import Login
from raftchat.server.services.visibility import RoomVisibility


class Listeners:
    def __init__(self, visibility: RoomVisibility) -> None:
        self._visibility = visibility
        self._sockets: dict[Sink, tuple[Rooms, Login]] = {}

    def add(self, sink: Sink, rooms: Rooms, login: Login) -> None:
        self._sockets[sink] = (rooms, login)

    def discard(self, sink: Sink) -> None:
        self._sockets.pop(sink, None)

    def send(self, key: bytes, frame: dict[str, object], only: Sink | None = None) -> None:
        """Send a frame to the sockets that watch the room and may see it now."""
        data = text_frame(orjson.dumps(frame))
        for sink, (rooms, login) in list(self._sockets.items()) if only is None else [(only, self._sockets[only])]:
            if (rooms is None or key in rooms) and self._visibility.sees(login.session, key):
                sink.write(data)
