"""The ASGI application of `/slack/socket`: takes a ticket, and runs the socket until it closes."""

from __future__ import annotations

import asyncio
from collections import Counter
from functools import partial
from typing import Any

import orjson
from starlette.types import Receive, Scope, Send

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_places import Connect
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import SESSION, digest_of
from raftchat.server.core.access.respond import reject_socket
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.bot_sockets import BotSockets
from raftchat.server.core.services.fanout.hub import text_frame
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.delivery.requests import Requests
from raftchat.server.drivers.slack.responses import find_pass
from raftchat.server.drivers.slack.shapes import Shapes
from raftchat.server.drivers.slack.socket_mode.connection import Connection
from raftchat.server.drivers.slack.socket_mode.transport import Awaited, SocketTransport
from raftchat.server.drivers.slack.web_api import base_url_of
from raftchat.server.drivers.websocket.protocol import EXTENSION, SocketProtocol
from raftchat.server.drivers.websocket.socket_login import SocketLogin
from raftchat.server.drivers.websocket.sockets import OpenSockets

SOCKETS_MAX = 10
"""Of one bot on one worker. Slack allows as many in all."""


class Sockets:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._requests = Requests(services)
        self._awaited: Awaited = {}
        self._connections: set[Connection] = set()
        self._open: Counter[int] = Counter()
        """By bot, from the handshake on."""
        services.replica.subscribe(self._wake, posts_too=self._connections)
        BotSockets.of(services).counters["socket mode"] = lambda bot: sum(each.bot == bot for each in self._connections)

    def _wake(self, applied: Slice) -> None:
        for connection in self._connections:
            connection.woken.set()

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        services = self._services
        await receive()  # websocket.connect
        try:
            ticket, session = await self._ticket(scope)
        except Problem as problem:
            await reject_socket(send, problem)
            return
        scope[SESSION] = session
        bot = session.account.id
        place = services.replica.state.bot_places.by_bot.get(bot)
        has_predecessor = place is not None and place.holder > 0
        self._open[bot] += 1
        try:
            holder = await commit_account_change(services, None, Connect(bot, ticket).command())
        except Problem as problem:
            await reject_socket(send, problem)
        else:
            await send({"type": "websocket.accept"})
            with services.faults.contained("serving a bot's socket", scope["extensions"][EXTENSION].fail):
                await self._serve(scope, receive, session, holder, has_predecessor=has_predecessor)
        finally:
            self._open -= Counter([bot])

    async def _ticket(self, scope: Scope) -> tuple[str, Session]:
        """The digest of the request's ticket, and the session of its bot. Raises Problem."""
        services = self._services
        secret = "".join(Query(scope["query_string"], services.config).all("ticket"))
        await services.wait_current()
        if (found := find_pass(services, secret)) is None or not found[0].is_ticket:
            raise Problem("token_invalid", "This URL was used, or has expired. apps.connections.open gives a new one.")
        if self._open[found[0].bot] >= SOCKETS_MAX:
            raise Problem("too_many_sockets", f"This bot has {SOCKETS_MAX} sockets here already.")
        return digest_of(secret.encode()).hex(), found[1]

    async def _serve(
        self, scope: Scope, receive: Receive, session: Session, holder: int, *, has_predecessor: bool
    ) -> None:
        services = self._services
        socket: SocketProtocol = scope["extensions"][EXTENSION]
        socket.allow_messages(services.config.hook_body_size_max_bytes)  # An acknowledgement may carry an answer.
        services.counters.sockets_opened += 1
        base_url = "".join(Query(scope["query_string"], services.config).all("base")) or base_url_of(services, scope)
        shapes = Shapes(services, session, base_url)
        transport = SocketTransport(socket, scope, shapes, self._awaited)
        take = partial(self._requests.take, transport)
        connection = Connection(services, socket, session, shapes, holder, take)
        login = SocketLogin(OpenSockets.of(services).logins, socket)
        login.begin(session)
        about = {"connection_info": {"app_id": ids.app_id(connection.bot)}, "debug_info": {"host": "raft-chat"}}
        socket.write(text_frame(orjson.dumps({"type": "hello", "num_connections": 1 + has_predecessor, **about})))
        self._connections.add(connection)
        running = asyncio.create_task(connection.run(has_predecessor=has_predecessor))
        try:
            while (message := await receive())["type"] != "websocket.disconnect":
                if isinstance(envelope := (frame := _object(message.get("text"))).get("envelope_id"), str):
                    connection.acknowledge(envelope)
                    transport.acknowledge(envelope, frame.get("payload"))
        finally:
            running.cancel()
            self._connections.remove(connection)
            login.forget()
            socket.on_pong = None
        await connection.report(closed=True)


def _object(text: str | None) -> dict[str, Any]:
    """Empty for anything else. Slack ignores such frames too."""
    try:
        return frame if isinstance(frame := orjson.loads(text or ""), dict) else {}
    except orjson.JSONDecodeError:
        return {}
