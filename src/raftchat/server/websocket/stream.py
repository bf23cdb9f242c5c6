"""The ASGI application of `/ws`: runs a WebSocket from handshake and login to its close.

`resume.py` sends history, `server/services/fanout/` sends live messages, and `posts.py` handles the client's posts.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import ExitStack, closing, suppress
from typing import NamedTuple

import orjson
from starlette.types import Receive, Scope, Send

from raftchat.chat.errors import Refused
from raftchat.chat.text import room_key
from raftchat.server.access.identity import Credential, credential_in, digest_of, identify, session_or_guest
from raftchat.server.access.origins import require_origin
from raftchat.server.access.respond import reject_socket
from raftchat.server.access.rights import covers, require_rooms, settle_guest
from raftchat.server.http.problems import Problem, no_leader, refused_name
from raftchat.server.http.query import Query
from raftchat.server.services.fanout.hub import Detail, Rooms, text_frame
from raftchat.server.services.services import Services
from raftchat.server.services.sockets.account_frames import ACCOUNT_FRAMES, AccountFrame
from raftchat.server.services.sockets.socket_login import POLICY_VIOLATION, SocketLogin
from raftchat.server.websocket.answers import SocketAnswers
from raftchat.server.websocket.marks import MarkBatches, SocketMarks
from raftchat.server.websocket.optional_frames import OptionalFrames
from raftchat.server.websocket.posts import SocketPosts, WaitingBytes, is_token, token_of
from raftchat.server.websocket.protocol import EXTENSION, INTERNAL_ERROR, TRY_AGAIN_LATER, SocketProtocol
from raftchat.server.websocket.resume import Resume, go_live, reset_frame
from raftchat.server.websocket.social import SocketSocial

log = logging.getLogger(__name__)

HEARTBEAT_MAX_S = 60


class _StreamOptions(NamedTuple):
    rooms: Rooms
    since: int | None
    """None: from now on."""
    epoch: int | None
    """The epoch that `since` belongs to. 0: the client does not know it. None: not given."""
    login: bool
    """The first frame must be a token."""
    me: bool
    team: bool
    heartbeat_s: int | None
    conversation: bool
    settings: bool
    presence: bool
    pictures: bool
    people: bool
    compact: bool
    account_frames: list[AccountFrame]


class Stream:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._open = 0
        self._waiting_bytes = WaitingBytes()
        self._marks = MarkBatches(services)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        services = self._services
        await receive()  # websocket.connect
        try:
            if self._open >= services.config.sockets_max:
                raise Problem("too_many_sockets", "This worker has reached its limit of WebSockets.")
            options = self._options(Query(scope["query_string"], services.config))
            # Entries that are replayed at start must not be sent as live messages.
            await services.wait_applied(0)
            require_origin(services, scope)
            credential = credential_in(services, scope)
            session = await session_or_guest(services, credential)
            require_rooms(session, options.rooms)
            if session is None and not options.login and services.is_ready:
                with suppress(Problem):  # Without a leader, a guest may listen to what this node has.
                    await settle_guest(services)
            reset = await self._reset(options)
        except Problem as problem:
            await reject_socket(send, problem)
            return
        socket: SocketProtocol = scope["extensions"][EXTENSION]
        if options.conversation:
            socket.conversation = Detail.COMPACT if options.compact else Detail.WHOLE
        await send({"type": "websocket.accept"})
        services.counters.sockets_opened += 1
        self._open += 1
        login = SocketLogin(services.logins, socket)
        try:
            if session is not None:
                login.begin(session)
            elif options.login or services.auth == "required":
                if not await self._first_frame(socket, login, receive, options):
                    return
                reset = await self._reset(options)
            else:
                login.listen_as_guest()
            await self._serve(scope, receive, login, options, reset)
        except Problem as problem:
            socket.end(TRY_AGAIN_LATER, problem.code)
        finally:
            self._open -= 1
            login.forget()
            if socket.lagged:
                services.counters.sockets_lagged += 1

    async def _serve(
        self, scope: Scope, receive: Receive, login: SocketLogin, options: _StreamOptions, reset: str | None
    ) -> None:
        """Start the frames that the socket asked for, and handle its own until it closes. Raises Problem."""
        services = self._services
        socket: SocketProtocol = scope["extensions"][EXTENSION]
        since = options.since if options.since is not None and reset is None else services.replica.applied_index
        posts = SocketPosts(services, socket, login, scope.get("client"), self._waiting_bytes)
        with ExitStack() as cleanup:
            cleanup.callback(services.audience.unsubscribe, socket)
            cleanup.callback(services.reactions.discard, socket)
            history = self._feed(socket, login, options, since, reset, posts.answers)
            if history is not None:
                cleanup.callback(history.cancel)
            social = cleanup.enter_context(closing(SocketSocial(services, socket, options.rooms, login)))
            social.begin(
                since,
                topics=options.conversation,
                settings=options.settings,
                presence=options.presence,
                compact=options.compact,
            )
            optional = cleanup.enter_context(closing(OptionalFrames(services, socket, options.rooms, history)))
            if options.pictures:
                optional.follow_pictures(compact=options.compact)
            if options.team:
                optional.follow_team()
            if options.heartbeat_s is not None:
                optional.send_heartbeats(options.heartbeat_s)
            cleanup.callback(services.account_sockets.unwatch, socket)

            def follow_account() -> None:
                if options.people:
                    optional.follow_people(login.session)
                if login.session is not None and options.me:
                    optional.follow_account(login.session, since)
                if login.session is not None and options.account_frames:
                    services.account_sockets.watch(socket, login.session, options.rooms, options.account_frames)

            follow_account()
            take_mark = SocketMarks(self._marks, socket, login, optional.send_record).take if options.compact else None
            socket.shortcut = take_mark
            cleanup.callback(setattr, socket, "shortcut", None)
            while (payload := await _next_frame(receive)) is not None:
                if is_token(payload):
                    socket.shortcut = None  # The marks that follow belong to the new login.
                    await posts.caught_up()
                    await self._log_in(socket, login, payload, options)
                    social.logged_in()
                    follow_account()
                    socket.shortcut = take_mark
                elif not social.take(payload) and not (take_mark and take_mark(payload)):
                    await posts.take(payload)
            await posts.caught_up()

    async def _first_frame(
        self, socket: SocketProtocol, login: SocketLogin, receive: Receive, options: _StreamOptions
    ) -> bool:
        """Wait for a token. Returns False if the socket is closed."""
        try:
            async with asyncio.timeout(self._services.config.socket_login_timeout_ms / 1000):
                if (payload := await _next_frame(receive)) is None:
                    return False
                await self._log_in(socket, login, payload, options)
        except TimeoutError:
            pass
        if login.session is None:
            socket.end(POLICY_VIOLATION, "login_required")
        return login.session is not None and not socket.is_closing

    async def _log_in(
        self, socket: SocketProtocol, login: SocketLogin, payload: str | bytes, options: _StreamOptions
    ) -> None:
        """Log in if the frame is a token. An invalid token closes the socket."""
        try:
            token = token_of(payload)
            if token is None:
                return
            session = await identify(self._services, Credential(digest_of(token)))
            if options.login or self._services.auth == "required":
                require_rooms(session, options.rooms)
        except Problem as problem:
            socket.end(TRY_AGAIN_LATER if problem.status == 503 else POLICY_VIOLATION, problem.code)
            return
        login.begin(session)
        if not covers(session, options.rooms):
            login.listen_as_guest()
        self._services.audience.logged_in(socket)
        socket.write(text_frame(orjson.dumps({"Login": {"User": session.account.name}})))

    def _feed(
        self,
        socket: SocketProtocol,
        login: SocketLogin,
        options: _StreamOptions,
        since: int,
        reset: str | None,
        answers: SocketAnswers,
    ) -> asyncio.Task[None] | None:
        """Send `Hello` and `Reset` as needed, then subscribe the socket or start the task that sends history."""
        services = self._services
        replica = services.replica
        hello = {"Epoch": replica.epoch, "Since": since}
        if options.heartbeat_s is not None:
            hello |= {"Heartbeat": options.heartbeat_s, "Ready": services.is_ready}
        if options.compact:
            hello["Compact"] = True
        if options.compact or (options.epoch, options.since, options.heartbeat_s) != (None, None, None):
            socket.write(text_frame(orjson.dumps({"Hello": hello})))
        if reset is not None:
            socket.write(reset_frame(reset, since, replica.epoch))
        if since == replica.applied_index:
            go_live(services, socket, options.rooms, login)
            return None
        # Set before any post is read, so that its `Ack` follows the history.
        answers.history_sent(since)
        resume = Resume(services, socket, options.rooms, since, login, answers)
        return asyncio.get_running_loop().create_task(self._resume(socket, resume))

    async def _resume(self, socket: SocketProtocol, resume: Resume) -> None:
        try:
            await resume.run()
        except Exception as error:
            log.error("History cannot be read: %s", error, extra={"error": type(error).__name__})
            socket.end(INTERNAL_ERROR, "this node cannot read its log")

    async def _reset(self, options: _StreamOptions) -> str | None:
        """The `Reset` reason if `since` is unusable. Otherwise None, once `since` is applied. Raises Problem."""
        services = self._services
        if options.since is None:
            return None
        if options.epoch and options.epoch != services.replica.epoch:
            return "epoch"
        if options.since > services.replica.applied_index:
            # This node may be behind, or there is no such ID: the leader knows.
            committed = await services.link.read_index()
            if committed == 0:
                raise no_leader()
            if options.since > committed:
                return "ahead"
            await services.wait_applied(options.since)
        return None

    def _options(self, query: Query) -> _StreamOptions:
        rooms, since, epoch = self._rooms(query), query.position("since"), query.position("epoch")
        heartbeat_s = query.position("heartbeat")
        if heartbeat_s is not None and not 1 <= heartbeat_s <= HEARTBEAT_MAX_S:
            raise Problem("invalid_query", f"heartbeat must be from 1 to {HEARTBEAT_MAX_S} seconds.")
        return _StreamOptions(
            rooms,
            since,
            epoch,
            query.flag("login"),
            query.flag("me"),
            query.flag("team"),
            heartbeat_s,
            query.flag("conversation"),
            query.flag("settings"),
            query.flag("presence"),
            query.flag("pictures"),
            query.flag("people"),
            query.flag("compact"),
            [frame for flag, frame in ACCOUNT_FRAMES.items() if query.flag(flag)],
        )

    def _rooms(self, query: Query) -> Rooms:
        names = query.all("room")
        if not names:
            return None
        if len(names) > self._services.config.socket_rooms_max:
            raise Problem("invalid_query", f"At most {self._services.config.socket_rooms_max} rooms can be given.")
        try:
            return frozenset(room_key(name, self._services.config) for name in names)
        except Refused as refused:
            raise refused_name(refused) from None


async def _next_frame(receive: Receive) -> str | bytes | None:
    """None: the socket has closed."""
    message = await receive()
    if message["type"] == "websocket.disconnect":
        return None
    payload: str | bytes = message["bytes"] if message.get("text") is None else message["text"]
    return payload
