"""The fast path for `POST /rooms/{room}`. `server/actions/posting.py` validates and encodes the post."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import Any

from raftchat.chat.accounts import Session
from raftchat.chat.commands import KIND_POST
from raftchat.ipc.outcome import Failure, Outcome
from raftchat.server.access.caller import Caller
from raftchat.server.access.identity import Credential, live_session
from raftchat.server.actions.posting import check, must_wait, passes_plainly, prepare
from raftchat.server.actions.writing import Writer, admit, failed
from raftchat.server.fast_path.cycle import NO_EVENT, Connection, FastCycle, lines
from raftchat.server.fast_path.request_head_cache import RequestHeadCache
from raftchat.server.http.json_body import json_of
from raftchat.server.http.problems import Problem
from raftchat.server.http.trusted_proxies import ForwardedClient
from raftchat.server.services._fast_posts import FastPosts, PostHead
from raftchat.server.services.services import Services
from raftchat.server.views.posted import CREATED, created

_CREATED = (
    b"HTTP/1.1 201 Created\r\n%b"
    + lines(CREATED)
    + b"location: %b\r\nx-raft-index: %d\r\ncontent-length: %d\r\n%b\r\n%b"
)
_CLOSE = b"connection: close\r\n"


class PostCycle(FastCycle):
    changes = True

    def __init__(self, services: Services, named: ForwardedClient | None, *arguments: Any) -> None:
        super().__init__(services, *arguments)
        self._named = named

    def _run(self, session: Session | None) -> None:
        services = self._services
        self._began_s = services.clock_s()
        writer = admit(services, Caller(session, self._client()))
        room, body = services.room_of_segment(self._segment), json_of(self.body)
        if must_wait(services, writer, room, body):
            # The loop keeps only a weak reference to the task.
            self._settling = asyncio.get_running_loop().create_task(self._settle(writer, room, body))
        else:
            value = check(services, writer, room, body)
            services.link.propose(services.pack(KIND_POST, room, value), self._decided)

    def _client(self) -> Any:
        """A cached head is not parsed again, and may come from anybody. Only a trusted proxy is believed."""
        proxy = self._protocol.proxy
        return self._protocol.client if proxy is None else self._named or proxy

    async def _settle(self, writer: Writer, room: bytes, body: Any) -> None:
        """Propose a post that must wait for this worker to catch up with the leader."""
        services = self._services
        try:
            record = services.pack(KIND_POST, room, await prepare(services, writer, room, body))
        except Exception as error:
            self._fail(error)
        else:
            services.link.propose(record, self._decided)

    def end(self, outcome: Outcome, began_s: float) -> None:
        """Answer a post that `FastPosts` proposed at `began_s`."""
        self._began_s = began_s
        self._decided(outcome)

    def _decided(self, outcome: Outcome) -> None:
        services = self._services
        if isinstance(outcome, Failure):
            self._refuse(failed(services, outcome))
            return
        services.counters.observe_post(services.clock_s() - self._began_s)
        answer, location = created(self._segment, outcome)
        self._send(
            _CREATED
            % (
                self._protocol.default_lines,
                location,
                services.replica.state.applied_index,
                len(answer),
                b"" if self.keep_alive else _CLOSE,
                answer,
            )
        )


def post_head(
    services: Services, segment: bytes, keep_alive: bool, credential: Credential | None, named: ForwardedClient | None
) -> PostHead:
    """The cycle factory for posts with this head. `named`: the client that the head names."""
    try:
        key = services.room_of_segment(segment)
    except Problem:
        key = None
    return PostHead(segment, keep_alive, credential, key, partial(PostCycle, services, named))


def fast_posts(services: Services, head_cache: RequestHeadCache) -> FastPosts:
    """Create the C fast path. It leaves every post that it does not take to a `PostCycle`."""

    def end(head: PostHead, keep_alive: bool, protocol: Connection, began_s: float, outcome: Outcome) -> None:
        PostCycle(services, None, head.segment, keep_alive, head.credential, protocol).end(outcome, began_s)

    return FastPosts(
        head_cache.find,
        services.link,
        partial(live_session, services),
        partial(passes_plainly, services),
        end,
        services.counters.observe_posts,
        services.clock_s,
        services.replica,
        NO_EVENT,
        services.config.message_size_max_bytes,
        lines(CREATED),
    )
