"""Calls through --outgoing-proxy. In these tests, 127.0.0.2 counts as a public address."""

from __future__ import annotations

import select
import socket
import threading
from collections.abc import Iterator
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
import uvloop
from click.testing import CliRunner

from raftchat.chat.addresses import target_of
from raftchat.cli.outgoing_options import check_outgoing
from raftchat.cli.serve import serve
from raftchat.config import Config
from raftchat.console.exits import NodeFailed
from raftchat.net.certificates import BadCertificate, server_context
from raftchat.server.jobs.outgoing.request import post
from tests.support.certificates import Authority
from tests.support.nodes.cluster import free_port
from tests.support.stand_ins.hook_receiver import Receiver

PUBLIC, INTERNAL = "127.0.0.2", "127.0.0.1"
DNS = {"public.test": [PUBLIC], "internal.test": [INTERNAL], "both.test": [INTERNAL, PUBLIC], INTERNAL: [INTERNAL]}


class Proxy(ThreadingHTTPServer):
    """Every tunnel leads to the receiver."""

    def __init__(self, receiver: Receiver, ca_file: str) -> None:
        super().__init__((INTERNAL, 0), _Tunnel)
        self.receiver, self.ca_file = receiver, ca_file
        self.hosts: list[str] = []
        self.login: str | None = None
        self.answer = b"HTTP/1.0 200 OK\r\n\r\n"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def error(self, origin: str, *networks: str, **options: Any) -> str:
        url = f"{origin}:{self.receiver.server_port}"
        config = Config(ca_file=self.ca_file, **{"outgoing_proxy": f"http://{INTERNAL}:{self.server_port}"} | options)
        return uvloop.run(post(config, target_of(url), [url, *networks], [], b"{}")).error


class _Tunnel(BaseHTTPRequestHandler):
    server: Proxy

    def do_CONNECT(self) -> None:
        self.server.hosts.append(self.path.rpartition(":")[0])
        self.server.login = self.headers["Proxy-Authorization"]
        self.wfile.write(self.server.answer)
        with suppress(OSError), socket.create_connection(self.server.receiver.server_address) as far:
            other = {self.connection: far, far: self.connection}
            while data := (ready := select.select(other, [], [])[0][0]).recv(65536):
                other[ready].sendall(data)


@pytest.fixture
def proxy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Proxy]:
    async def resolve(host: str, port: int) -> list[str]:
        if host not in DNS:
            raise socket.gaierror
        return DNS[host]

    monkeypatch.setattr("raftchat.net.dialling.resolve", resolve)
    for module in ("chat.addresses", "server.core.http_client"):
        monkeypatch.setattr(f"raftchat.{module}.is_public", lambda address: address == PUBLIC)
    own = Authority(tmp_path).issue("receiver", *DNS, "unknown.test")
    with Receiver(server_context(own.cert, own.key)) as receiver, Proxy(receiver, own.ca) as proxy:
        yield proxy
        proxy.shutdown()


@pytest.mark.parametrize(
    ("origin", "resolves", "asked", "error"),
    [
        ("https://public.test", False, [PUBLIC], ""),
        ("https://both.test", False, [PUBLIC], ""),
        ("https://internal.test", False, [], "allow this internal address"),
        ("https://unknown.test", False, [], "set --outgoing-proxy-resolves"),
        ("https://public.test", True, ["public.test"], ""),
        ("https://both.test", True, [PUBLIC], ""),
        ("https://internal.test", True, [], "allow this internal address"),
        ("https://unknown.test", True, ["unknown.test"], ""),
        ("https://rebound.test", True, ["rebound.test"], "certificate is not accepted"),
        ("http://unknown.test", True, [], "cannot be resolved"),
    ],
)
def test_what_the_proxy_is_asked_for(proxy: Proxy, origin: str, resolves: bool, asked: list[str], error: str) -> None:
    assert error in proxy.error(origin, outgoing_proxy_resolves=resolves)
    assert (proxy.hosts, len(proxy.receiver.got)) == (asked, 0 if error else 1)


def test_allowed_internal_address_is_reached_directly(proxy: Proxy) -> None:
    assert (proxy.error("https://internal.test", INTERNAL), proxy.hosts) == ("", [])


def test_plain_http_goes_by_address_and_only_the_proxy_sees_its_login(proxy: Proxy, tmp_path: Path) -> None:
    (login := tmp_path / "login").write_text("ada:secret\n")
    with Receiver() as proxy.receiver:
        assert not proxy.error("http://public.test", outgoing_proxy_login_file=str(login), outgoing_proxy_resolves=True)
    assert (proxy.hosts, proxy.login) == ([PUBLIC], "Basic YWRhOnNlY3JldA==")
    assert "Proxy-Authorization" not in proxy.receiver.got[0].headers


def test_proxy_cannot_answer_for_the_receiver(proxy: Proxy) -> None:
    proxy.answer += b"HTTP/1.1 410 Gone\r\n\r\n"
    assert proxy.error("https://public.test") == ""


def test_failures_name_the_proxy(proxy: Proxy) -> None:
    for status, remedy in ((407, "--outgoing-proxy-login-file"), (403, "--outgoing-proxy-resolves")):
        proxy.answer = b"HTTP/1.0 %d No\r\n\r\n" % status
        assert remedy in proxy.error("https://public.test")
    error = proxy.error("https://public.test", outgoing_proxy=f"http://{INTERNAL}:{free_port()}")
    assert error == "The connection to the outgoing proxy failed: Connection refused."


@pytest.mark.parametrize("url", ["proxy:3128", "https://proxy", "socks5://proxy", "http://ada:secret@proxy"])
def test_unusable_proxy_url_is_refused(url: str) -> None:
    result = CliRunner().invoke(serve, ["--outgoing-proxy", url])
    assert result.exit_code == 2
    assert "secret" not in result.output


def test_unusable_files_prevent_the_start() -> None:
    with pytest.raises(BadCertificate, match="holds no PEM certificate"):
        check_outgoing(Config(ca_file=__file__))
    with pytest.raises(NodeFailed, match="one line"):
        check_outgoing(Config(outgoing_proxy="http://proxy", outgoing_proxy_login_file=__file__))
