"""One socket's part in topics (`conversation=true`), and in typing and presence (`presence=true`)."""

from __future__ import annotations

import asyncio
import re

import orjson

from raftchat.server.services.fanout.hub import Rooms
from raftchat.server.services.services import Services
from raftchat.server.services.sockets.socket_login import SocketLogin
from raftchat.server.websocket.protocol import SocketProtocol

_TYPING = re.compile(r'\s*\{\s*"Typing"')


class SocketSocial:
    def __init__(self, services: Services, socket: SocketProtocol, rooms: Rooms, login: SocketLogin) -> None:
        self._services = services
        self._socket = socket
        self._rooms = rooms
        self._login = login
        self._presence = False
        self._missed: asyncio.Task[None] | None = None

    def begin(self, since: int, *, topics: bool, presence: bool) -> None:
        if topics:
            self._services.topic_frames.listeners.add(self._socket, self._rooms, self._login)
            replica = self._services.replica
            if since < replica.applied_index:
                self._missed = asyncio.create_task(self._send_topics(replica.state.topics.changed_after(since)))
        if presence:
            self._presence = True
            self._services.typing.listeners.add(self._socket, self._rooms, self._login)
            self.logged_in()

    def logged_in(self) -> None:
        if self._presence and self._login.session is not None:
            self._services.presence.enter(self._socket, self._login.session)

    def take(self, payload: str | bytes) -> bool:
        """Handle the client's frame if it is `Typing`. Returns False for any other, a malformed one too."""
        if not self._presence or not isinstance(payload, str) or not _TYPING.match(payload):
            return False
        try:
            key = orjson.loads(payload)["Typing"]["RoomName"].encode()
        except (ValueError, KeyError, TypeError, AttributeError):
            return False
        if self._login.session is not None and not self._login.revoked:
            self._services.typing.types(self._login.session, key)
        return True

    def close(self) -> None:
        if self._missed is not None:
            self._missed.cancel()
        self._services.topic_frames.listeners.discard(self._socket)
        self._services.typing.listeners.discard(self._socket)
        self._services.presence.leave(self._socket)

    async def _send_topics(self, keys: list[bytes]) -> None:
        for key in keys:
            await self._socket.drained()
            self._services.topic_frames.send(key, self._socket)
