"""Writes slash commands and interactions to a bot's socket, and waits for their acknowledgements."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass
from typing import Any

import orjson
from starlette.types import Scope

from raftchat.server.core.services import bot_calls
from raftchat.server.core.services.fanout.hub import text_frame
from raftchat.server.drivers.slack.shapes import Json, Shapes
from raftchat.server.drivers.websocket.protocol import SocketProtocol

Awaited = dict[tuple[int, str], asyncio.Future[Any]]
"""Pending acknowledgements, by bot and envelope.

A worker's sockets share it: a client may acknowledge on a new socket what an old one got.
"""


@dataclass
class SocketTransport:
    socket: SocketProtocol
    scope: Scope
    shapes: Shapes
    awaited: Awaited

    async def is_reading(self) -> bool:
        return await self.socket.is_reading(bot_calls.READING_S)

    async def ask(self, envelope: str, kind: str, payload: Json) -> Json:
        key = self.shapes.session.account.id, envelope
        answered = self.awaited[key] = asyncio.get_running_loop().create_future()
        frame = {"envelope_id": envelope, "type": kind, "accepts_response_payload": kind != "events_api"}
        self.socket.write(text_frame(orjson.dumps(frame | {"payload": payload})))
        try:
            answer = await asyncio.wait_for(answered, bot_calls.ANSWER_S)
        finally:
            del self.awaited[key]
        return answer if isinstance(answer, dict) else {}

    def acknowledge(self, envelope: str, payload: Any) -> None:
        if (waiting := self.awaited.get((self.shapes.session.account.id, envelope))) is not None and not waiting.done():
            waiting.set_result(payload)
