"""What all calls of the client stand on: a request is retried, node after node, until it gets a final answer."""

from __future__ import annotations

import asyncio
import logging
import os
import uuid
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from contextlib import AsyncExitStack, nullcontext, suppress
from math import inf
from random import Random
from ssl import PROTOCOL_TLS_CLIENT, SSLContext
from typing import IO, Any, Self

import httpx2

from raftchat.client.errors import Problem, Refused, Unknown, Unreachable, parse_problem
from raftchat.client.failover import watching
from raftchat.client.json_values import as_json, only_given
from raftchat.client.nodes import Nodes
from raftchat.client.timing import Backoff, Clock, LoopClock, retry_after_s
from raftchat.net.dialling import client_context

log = logging.getLogger(__name__)

OnProgress = Callable[[int, int], None]
"""Bytes done, bytes in all. An upload that is repeated begins at 0 again."""

_STEP_BYTES = 256 * 1024
_CONNECT_TIMEOUT_S = 3.0
_KEY_MAX_CHARS = 255
_LEARN_INTERVAL_S = 600.0

# 429 and 503 ask for a retry, and 507 ends once there is space. The others come from a proxy or from one node's fault.
_RETRYABLE = frozenset((408, 429, 500, 502, 503, 504, 507))
# After another 503, such as `no_leader`, the next node may answer at once.
_BUSY = frozenset(("lists_busy", "search_busy"))
# After these errors, no part of the request was sent.
_NOT_SENT = (httpx2.ConnectError, httpx2.ConnectTimeout, httpx2.PoolTimeout, httpx2.LocalProtocolError)


class Body:
    """A request body that each attempt reads from its beginning."""

    def __init__(self, source: IO[bytes], on_progress: OnProgress) -> None:
        self._source = source
        self._on_progress = on_progress
        self.size_bytes = source.seek(0, os.SEEK_END)
        self.was_read = not self.size_bytes
        """Whether an attempt came to the end. Until then, no node can have stored it."""

    async def __aiter__(self) -> AsyncIterator[bytes]:
        sent = self._source.seek(0)
        while piece := await asyncio.to_thread(self._source.read, min(_STEP_BYTES, self.size_bytes - sent)):
            sent += len(piece)
            self.was_read |= sent == self.size_bytes
            yield piece
            self._on_progress(sent, self.size_bytes)


def random_key() -> str:
    return uuid.uuid4().hex


class Connection:
    """The nodes, the token and the open connections. `Client` explains the arguments."""

    def __init__(
        self,
        urls: str | Sequence[str],
        *,
        patience_s: float = 60.0,
        timeout_s: float = 15.0,
        token: str | None = None,
        ssl: SSLContext | None = None,
        clock: Clock | None = None,
        random: Random | None = None,
        transport: httpx2.AsyncBaseTransport | None = None,
        new_key: Callable[[], str] = random_key,
    ) -> None:
        self._nodes = Nodes([urls] if isinstance(urls, str) else urls)
        self._stream_nodes = self._nodes.copy()
        if patience_s <= 0 or timeout_s <= 0:
            raise ValueError("patience_s and timeout_s have to be positive")
        self._patience_s = patience_s
        self._clock = clock or LoopClock()
        self._random = random or Random()
        self._new_key = new_key
        self._headers = {} if token is None else authorization(token)
        if ssl is None:
            encrypted = any(url.startswith("https:") for url in self._nodes.urls)
            # Reading the system's authorities takes longer than a post.
            ssl = client_context() if encrypted else SSLContext(PROTOCOL_TLS_CLIENT)
        self._ssl = ssl
        self._http = httpx2.AsyncClient(
            # This timeout restarts with each chunk. `_attempt` limits the total time.
            timeout=httpx2.Timeout(timeout_s, connect=min(timeout_s, _CONNECT_TIMEOUT_S)),
            follow_redirects=False,
            trust_env=False,
            verify=ssl,
            transport=transport,
        )
        self._learning: asyncio.Task[None] | None = None
        self._learn_s = -inf

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the connections. Streams close by themselves."""
        if self._learning is not None:
            self._learning.cancel()
            await asyncio.wait([self._learning])
        await self._http.aclose()

    async def _is_ready(self, url: str) -> bool:
        try:
            return (await self._http.get(f"{url}/readyz")).is_success
        except httpx2.RequestError:
            return False

    def _learn_nodes(self, url: str) -> None:
        """In the background, from a node that has just answered. Only HTTPS can have `--domain`."""

        async def learn() -> None:
            with suppress(httpx2.RequestError, ValueError):
                self._nodes.learn((await self._http.get(f"{url}/team/nodes")).json())

        if url.startswith("https:") and self._clock.now_s() >= self._learn_s:
            self._learn_s = self._clock.now_s() + _LEARN_INTERVAL_S
            self._learning = asyncio.create_task(learn())

    def _key(self, given: str | None) -> str:
        """The caller's idempotency key, or a new one. Raises ValueError."""
        key = self._new_key() if given is None else given
        if not _is_visible(key) or len(key) > _KEY_MAX_CHARS:
            raise ValueError(f"a key has 1 to {_KEY_MAX_CHARS} visible characters of ASCII")
        return key

    async def _get(self, path: str, **params: Any) -> Any:
        return (await self._request("GET", path, params=params)).json()

    async def _call(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, object] | None = None,
        body: Mapping[str, object] | None = None,
        **options: Any,
    ) -> Any:
        """Send JSON by `_request`, and return the answer's JSON or None. Parameters and fields of None are left out."""
        params, json = as_json(only_given(query or {})), body and as_json(only_given(body))
        response = await self._request(method, path, params=params, json=json, **options)
        warn_of_dropped_fields(response.headers)
        return response.json() if response.content else None

    async def _pages(self, path: str, params: Mapping[str, Any]) -> AsyncIterator[list[Any]]:
        """Yield the pages of a list. Each page is requested only when needed, by the `next` link of the one before."""
        while True:
            response = await self._request("GET", path, params=params)
            yield response.json()
            if "next" not in response.links:
                return
            params = dict(httpx2.URL(response.links["next"]["url"]).params)

    async def _request(
        self,
        method: str,
        path: str,
        *,
        key: str | None = None,
        idempotent: bool = True,
        extra_s: float = 0.0,
        is_slow: bool = False,
        **arguments: Any,
    ) -> httpx2.Response:
        """Retry until there is a final answer. `key` is its idempotency key. `extra_s`: time for a large body.
        `is_slow`: the node may wait for an election or another server, so only `patience_s` ends an attempt.

        Raises Refused if the answer is not 2xx, and Unreachable if there is none. Raises Unknown instead if an attempt
        may have changed something: a refusal says nothing about earlier attempts. Unless the request is `idempotent`,
        such an attempt is the last.
        """
        arguments["headers"] = {**self._headers, **arguments.get("headers", {})}
        if key is not None:
            arguments["headers"]["Idempotency-Key"] = key
        if is_slow:
            arguments["timeout"] = httpx2.Timeout(None, connect=self._http.timeout.connect)
        if extra_s:
            # The node answers only when a majority has copied the body, which is much faster than sending it.
            usual = self._http.timeout
            arguments["timeout"] = httpx2.Timeout(
                usual.write, connect=usual.connect, read=(usual.read or 0) + extra_s / 20
            )
        end_s = self._clock.now_s() + self._patience_s
        backoff = Backoff(self._random)
        may_be_done, may_leave = False, idempotent and not extra_s
        reason = ""
        while True:
            url = self._nodes.current
            least_s = 0.0
            try:
                response = await self._attempt(end_s + extra_s, method, url, path, may_leave, **arguments)
            except _NoAnswer as error:
                why = f"{url}: {error}"
                if not error.gave_up:
                    reason = why
                elif reason:  # The last attempt may have had too little time to fail as the others did.
                    why += f"; before that, {reason}"
                is_cut_short = isinstance(body := arguments.get("content"), Body) and not body.was_read
                may_be_done |= error.was_sent and method != "GET" and not is_cut_short
            else:
                if response.is_success:
                    self._learn_nodes(url)
                    return response
                problem = problem_of(response)
                why = reason = f"{url}: {problem}"
                if response.status_code not in _RETRYABLE:
                    raise Unknown(key, why) if may_be_done else Refused(problem)
                may_be_done |= method != "GET" and (problem.code == "outcome_unknown" or not problem.retryable)
                if response.status_code == 429:
                    least_s = retry_after_s(response.headers.get("retry-after"), response.headers.get("date"))
                elif problem.code in _BUSY:
                    # All who were refused together were told the same time, and must not return together.
                    least_s = retry_after_s(response.headers.get("retry-after"), response.headers.get("date"))
                    least_s *= self._random.uniform(1, 2)
                # A rate limit concerns the sender. This node is healthy, and the next one may not be.
                if problem.code != "too_many_posts":
                    self._nodes.failed(url)
            delay_s = max(least_s, backoff.failed())
            if self._clock.now_s() + delay_s >= end_s or (may_be_done and not idempotent):
                raise Unknown(key, why) if may_be_done else Unreachable(why)
            await self._clock.sleep_s(delay_s)

    async def _attempt(
        self, end_s: float, method: str, url: str, path: str, may_leave: bool, **arguments: Any
    ) -> httpx2.Response:
        """Send the request once to the node at `url`, and record whether the node failed. Raises _NoAnswer.

        `may_leave`: give up early if that node is silent while another is ready.
        """
        began_s = self._clock.now_s()
        limit_s = end_s - began_s
        kind = _kind(method, path, arguments.get("params", {}))
        asked_s: float | None = None
        was_sent = is_answering = False

        async def trace(event: str, _: object) -> None:
            # The time before the first event is spent waiting for the pool, and says nothing about the node.
            nonlocal asked_s, was_sent
            asked_s = self._clock.now_s() if asked_s is None else asked_s
            was_sent |= event.startswith(("http11.", "http2."))

        try:
            async with asyncio.timeout(limit_s) as limit, AsyncExitStack() as stack:
                with (
                    watching(self._nodes, url, self._is_ready, limit, may_be_slow=True) if may_leave else nullcontext()
                ):
                    answer = self._http.stream(method, url + path, extensions={"trace": trace}, **arguments)
                    response = await stack.enter_async_context(answer)
                is_answering = True
                self._nodes.answered(url, kind, self._clock.now_s())
                if method == "GET":
                    # A page may have 8 MiB. Over a slow link, another attempt would come no further than this one.
                    limit.reschedule(None)
                await response.aread()
                return response
        except (asyncio.CancelledError, TimeoutError) as error:
            # The caller cancelled, or `patience_s` is over. The time may have been too short for any node.
            if asked_s is not None and not is_answering:
                self._nodes.gave_up(url, kind, asked_s, self._clock.now_s())
            if isinstance(error, asyncio.CancelledError):
                raise
            waited_s = min(limit_s, self._clock.now_s() - began_s)
            raise _NoAnswer(f"no answer within {waited_s:.3g} s", was_sent=was_sent, gave_up=True) from None
        except httpx2.RequestError as error:
            # An exhausted pool is not the node's fault.
            if not isinstance(error, httpx2.PoolTimeout):
                self._nodes.failed(url)
            why = str(error) or type(error).__name__
            raise _NoAnswer(why, was_sent=not isinstance(error, _NOT_SENT)) from error


class _NoAnswer(Exception):
    def __init__(self, why: str, *, was_sent: bool, gave_up: bool = False) -> None:
        super().__init__(why)
        self.was_sent = was_sent
        """Some of the request may have come to the node."""
        self.gave_up = gave_up
        """The client ended the attempt before the node's own time was over."""


def _kind(method: str, path: str, params: Mapping[str, Any]) -> str:
    """Classify a request. A node without a leader answers some kinds at once, and lets the others wait."""
    if method != "GET":
        return "change"
    return "local read" if path == "/raft" or params.get("consistency") == "local" else "read"


def _is_visible(text: str) -> bool:
    return bool(text) and all("!" <= char <= "~" for char in text)


def authorization(text: str) -> dict[str, str]:
    """The header for a token. The ValueError does not quote it, because errors get logged."""
    token = text.strip()
    if not _is_visible(token):
        raise ValueError("the token is empty, or has characters in it that no token has")
    return {"Authorization": f"Bearer {token}"}


def read_params(given: Mapping[str, object], local: bool) -> dict[str, Any]:
    return only_given({**given, "consistency": "local" if local else None})


def warn_of_dropped_fields(headers: Mapping[str, str]) -> None:
    if "x-layout" in headers:
        log.warning("The message is shown without its layout: only a bot's token can post one.")


def problem_of(response: httpx2.Response) -> Problem:
    """Parse an error answer. One from a proxy has no code, and does not tell whether the request took effect."""
    content_type = response.headers.get("content-type", "")
    return parse_problem(response.status_code, response.reason_phrase, content_type, response.content)
