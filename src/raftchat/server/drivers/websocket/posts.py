"""Parses the frames that a WebSocket client sends, and proposes its posts. `server/core/actions/posting.py` checks
them."""

from __future__ import annotations

import asyncio
import re
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any, NamedTuple

import orjson

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.errors import Refused
from raftchat.chat.text import room_key
from raftchat.ipc.outcome import Failure, Outcome, Posted
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.rights import may_be_refused
from raftchat.server.core.actions.new_post import NewPost, parse_post
from raftchat.server.core.actions.posting import (
    RefusedUnlessRepeated,
    check,
    final_outcome,
    first_answer,
    is_final,
    prepare,
    propose_post,
)
from raftchat.server.core.actions.writers import Writer, admit, failed
from raftchat.server.core.http.idempotency import check_key
from raftchat.server.core.http.problems import Problem, refused_name
from raftchat.server.core.services.fanout.hub import Sink
from raftchat.server.core.services.room_addresses import room_called, room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.websocket.acks import SocketAnswers
from raftchat.server.drivers.websocket.socket_login import SocketLogin

_TOKEN = re.compile(rb'\s*\{\s*"Token"')


class _Post(NamedTuple):
    writer: Writer
    key: str | None
    room: bytes
    """The room's key."""
    frame: bytes
    """Kept unparsed, because parsed JSON can take many times as much memory."""
    has_references: bool


class WaitingBytes:
    """The total size of the frames that wait for a leader, over all sockets of a worker."""

    __slots__ = ("total",)

    def __init__(self) -> None:
        self.total = 0


class SocketPosts:
    """The posts of one socket. While the worker must catch up with the leader, they queue here in order."""

    def __init__(
        self,
        services: Services,
        sink: Sink,
        login: SocketLogin,
        client: tuple[str, int] | None,
        on_all_sockets: WaitingBytes,
    ) -> None:
        """`client`: host and port."""
        self._services = services
        self._client = client
        self._login = login
        self._pending = 0
        """Number of unanswered posts, including queued ones."""
        self._waiting: deque[_Post] = deque()
        self._waiting_bytes = 0
        self._on_all_sockets = on_all_sockets
        self._catching_up: asyncio.Task[None] | None = None
        self._settling: set[asyncio.Task[None]] = set()
        self._has_capacity = asyncio.Event()
        self._has_capacity.set()
        self.answers = SocketAnswers(sink, services.replica, self._has_capacity.set)

    async def take(self, payload: str | bytes) -> None:
        """Handle a client frame other than a token. Returns when the next frame may be read."""
        key: str | None = None
        try:
            body = parsed(payload)
            key = _key_of(body)
            writer = admit(self._services, Caller(self._login.session, self._client))
            room = room_called(self._services, writer.session, self._room_of(body))
            new = parse_post(self._services, writer.session, room, _without_room(body))
        except Problem as problem:
            self._services.counters.requests_refused += 1
            self.answers.refuse(key, problem)
            return
        config = self._services.config
        if self._waiting or self._must_catch_up(room) or new.has_references:
            frame = payload.encode() if isinstance(payload, str) else payload
            if self._on_all_sockets.total + len(frame) > config.leader_wait_max_bytes:
                self.answers.refuse(key, failed(self._services, Failure.OVERLOADED, keyed=key is not None))
                return
            self._pending += 1
            self._waiting.append(_Post(writer, key, room, frame, new.has_references))
            self._count(len(frame))
            if self._catching_up is None:
                self._catching_up = asyncio.get_running_loop().create_task(self._catch_up())
        else:
            self._pending += 1
            self._check_and_propose(writer, key, room, new)
        # Backpressure, with the same byte limit as for outgoing frames. A loop, because the post that wakes it may not
        # have been a queued one.
        while self._pending >= config.socket_posts_max or (
            max(self._waiting_bytes, self.answers.held_bytes) >= config.socket_queue_max_bytes
        ):
            self._has_capacity.clear()
            await self._has_capacity.wait()

    async def caught_up(self) -> None:
        """Wait until the queue is empty. Call before a login, so that posts keep the session they were sent under."""
        if self._catching_up is not None:
            await self._catching_up

    def _must_catch_up(self, room: bytes) -> bool:
        """Whether local state may be too old to judge a post: it may lack a name, a room's member or the closing."""
        services = self._services
        if self._login.session is None and services.watches_guests:
            return True
        return not services.replica.caught_up or may_be_refused(services, self._login.session, room)

    async def _catch_up(self) -> None:
        """Drain the queue. If no leader answers, all queued posts fail, including those that arrived meanwhile."""
        came_before = 0
        try:
            while self._waiting:
                post = self._waiting[0]
                if not came_before and (post.has_references or self._must_catch_up(post.room)):
                    came_before = len(self._waiting)
                    await self._services.catch_up_to_post()
                came_before = max(0, came_before - 1)
                await self._prepare_and_propose(post)
                # It stayed queued until now, so that no later post could overtake it.
                self._next()
        except Problem as problem:
            while self._waiting:
                self._end(self._next().key, problem)
        finally:
            self._catching_up = None

    async def _prepare_and_propose(self, post: _Post) -> None:
        if self._login.revoked:
            self._end(post.key, None)
            return
        services = self._services
        try:
            room = room_meant(services, post.writer.session, post.room)
            new = parse_post(services, post.writer.session, room, _without_room(parsed(post.frame)))
            try:
                value = await prepare(services, post.writer, room, new)
            except RefusedUnlessRepeated as refused:
                key = None if post.key is None else _checked(post.key, services.config.key_size_max_bytes)
                first = await first_answer(services, post.writer.session, refused, key)
                self._decided(post.key, services.clock_s(), first)
            else:
                self._propose(post.writer, post.key, room, value)
        except Exception as error:
            self._end(post.key, services.faults.problem_of("checking a post", error))

    def _check_and_propose(self, writer: Writer, key: str | None, room: bytes, new: NewPost) -> None:
        if self._login.revoked:
            self._end(key, None)
            return
        try:
            self._propose(writer, key, room, check(self._services, writer, room, new))
        except Exception as error:
            self._end(key, self._services.faults.problem_of("checking a post", error))

    def _next(self) -> _Post:
        post = self._waiting.popleft()
        self._count(-len(post.frame))
        return post

    def _count(self, size_bytes: int) -> None:
        self._waiting_bytes += size_bytes
        self._on_all_sockets.total += size_bytes

    def _propose(self, writer: Writer, key: str | None, room: bytes, value: bytes) -> None:
        """Raises Problem `invalid_key`."""
        services = self._services
        decided = partial(self._decided, key, services.clock_s())
        if key is None:
            propose_post(services, writer.session, room, value, None, decided)
        else:
            command, idempotency = Command(KIND_POST, room, value), _checked(key, services.config.key_size_max_bytes)
            settle = partial(self._settle, writer.session, command, idempotency, decided)
            propose_post(services, writer.session, room, value, idempotency, settle)

    def _end(self, key: str | None, problem: Problem | None) -> None:
        """Finish a post without an outcome. `problem` is None if the socket is closed."""
        self._pending -= 1
        self._has_capacity.set()
        if problem is not None:
            self._services.counters.requests_refused += 1
            self.answers.refuse(key, problem)

    def _room_of(self, body: dict[str, Any]) -> bytes:
        name = body.get("RoomName")
        if type(name) is not str:
            code = "room_wrong_type" if "RoomName" in body else "room_missing"
            detail = "RoomName must be a string, the name of a room."
            if body.keys().isdisjoint(("RoomName", "Message")):
                detail = "A post needs RoomName. Any other frame needs its flag of /ws, and valid fields."
            raise Problem(code, detail, kind="invalid_body")
        try:
            return room_key(name, self._services.config)
        except Refused as refused:
            raise refused_name(refused) from None

    def _settle(
        self,
        session: Session | None,
        command: Command,
        idempotency: bytes,
        decided: Callable[[Outcome], None],
        outcome: Outcome,
    ) -> None:
        """Pass a keyed post's outcome to `decided`, after further checks if it needs them."""
        try:
            is_settled = is_final(self._services, command.key, outcome)
        except Exception as error:  # The other posts of its batch wait for their answers.
            self._end(idempotency.decode(), self._services.faults.problem_of("answering a post", error))
            return
        if is_settled:
            decided(outcome)
            return
        # The loop keeps only a weak reference to the task.
        task = asyncio.get_running_loop().create_task(self._settled(session, command, idempotency, decided, outcome))
        self._settling.add(task)
        task.add_done_callback(self._settling.discard)

    async def _settled(
        self,
        session: Session | None,
        command: Command,
        idempotency: bytes,
        decided: Callable[[Outcome], None],
        outcome: Outcome,
    ) -> None:
        services = self._services
        try:
            outcome = await final_outcome(services, session, command.key, command.value, idempotency, outcome)
        except Exception as error:
            self._end(idempotency.decode(), services.faults.problem_of("answering a post", error))
            return
        if isinstance(outcome, Posted) and outcome.id > services.replica.applied_index:
            # This node is behind, so lower IDs would follow the `Ack`. The client learns the ID when it retries.
            outcome = Failure.UNKNOWN
        decided(outcome)

    def _decided(self, key: str | None, began_s: float, outcome: Outcome) -> None:
        self._pending -= 1
        self._has_capacity.set()
        if isinstance(outcome, Failure):
            self.answers.refuse(key, failed(self._services, outcome, keyed=key is not None))
            return
        self._services.counters.observe_post(self._services.clock_s() - began_s)
        self.answers.acknowledge(key, outcome)


def _checked(key: str, size_max_bytes: int) -> bytes:
    """Raises Problem `invalid_key`."""
    idempotency = key.encode() if key.isascii() else b""
    check_key(idempotency, size_max_bytes)
    return idempotency


def parsed(payload: str | bytes) -> dict[str, Any]:
    """Raises Problem `invalid_json`, `body_wrong_type`."""
    try:
        body = orjson.loads(payload)
    except orjson.JSONDecodeError as error:
        raise Problem("invalid_json", f"The frame is not JSON: {error}.") from None
    if type(body) is not dict:
        raise Problem("body_wrong_type", "The frame must be a JSON object.", kind="invalid_body")
    return body


def is_token(payload: str | bytes) -> bool:
    """Whether a frame starts with `{"Token"`. Checking only the start avoids parsing every post twice."""
    start = payload[:40] if isinstance(payload, bytes) else payload[:40].encode(errors="replace")
    return _TOKEN.match(start) is not None


def token_of(payload: str | bytes) -> bytes | None:
    """Return the token of a `Token` frame, or None for any other frame. Raises Problem as `parsed` does."""
    if not is_token(payload):
        return None
    body = parsed(payload)
    token = body.get("Token")
    return token.encode(errors="replace") if type(token) is str else b""


def _without_room(frame: dict[str, Any]) -> dict[str, Any]:
    """Turn a frame into a `NewMessage`."""
    del frame["RoomName"]
    frame.pop("Key", None)
    return frame


def _key_of(body: dict[str, Any]) -> str | None:
    key = body.get("Key")
    if key is not None and type(key) is not str:
        raise Problem("invalid_key", "Key must be a string.")
    return key
