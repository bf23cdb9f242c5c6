"""The client against an HTTPS worker: which certificates it trusts, for requests and streams alike."""

from __future__ import annotations

import asyncio
import ssl
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftchat.client import Arrival, Client, Unreachable
from tests.support.certificates import Authority
from tests.support.server.worker import Worker, running
from tests.unit.client.support import Clock


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture
def worker(tmp_path: Path, authority: Authority) -> Iterator[Worker]:
    certificate = authority.issue()
    with running(tmp_path, tls=(certificate.cert, certificate.key)) as worker:
        yield worker


async def say_and_hear(chat: Client) -> None:
    posted = await chat.post("a", "hello", user="ada")
    async with chat.stream(since=posted.id - 1) as stream:
        event = await anext(stream)
        assert isinstance(event, Arrival)
        assert event.message.id == posted.id


@pytest.mark.slow
def test_an_authority_of_ones_own_is_named_by_a_context_or_the_environment(
    worker: Worker, authority: Authority, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def work(context: ssl.SSLContext | None) -> None:
        async with Client([f"https://127.0.0.1:{worker.port}"], ssl=context, patience_s=5) as chat:
            await asyncio.wait_for(say_and_hear(chat), 30)

    asyncio.run(work(ssl.create_default_context(cafile=str(authority.path))))
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.path))
    asyncio.run(work(None))


@pytest.mark.slow
def test_a_certificate_that_is_not_trusted_is_told_unless_another_node_has_a_good_one(
    worker: Worker, authority: Authority, tmp_path: Path
) -> None:
    trusting = ssl.create_default_context(cafile=str(authority.path))
    strange = Authority(tmp_path, "strange").issue()
    good = f"https://127.0.0.1:{worker.port}"

    async def work(url: str) -> None:
        async with Client([url, url], ssl=trusting, clock=Clock()) as chat:
            with pytest.raises(Unreachable, match="certificate verify failed"):
                await chat.stream().__aenter__()
            with pytest.raises(Unreachable, match="certificate verify failed"):
                await chat.post("a", "hello", user="ada")
        async with Client([url, good], ssl=trusting, clock=Clock()) as chat:
            await say_and_hear(chat)

    (tmp_path / "other").mkdir()
    with running(tmp_path / "other", tls=(strange.cert, strange.key)) as other:
        asyncio.run(asyncio.wait_for(work(f"https://127.0.0.1:{other.port}"), 60))
