"""One POST from this node to a receiver whose address an administrator has allowed.

Unless the caller asks for it, the answer's body is not read, so no member who names a receiver learns what an internal
service says.
"""

from __future__ import annotations

import asyncio
import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from functools import partial
from http.client import responses
from typing import NamedTuple

import h11

from raftchat.chat.addresses import Target, is_allowed, may_connect
from raftchat.config import Config
from raftchat.net.retry_after import retry_after_s
from raftchat.server.core.http_client import Connection, Failed, InternalAddress, TimedOut, calling, connect
from raftchat.server.core.http_client import Headers as Headers

TIMEOUT_S = 15
"""For everything from resolving the name to the head of the answer."""
_IDLE_S = 5
_REASON_TIMEOUT_S = 1
_REASON_SIZE_BYTES = 4096
_REASON_MAX = 200
"""Characters."""
_TOKEN = re.compile(r"[\w%+=:-]{12,}")


class Answer(NamedTuple):
    status: int
    """0: there was none."""
    error: str
    """For people. Empty if the receiver took the message."""
    retry_after_s: float = 0
    headers: Mapping[str, str] = {}
    """By their names in lower case."""
    body: bytes = b""
    was_sent: bool = True
    """False: the receiver certainly did not get the request."""
    timed_out: bool = False


class Outdated(Exception):
    """The request was not sent, because it may have lost its reason while the connection was made."""


class Pool:
    """Connections that wait a moment for the next request. A TLS handshake costs several times as much as a push."""

    def __init__(self) -> None:
        self._idle: dict[str, list[tuple[Connection, list[str], asyncio.TimerHandle]]] = {}
        """By origin: each with the list that allowed its address, and the timer that closes it."""

    def take(self, target: Target, allowed: Sequence[str]) -> Connection | None:
        while idle := self._idle.get(target.origin):
            connection, allowed_then, timer = idle.pop()
            timer.cancel()
            if connection.is_open and allowed_then == list(allowed):
                return connection
            connection.close()
        return None

    def keep(self, target: Target, allowed: Sequence[str], connection: Connection) -> bool:
        """False if it cannot be used again."""
        if is_reusable := connection.recycle():
            self.add(target, allowed, connection)
        return is_reusable

    def add(self, target: Target, allowed: Sequence[str], connection: Connection) -> None:
        timer = asyncio.get_running_loop().call_later(_IDLE_S, self._close_oldest, target.origin)
        self._idle.setdefault(target.origin, []).append((connection, list(allowed), timer))

    def _close_oldest(self, origin: str) -> None:
        connection, _, timer = self._idle[origin].pop(0)
        timer.cancel()
        connection.close()

    def close(self) -> None:
        for origin, idle in self._idle.items():
            while idle:
                self._close_oldest(origin)


async def post(
    config: Config,
    target: Target,
    allowed: Sequence[str],
    headers: Headers,
    body: bytes,
    *,
    reads_reason: bool = False,
    reads_body: bool = False,
    pool: Pool | None = None,
    keeps_connection: bool = True,
    is_outdated: Callable[[], bool] = lambda: False,
    timeout_s: float | None = None,
) -> Answer:
    """`reads_reason`: the error of a refusal quotes the beginning of its body.

    `pool` may have a connection, and with `keeps_connection` gets it back. If `is_outdated()` once a new one is made,
    the pool gets it unused, and Outdated is raised.
    """
    was_sent, keeper = False, pool if keeps_connection else None

    async def ask(connection: Connection) -> Answer:
        nonlocal was_sent
        was_sent, is_kept = True, False
        try:
            closing = [("Connection", "close")] if keeper is None else []
            answer = _answer_of(await connection.ask("POST", target, [*closing, *headers], body))
            if reads_reason and answer.error and (reason := await _reason(connection, target, answer)):
                return answer._replace(error=f"{answer.error} It said: {reason}")
            if reads_body:
                answer = answer._replace(body=await _body(connection))
            is_kept = keeper is not None and not answer.error and keeper.keep(target, allowed, connection)
            return answer
        finally:
            if not is_kept:
                connection.close()

    if not is_allowed(allowed, target):
        return Answer(0, f"An administrator has to allow {target.origin}.", was_sent=False)
    try:
        async with calling("receiver", timeout_s or TIMEOUT_S):
            if pool is not None and (idle := pool.take(target, allowed)) is not None:
                with suppress(ConnectionError, h11.RemoteProtocolError):  # The server may just have closed it.
                    return await ask(idle)
            connection = await connect(config, target, partial(may_connect, allowed, target))
            if pool is not None and is_outdated():
                pool.add(target, allowed, connection)
                raise Outdated
            return await ask(connection)
    except InternalAddress as address:
        return Answer(
            0, f"The name leads to {address}. An administrator has to allow this internal address.", was_sent=False
        )
    except Failed as failure:
        return Answer(0, str(failure), was_sent=was_sent, timed_out=isinstance(failure, TimedOut))


async def _body(connection: Connection) -> bytes:
    data = bytearray()
    while part := await connection.read():
        data += part
        await asyncio.sleep(0)  # Thousands of tiny chunks can arrive at once.
    return bytes(data)


async def _reason(connection: Connection, target: Target, answer: Answer) -> str:
    """One printable line. It may be logged, so it must not repeat the secret in the receiver's URL."""
    # Microsoft's push service gives its reason in a header.
    data = answer.headers.get("x-wns-error-description", answer.headers.get("x-wns-status", "")).encode() + b" "
    with suppress(OSError, h11.RemoteProtocolError):
        async with asyncio.timeout(_REASON_TIMEOUT_S):
            while len(data) < _REASON_SIZE_BYTES and (part := await connection.read()):
                data += part
    text = "".join(char if char.isprintable() else " " for char in data[:_REASON_SIZE_BYTES].decode(errors="replace"))
    text = _TOKEN.sub(lambda token: "…" if token[0][:12] in target.path else token[0], text)
    return " ".join(text.split())[:_REASON_MAX]


def _answer_of(response: h11.Response) -> Answer:
    status = response.status_code
    headers = {name.decode(): value.decode("latin-1") for name, value in response.headers}
    if status // 100 == 2:
        return Answer(status, "", headers=headers)
    error = f"The receiver answered {status} {responses.get(status, '')}".rstrip() + "."
    if status // 100 == 3:
        error += " Redirects are not followed."
    return Answer(status, error, retry_after_s(headers.get("retry-after"), headers.get("date")), headers)
