"""The fast path for `POST /rooms/{room}`. `server/core/actions/posting.py` validates and encodes the post."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass
from functools import partial
from typing import Any, NamedTuple
from urllib.parse import quote

from uvicorn.protocols.http.flow_control import HIGH_WATER_LIMIT

from raftchat.chat.accounts.accounts import Session
from raftchat.config import Config
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import Credential
from raftchat.server.core.access.origins import Cors, login_is_on
from raftchat.server.core.actions.new_post import NewPost, parse_post
from raftchat.server.core.actions.posting import (
    RefusedUnlessRepeated,
    ThreadMoved,
    check,
    final_outcome,
    first_answer,
    is_final,
    must_wait,
    prepare,
    propose_post,
    room_of_posted,
)
from raftchat.server.core.actions.writers import Writer, admit, failed
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import no_leader
from raftchat.server.core.http.trusted_proxies import ForwardedClient
from raftchat.server.core.services.room_addresses import room_called, room_meant
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.posted import CREATED, REPLAYED, created
from raftchat.server.drivers.fast_path import permits
from raftchat.server.drivers.fast_path._fast_posts import FastPosts, PostHead
from raftchat.server.drivers.fast_path.cycle import NO_EVENT, Connection, FastCycle, lines
from raftchat.server.drivers.fast_path.request_head_cache import RequestHeadCache
from raftchat.server.drivers.post_warnings import has_preview, post_warnings, urgent_warning

_ANSWER = b"HTTP/1.1 201 Created\r\n%b%blocation: %b\r\nx-raft-index: %d\r\ncontent-length: %d\r\n%b\r\n%b"
_CREATED = lines(CREATED)
_REPLAYED = lines(REPLAYED)
_CLOSE = b"connection: close\r\n"


class _Sender(NamedTuple):
    """What a head says of its sender."""

    keep_alive: bool
    credential: Credential | None
    named: ForwardedClient | None
    """The client's address according to a proxy's headers. Used only if the connection is a trusted proxy's."""
    cors: Cors | None
    created: tuple[bytes, bytes]
    """The constant header lines of a 201: until login is on, and from then."""


class PostCycle(FastCycle):
    """A post that C does not take, or whose outcome is unusual. It needs a task only if it waits for long."""

    changes = True
    _warning_lines = b""

    def __init__(
        self, services: Services, sender: _Sender, segment: bytes, key: bytes | None, protocol: Connection
    ) -> None:
        super().__init__(services, segment, sender.keep_alive, sender.credential, protocol)
        self._sender, self._cors = sender, sender.cors
        self._key = key

    def resume(self, session: Session | None, index: int) -> None:
        """Like `run`, for a post that arrived with this session and has got `index` from `RaftLink.catch_up`."""
        self._caught_up(self.run if session is None else partial(self._run, session), index)

    def _run(self, session: Session | None) -> None:
        services = self._services
        self._began_s = services.clock_s()
        writer = admit(services, Caller(session, self._client(self._sender.named)))
        room = room_called(services, session, services.room_of_segment(self._segment))
        new = parse_post(services, session, room, json_of(self.body))
        if not must_wait(services, writer, room, new):
            self._propose(session, room, check(services, writer, room, new))
        elif self.is_current:
            self._check(writer, room, new)
        else:
            services.link.catch_up(partial(self._caught_up, partial(self._check, writer, room, new)))

    def _caught_up(self, go_on: Callable[[], None], index: int) -> None:
        if not index:
            self._refuse(no_leader())
        elif not self._services.is_applied(index):
            self._in_task(self._apply(go_on, index))
        else:
            self.is_current = True
            try:
                go_on()
            except Exception as error:
                self._fail(error)

    async def _apply(self, go_on: Callable[[], None], index: int) -> None:
        await self._services.wait_applied(index)
        self.is_current = True
        go_on()

    def _check(self, writer: Writer, room: bytes, new: NewPost) -> None:
        room = room_meant(self._services, writer.session, room)
        if not (new.has_attachments or new.is_urgent):
            with suppress(RefusedUnlessRepeated):  # Looking for an earlier attempt takes a task.
                self._propose(writer.session, room, check(self._services, writer, room, new))
                return
        self._in_task(self._prepare(writer, room, new))

    async def _prepare(self, writer: Writer, room: bytes, new: NewPost) -> None:
        try:
            value = await prepare(self._services, writer, room, new)
        except RefusedUnlessRepeated as refused:
            posted = await first_answer(self._services, writer.session, refused, self._key)
            if isinstance(refused, ThreadMoved):
                self._segment = quote(room_of_posted(self._services, room, posted), safe="").encode()
            self._decided(posted)
            return
        warnings = post_warnings(writer.session, new, has_preview=has_preview(value))
        self._warning_lines = lines(warnings + urgent_warning(self._services, writer.session, room, new, value))
        self._propose(writer.session, room, value)

    def _propose(self, session: Session | None, room: bytes, value: bytes) -> None:
        decided = partial(self.end, session, room, value, self._began_s)
        propose_post(self._services, session, room, value, self._key, decided)

    def end(self, session: Session | None, room: bytes, value: bytes, began_s: float, outcome: Outcome) -> None:
        """Answer a post that was proposed with this record's `value`."""
        self._began_s = began_s
        try:
            if self._key is None or is_final(self._services, room, outcome):
                self._decided(outcome)
            else:
                self._in_task(self._settle(final_outcome(self._services, session, room, value, self._key, outcome)))
        except Exception as error:
            self._fail(error)  # The other posts of its batch wait for their answers.

    async def _settle(self, final: Coroutine[Any, Any, Outcome]) -> None:
        self._decided(await final)

    def _in_task(self, work: Coroutine[Any, Any, None]) -> None:
        async def guarded() -> None:
            try:
                await work
            except Exception as error:
                self._fail(error)

        # The loop keeps only a weak reference to the task.
        self._task = asyncio.get_running_loop().create_task(guarded())

    def _decided(self, outcome: Outcome) -> None:
        services, sender = self._services, self._sender
        if isinstance(outcome, Failure):
            self._refuse(failed(services, outcome, keyed=self._key is not None))
            return
        services.counters.observe_post(services.clock_s() - self._began_s)
        answer, location = created(self._segment, outcome)
        header_lines = sender.created[sender.cors is not None and login_is_on(services)]
        self._send(
            _ANSWER
            % (
                self._protocol.default_lines,
                header_lines + (_REPLAYED if outcome.before else self._warning_lines),
                location,
                services.replica.state.applied_index,
                len(answer),
                b"" if self.keep_alive else _CLOSE,
                answer,
            )
        )


@dataclass(frozen=True, slots=True)
class ParsedPost:
    """The cycle factory of a post whose head went through the parser."""

    head: PostHead
    segment: bytes
    key: bytes | None

    def __call__(self, protocol: Connection) -> FastCycle:
        return self.head.make(self.segment, self.key, protocol)


def post_head(
    services: Services,
    keep_alive: bool,
    credential: Credential | None,
    named: ForwardedClient | None,
    cors: Cors | None,
) -> PostHead:
    """`named`: the client that the head names."""
    sender = _Sender(keep_alive, credential, named, cors, (_CREATED, lines(cors(CREATED)) if cors else _CREATED))
    return PostHead(keep_alive, credential, sender.created, partial(PostCycle, services, sender))


def body_max_bytes(config: Config) -> int:
    """Above the high-water mark, uvicorn stops reading until an application asks for more. The fast path never asks."""
    return min(config.body_size_max_bytes, HIGH_WATER_LIMIT)


def fast_posts(services: Services, head_cache: RequestHeadCache) -> FastPosts:
    """Create the C fast path. It leaves every post that it does not take to a `PostCycle`."""
    posts = FastPosts(
        find=head_cache.find,
        link=services.link,
        replica=services.replica,
        ask_permit=partial(permits.permit, services),
        ask_thread=partial(permits.thread_members, services),
        mentions=partial(permits.mentions, services),
        login_is_on=partial(login_is_on, services),
        observe=services.counters.observe_posts,
        clock_s=services.clock_s,
        message_event=NO_EVENT,
        config=services.config,
        body_max_bytes=body_max_bytes(services.config),
    )
    permits.expire_permits(services, posts)
    return posts
