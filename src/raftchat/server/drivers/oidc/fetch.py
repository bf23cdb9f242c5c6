"""One request to the provider, bounded in time and size. Redirects are not followed.

The operator named the issuer's host, so it may be an internal one. Any other host is the provider's word, and must have
a public address.
"""

from __future__ import annotations

import asyncio
from contextlib import closing
from typing import Any, NamedTuple

import orjson

from raftchat.chat.addresses import Target, is_public, target_of
from raftchat.config import Config
from raftchat.server.core.http_client import Failed, Headers, InternalAddress, calling, connect
from raftchat.server.drivers.oidc.failures import unavailable

_REQUESTS_MAX = 32
"""At once. The others wait, within their own time."""


class Answer(NamedTuple):
    status: int
    members: dict[str, Any]


class Fetcher:
    def __init__(self, config: Config) -> None:
        self._config, self._issuer_host = config, target_of(config.oidc_issuer).host
        self._slots = asyncio.Semaphore(_REQUESTS_MAX)

    async def ask(self, target: Target, headers: Headers | None = None, form: bytes = b"") -> Answer:
        """GET, or POST with a form. The status is 200, 400 or 401. Raises Failed `sign_on_unavailable`."""
        try:
            async with calling("provider", self._config.oidc_timeout_ms / 1000), self._slots:
                return _answer_of(*await self._exchange(target, headers or [], form))
        except InternalAddress as address:
            why = f"it leads to {address}, and only the issuer's own host may have an internal address"
        except (Failed, ValueError) as error:
            why = str(error)
        raise unavailable(f"{target.origin}{target.path}: {why}")

    async def _exchange(self, target: Target, headers: Headers, form: bytes) -> tuple[int, bytes]:
        def may_use(address: str) -> bool:
            return target.host == self._issuer_host or is_public(address)

        head = [("Accept", "application/json"), ("Connection", "close"), *headers]
        if form:
            head.append(("Content-Type", "application/x-www-form-urlencoded"))
        with closing(await connect(self._config, target, may_use)) as connection:
            response, body = await connection.ask("POST" if form else "GET", target, head, form), bytearray()
            while part := await connection.read():
                body += part
        return response.status_code, bytes(body)


def _answer_of(status: int, body: bytes) -> Answer:
    if status not in (200, 400, 401):
        raise ValueError(f"it answered {status}{', and redirects are not followed' if status // 100 == 3 else ''}")
    try:
        members = orjson.loads(body)
    except orjson.JSONDecodeError:
        members = None
    if type(members) is not dict:
        raise ValueError(f"it answered {status}, but not with a JSON object")
    return Answer(status, members)
