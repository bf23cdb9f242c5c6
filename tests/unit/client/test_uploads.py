"""What the client says about an upload whose connection breaks."""

from __future__ import annotations

import asyncio

import httpx2
import pytest

from raftchat.client import Client, ClientError, Refused, Unknown, Unreachable
from tests.unit.client.support import Ceiling, Clock, problem


class Breaking(httpx2.AsyncBaseTransport):
    """Breaks off after `taken_bytes` of a body. With `refuses`, it does so once, and then answers 413."""

    def __init__(self, taken_bytes: int, refuses: bool) -> None:
        self._taken_bytes = taken_bytes
        self._refuses = refuses
        self._attempts = 0

    async def handle_async_request(self, request: httpx2.Request) -> httpx2.Response:
        self._attempts += 1
        if self._refuses and self._attempts > 1:
            return problem(413, "file_too_large", retryable=False)
        size_bytes = 0
        async for piece in request.stream:
            if (size_bytes := size_bytes + len(piece)) >= self._taken_bytes:
                break
        raise httpx2.ReadError("reset")


@pytest.mark.parametrize(
    ("taken_bytes", "refuses", "error"), [(1, False, Unreachable), (1, True, Refused), (600_000, False, Unknown)]
)
def test_an_upload_may_be_done_only_if_all_of_it_was_sent(
    taken_bytes: int, refuses: bool, error: type[ClientError]
) -> None:
    async def run() -> None:
        transport = Breaking(taken_bytes, refuses)
        async with Client(["http://a:1"], clock=Clock(), random=Ceiling(), transport=transport) as chat:
            await chat.upload(bytes(600_000))

    with pytest.raises(error):
        asyncio.run(run())
