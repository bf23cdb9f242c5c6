"""No visitor of a proxy gets root's rights, whether it leads to the node's port or to its admin socket."""

from __future__ import annotations

import contextlib
import os
import socket
import socketserver
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

import httpx2
import pytest

from raftchat.cli import admin_sockets
from tests.nodes.proxies.proxy_setups import PROXIES, caddy, nginx
from tests.support.nodes.cluster import Node, free_port
from tests.support.nodes.own_machine import add_administrator, own_cluster, succeeds
from tests.support.nodes.third_party import require, running

pytestmark = pytest.mark.deep
SETUPS = PROXIES | {
    "nginx as root without headers": nginx(user="root"),
    "caddy as root": lambda *place: caddy()(*place)[-2:],
}
REQUEST = b"GET /users HTTP/1.0\r\nHost: localhost\r\nX-Forwarded-For: root on server 1\r\n\r\n"


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with own_cluster(1, "--auth", "required", "--trusted-proxies", "127.0.0.1") as cluster:
        add_administrator(cluster.start()[1])
        assert "alice" in succeeds("user", "list")
        yield cluster[1]


def exchange(sock: socket.socket, request: bytes) -> bytes:
    sock.settimeout(20)
    sock.sendall(request)
    with contextlib.suppress(ConnectionResetError):
        return sock.recv(65536)
    return b""


def visit(name: str, upstream: str) -> bytes:
    """Start a proxy, and return the beginning of its answer to a visitor who asks for the accounts."""
    require(name.split()[0])
    address = "127.0.0.1", free_port()

    def listens() -> httpx2.Response:
        with socket.socket() as probe:
            return httpx2.Response(503 if probe.connect_ex(address) else 200)

    with tempfile.TemporaryDirectory(prefix="raft-chat-test-") as directory:
        os.chmod(directory, 0o755)
        command = SETUPS[name](Path(directory), address[1], upstream)
        with running(command, Path(directory), listens), socket.create_connection(address) as visitor:
            return exchange(visitor, REQUEST)


@pytest.mark.parametrize("name", SETUPS)
def test_a_visitor_at_the_port_is_a_guest(name: str, node: Node) -> None:
    assert visit(name, node.url.removeprefix("http://")).split()[1] == b"401"


@pytest.mark.parametrize("name", SETUPS)
@pytest.mark.usefixtures("node")
def test_a_visitor_whom_root_relays_to_the_socket_gets_nothing(name: str) -> None:
    """A relay that runs as root forwards the proxy's requests to the admin socket, which must refuse them."""
    answers = set()

    class Relay(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            if request := self.request.recv(65536):
                with socket.socket(socket.AF_UNIX) as sock:
                    sock.connect(f"\0{admin_sockets.find()[0].name}")
                    answers.add(exchange(sock, request))

    with socketserver.TCPServer(("127.0.0.1", 0), Relay) as relay:
        threading.Thread(target=relay.serve_forever, args=(0.01,)).start()
        try:
            visit(name, f"127.0.0.1:{relay.server_address[1]}")
        finally:
            relay.shutdown()
    assert answers == {b""}
