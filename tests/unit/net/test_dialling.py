"""Whatever calls a server reaches it where IPv6 drops packets, and accepts a plain private authority."""

from __future__ import annotations

import asyncio
import contextlib
import errno
import io
import socket
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
import uvloop

from raftchat.chat.addresses import target_of
from raftchat.cli import api
from raftchat.client import Arrival, Client
from raftchat.config import Config
from raftchat.import_export import slack
from raftchat.net import dialling
from raftchat.net.certificates import server_context
from raftchat.peers import blocking_connection
from raftchat.peers.handshake import HandshakeFailed
from raftchat.peers.security import PeerFiles
from raftchat.server.drivers.oidc.fetch import Fetcher
from raftchat.server.jobs.outgoing.request import post
from tests.support.certificates import Authority, Certificate, plainly_issued
from tests.support.nodes.cluster import free_port
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver

pytestmark = pytest.mark.timeout(50)

NAME = "chat.invalid"


@contextlib.contextmanager
def dropping_ipv6(port: int) -> Iterator[None]:
    """Nothing answers at this port, not even with a refusal: the kernel drops what a full backlog cannot take."""
    with (
        socket.create_server(("::1", port), family=socket.AF_INET6, backlog=0),
        socket.create_connection(("::1", port)),
    ):
        yield


@pytest.fixture(scope="module")
def plain(tmp_path_factory: pytest.TempPathFactory) -> Certificate:
    return plainly_issued(tmp_path_factory.mktemp("plain"), NAME)


@pytest.fixture(autouse=True)
def ipv6_first(monkeypatch: pytest.MonkeyPatch) -> None:
    getaddrinfo = socket.getaddrinfo

    def look_up(host: str | bytes, *rest: Any, **named: Any) -> list[Any]:
        hosts = ["::1", "127.0.0.1"] if host in (NAME, NAME.encode()) else [host]
        return [found for each in hosts for found in getaddrinfo(each, *rest, **named)]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    monkeypatch.setattr(uvloop.Loop, "getaddrinfo", lambda _, *a, **named: asyncio.to_thread(look_up, *a, **named))
    # Whoever waits for the dead address fails the test.
    monkeypatch.setattr("raftchat.server.core.http_client._CONNECT_TIMEOUT_S", 3600)
    monkeypatch.setenv("no_proxy", "*")


@pytest.fixture
def url(tmp_path: Path, plain: Certificate) -> Iterator[str]:
    with running(tmp_path, tls=(plain.cert, plain.key)) as worker, dropping_ipv6(worker.port):
        yield f"https://{NAME}:{worker.port}"


def test_hooks_and_pushes(url: str, plain: Certificate) -> None:
    body, headers = b'{"User":"u","Message":"m"}', [("Content-Type", "application/json")]
    call = post(Config(ca_file=plain.ca), target_of(f"{url}/rooms/a"), [url, "::1", "127.0.0.1"], headers, body)
    answer = uvloop.run(call)
    assert (answer.status, answer.headers["content-type"]) == (201, "application/json")


@pytest.mark.slow
def test_sign_on(url: str, plain: Certificate) -> None:
    fetcher = Fetcher(Config(ca_file=plain.ca, oidc_issuer=url))
    assert "paths" in uvloop.run(fetcher.ask(target_of(f"{url}/openapi.json"))).members


def test_commands(url: str, plain: Certificate, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", plain.ca)
    assert api.ask(url, "/rooms", timeout_s=3600, as_guest=True) == []
    with slack._downloaded(f"{url}/rooms") as file:
        assert file.read().strip() == b"[]"
    with pytest.raises(api.RequestFailed, match="Connection refused"):
        api.ask(f"http://{NAME}:{free_port()}", "/rooms", as_guest=True)


@pytest.mark.parametrize("run", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
def test_client(run: Callable[..., None], url: str, plain: Certificate, monkeypatch: pytest.MonkeyPatch) -> None:
    async def post_and_hear() -> None:
        async with Client([url]) as chat:
            posted = await chat.post("a", "hello", user="ada")
            async with chat.stream(since=posted.id - 1) as stream:
                assert isinstance(await anext(stream), Arrival)

    monkeypatch.setenv("SSL_CERT_FILE", plain.ca)
    run(asyncio.wait_for(post_and_hear(), 30))


def test_transfers_between_peers() -> None:
    with Receiver() as stranger, dropping_ipv6(stranger.server_port):
        stranger.status = 404
        with pytest.raises(HandshakeFailed):
            blocking_connection.ask(f"http://{NAME}:{stranger.server_port}", 3600, PeerFiles().load(), 1)


def test_ca_file_adds_to_the_systems_authorities(
    tmp_path: Path, plain: Certificate, monkeypatch: pytest.MonkeyPatch
) -> None:
    def error(ca_file: object) -> str:
        return uvloop.run(post(Config(ca_file=str(ca_file)), target_of(receiver.url), [receiver.url], [], b"")).error

    with Receiver(server_context(plain.cert, plain.key)) as receiver:
        assert "Name a private authority in the nodes' --ca-file" in error(Authority(tmp_path, "one").path)
        assert error(tmp_path / "removed").startswith("--ca-file: ")
        monkeypatch.setenv("SSL_CERT_FILE", plain.ca)
        assert error(Authority(tmp_path, "two").path) == ""


def test_families_take_turns_and_losers_are_closed() -> None:
    made: dict[str, io.BytesIO] = {}
    answers = asyncio.Event()

    async def connect(address: str) -> io.BytesIO:
        made[address] = io.BytesIO()
        if address == "127.0.0.1":
            answers.set()
        await answers.wait()
        return made[address]

    winner = asyncio.run(dialling.race(["::1", "::2", "::3", "127.0.0.1"], connect))
    assert list(made) == ["::1", "127.0.0.1"]
    assert [each for each in made.values() if not each.closed] == [winner]


def test_missing_ipv6_does_not_hide_the_reason() -> None:
    async def connect(address: str) -> io.BytesIO:
        raise OSError(errno.ENETUNREACH if ":" in address else errno.ECONNREFUSED, "")

    with pytest.raises(ConnectionRefusedError):
        asyncio.run(dialling.race(["::1", "127.0.0.1"], connect))
