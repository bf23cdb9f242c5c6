"""The ASGI application of `/ws`: runs a WebSocket from handshake and login to its close.

`resume.py` sends history, `server/core/services/fanout/` live messages, and `server/core/feeds/` the optional frames.
`posts.py` handles the client's posts.
"""

from __future__ import annotations

import asyncio
import logging
import re
from contextlib import ExitStack, suppress
from functools import partial
from typing import NamedTuple

import msgspec
import orjson
from msgspec import UNSET
from starlette.types import Receive, Scope, Send

from raftchat._log import LogError
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.errors import Refused
from raftchat.chat.text import room_key
from raftchat.server.core.access.guests import is_too_early
from raftchat.server.core.access.identity import (
    SESSION,
    Credential,
    credential_in,
    digest_of,
    identify,
    session_or_guest,
)
from raftchat.server.core.access.origins import require_origin
from raftchat.server.core.access.proxy_check import ProxyCheck
from raftchat.server.core.access.respond import reject_socket
from raftchat.server.core.access.rights import covers, require_rooms, settle_guest
from raftchat.server.core.feeds.conversation import ConversationFeed
from raftchat.server.core.feeds.feed import Feed, Subscription, declared_feeds
from raftchat.server.core.feeds.focus import ROOMS_MAX, FocusFeed, shown_keys
from raftchat.server.core.feeds.frame import Frame, refuse_unknown_fields
from raftchat.server.core.feeds.me import MeFeed
from raftchat.server.core.feeds.urgent import UrgentFeed
from raftchat.server.core.http.problems import Problem, no_leader, refused_name
from raftchat.server.core.http.query import Query
from raftchat.server.core.services.fanout.hub import Detail, Rooms
from raftchat.server.core.services.room_addresses import may_be_new_title, room_meant
from raftchat.server.core.services.search import reading
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.skipped_ids import kept_before
from raftchat.server.drivers.websocket.acks import SocketAnswers
from raftchat.server.drivers.websocket.calls import BuiltInCallsFeed
from raftchat.server.drivers.websocket.claims import ClaimFeed
from raftchat.server.drivers.websocket.frames import HeartbeatFrame, HelloFrame, LoginFrame, LoginUser, StreamStart
from raftchat.server.drivers.websocket.marks import MarkBatches, SocketMarks
from raftchat.server.drivers.websocket.posts import SocketPosts, WaitingBytes, is_token, token_of
from raftchat.server.drivers.websocket.protocol import EXTENSION, INTERNAL_ERROR, TRY_AGAIN_LATER, SocketProtocol
from raftchat.server.drivers.websocket.resume import Resume, go_live, reset_frame
from raftchat.server.drivers.websocket.socket_login import POLICY_VIOLATION, SocketLogin
from raftchat.server.drivers.websocket.sockets import OpenSockets

log = logging.getLogger(__name__)

HEARTBEAT_MAX_S = 60
_FIRST_FIELD = re.compile(r'\s*\{\s*"(\w+)"')


class _StreamOptions(NamedTuple):
    rooms: Rooms
    since: int | None
    """None: from now on."""
    epoch: int | None
    """The epoch that `since` belongs to. 0: the client does not know it. None: not given."""
    login: bool
    """The first frame must be a token."""
    heartbeat_s: int | None
    compact: bool
    feeds: list[Feed]
    shown: frozenset[bytes]
    """As in `Show`."""


class Stream:
    def __init__(self, services: Services) -> None:
        self._services = services
        # Before the feeds, so that its tick closes the sockets of expired logins before theirs send anything.
        self._sockets = OpenSockets.of(services)
        self._feeds = [feed.of(services) for feed in declared_feeds()]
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
            if any(may_be_new_title(services, session, key) for key in options.rooms or ()):
                with suppress(Problem):  # Without a leader, a socket may listen to what this node has.
                    await services.wait_current()
            options = self._with_rooms_meant(options, session)
            require_rooms(session, options.rooms)
            if session is None and not options.login and services.is_ready:
                with suppress(Problem):  # Without a leader, a guest may listen to what this node has.
                    await settle_guest(services)
            if session is None and is_too_early(services, scope):
                options = options._replace(login=True)
            reset = await self._reset(options)
        except Problem as problem:
            await reject_socket(send, problem)
            return
        socket: SocketProtocol = scope["extensions"][EXTENSION]
        if ConversationFeed.of(services) in options.feeds:
            socket.conversation = Detail.COMPACT if options.compact else Detail.WHOLE
        await send({"type": "websocket.accept"})
        services.counters.sockets_opened += 1
        self._open += 1
        login = SocketLogin(self._sockets.logins, socket)
        try:
            if session is not None:
                login.begin(session)
            elif options.login or services.auth == "required":
                if not await self._first_frame(socket, login, receive, options):
                    return
                options = self._with_rooms_meant(options, login.session)
                reset = await self._reset(options)
            else:
                login.listen_as_guest()
            scope[SESSION] = login.session
            ProxyCheck.of(services).examine(scope, login.session)
            await self._serve(scope, receive, login, options, reset)
        except Problem as problem:
            socket.end(TRY_AGAIN_LATER, problem.code)
        except Exception as error:
            services.faults.note("serving a socket", error)
            socket.fail()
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
        if options.since is not None and (kept_index := self._kept_index(options)) is not None:
            since = min(options.since, kept_index)  # The new epoch has nothing of the ended one beyond that.
        posts = SocketPosts(services, socket, login, scope.get("client"), self._waiting_bytes)
        with ExitStack() as cleanup:
            cleanup.callback(self._sockets.audience.unsubscribe, socket)
            for reactions in self._sockets.reactions.values():
                cleanup.callback(reactions.discard, socket)
            cleanup.callback(services.focuses.discard, socket)
            self._focus(socket, login, options)
            history = self._start_messages(socket, login, options, since, reset, posts.answers)
            if history is not None:
                cleanup.callback(history.cancel)
            subscription = Subscription(socket, login, options.rooms, since, options.compact, history, services.faults)
            cleanup.callback(subscription.close)
            for feed in options.feeds:
                cleanup.callback(feed.detach, subscription)
                feed.attach(subscription)
                _tell_login(subscription, [feed])
            if options.heartbeat_s is not None:
                subscription.start(self._send_heartbeats(subscription, options.heartbeat_s))
            send_record = partial(MeFeed.of(services).send_record, subscription)
            take_mark = SocketMarks(self._marks, socket, login, send_record).take if options.compact else None
            takers = {shape.name(): (feed, shape) for feed in options.feeds for shape in feed.takes}

            def take_at_once(payload: str | bytes) -> bool:
                with services.faults.contained("handling a client's frame", socket.fail):
                    is_mark = bool(take_mark and take_mark(payload))
                    return is_mark or _feed_takes(subscription, takers, posts.answers, payload)
                return True

            socket.shortcut = take_at_once
            cleanup.callback(setattr, socket, "shortcut", None)
            while (payload := await _next_frame(receive)) is not None:
                if is_token(payload):
                    socket.shortcut = None  # The marks that follow belong to the new login.
                    await posts.caught_up()
                    await self._log_in(socket, login, payload, options)
                    _tell_login(subscription, options.feeds)
                    socket.shortcut = take_at_once
                elif not take_at_once(payload):
                    await posts.take(payload)
            await posts.caught_up()

    def _focus(self, socket: SocketProtocol, login: SocketLogin, options: _StreamOptions) -> None:
        """Not left to the feed, which hears of a socket only after its messages have started."""
        if FocusFeed.of(self._services) in options.feeds:
            session = login.session if options.rooms is None else None
            self._services.focuses.add(socket, 0 if session is None else session.account.id, options.shown)

    async def _send_heartbeats(self, subscription: Subscription, interval_s: int) -> None:
        services, loop = self._services, asyncio.get_running_loop()
        keeps_up = services.is_ready
        await subscription.history_sent()
        while True:
            # All sockets wake together, so that they share one confirmation by the leader. Timers may fire early.
            period_s = interval_s if keeps_up else 1
            await asyncio.sleep(period_s - (loop.time() + 0.01) % period_s + 0.01)
            keeps_up = await services.keeps_up()
            if keeps_up:
                subscription.send(HeartbeatFrame(services.replica.applied_index))

    def _with_rooms_meant(self, options: _StreamOptions, session: Session | None) -> _StreamOptions:
        """Return the options with keys in place of titles. Only a member's session knows those of a private room."""
        meant = options.rooms and frozenset(room_meant(self._services, session, key) for key in options.rooms)
        return options._replace(rooms=meant)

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
            options = self._with_rooms_meant(options, session)
            if options.login or self._services.auth == "required":
                require_rooms(session, options.rooms)
        except Problem as problem:
            socket.end(TRY_AGAIN_LATER if problem.status == 503 else POLICY_VIOLATION, problem.code)
            return
        login.begin(session)
        if not covers(session, options.rooms):
            login.listen_as_guest()
        if socket in self._services.focuses.of:
            self._focus(socket, login, options)
        self._sockets.audience.logged_in(socket)
        socket.write(LoginFrame(LoginUser(session.account.name)).encoded())

    def _start_messages(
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
        confirmed = FocusFeed, ClaimFeed, BuiltInCallsFeed, UrgentFeed
        flags = [feed.flag for feed in confirmed if feed.of(services) in options.feeds]
        hello = StreamStart(replica.epoch, since, compact=options.compact or UNSET)
        for flag in flags:
            setattr(hello, flag, True)
        if options.heartbeat_s is not None:
            hello.heartbeat, hello.ready = options.heartbeat_s, services.is_ready
            hello.behind = since < replica.applied_index or UNSET
        if options.compact or flags or (options.epoch, options.since, options.heartbeat_s) != (None, None, None):
            socket.write(HelloFrame(hello).encoded())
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
        except (LogError, OSError) as error:
            log.error("History cannot be read: %s", error, extra={"error": type(error).__name__})
            socket.end(INTERNAL_ERROR, "this node cannot read its log")
        except Exception as error:
            self._services.faults.note("sending history to a socket", error)
            socket.fail()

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
        return None if self._kept_index(options) is None else "epoch"

    def _kept_index(self, options: _StreamOptions) -> int | None:
        """The last entry that the cluster still has of the ended epoch which `since` is from. Raises Problem."""
        replica = self._services.replica
        if not options.epoch:
            with reading():
                return kept_before(replica, options.since or 0)
        return replica.state.takeovers.kept.get(options.epoch, replica.state.restores.kept.get(options.epoch))

    def _options(self, query: Query) -> _StreamOptions:
        rooms, since, epoch = self._rooms(query), query.position("since"), query.position("epoch")
        heartbeat_s = query.position("heartbeat")
        if heartbeat_s is not None and not 1 <= heartbeat_s <= HEARTBEAT_MAX_S:
            raise Problem("invalid_query", f"heartbeat must be from 1 to {HEARTBEAT_MAX_S} seconds.")
        feeds = [feed for feed in self._feeds if not feed.needs_flag or query.flag(feed.flag)]
        if len(shown := shown_keys(query.all("show"), self._services.config)) > ROOMS_MAX:
            raise Problem("invalid_query", f"At most {ROOMS_MAX} rooms can be shown.")
        login, compact = query.flag("login"), query.flag("compact")
        return _StreamOptions(rooms, since, epoch, login, heartbeat_s, compact, feeds, shown)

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


def _tell_login(subscription: Subscription, feeds: list[Feed]) -> None:
    if (session := subscription.login.session) is not None:
        for feed in feeds:
            feed.logged_in(subscription, session)


def _feed_takes(
    subscription: Subscription,
    takers: dict[str, tuple[Feed, type[Frame]]],
    answers: SocketAnswers,
    payload: str | bytes,
) -> bool:
    """Hand a client's frame to the feed that takes it. Returns False if there is none, or the frame is malformed."""
    first = _FIRST_FIELD.match(payload) if isinstance(payload, str) else None
    if first is None or first[1] not in takers:
        return False
    feed, shape = takers[first[1]]
    try:
        frame = msgspec.convert(given := orjson.loads(payload), shape)
        refuse_unknown_fields(given, first[1], msgspec.structs.astuple(frame)[0].__struct_encode_fields__)
    except ValueError, msgspec.ValidationError:
        return False
    except Problem as problem:
        answers.refuse(None, problem)
    else:
        feed.received(subscription, frame)
    return True


async def _next_frame(receive: Receive) -> str | bytes | None:
    """Wait for the client's next frame. Return None if the socket has closed."""
    message = await receive()
    if message["type"] == "websocket.disconnect":
        return None
    payload: str | bytes = message["bytes"] if message.get("text") is None else message["text"]
    return payload
