"""The image's health check finds the node of its container, without knowing its options."""

from __future__ import annotations

import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from types import SimpleNamespace

import pytest

from raftchat.cli import admin_sockets, liveness
from tests.support.certificates import Authority


@contextmanager
def serving(monkeypatch: pytest.MonkeyPatch, status: int, tls: ssl.SSLContext | None = None) -> Iterator[None]:
    """A stand-in for a node, which hides those of other tests."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(status if self.path == "/livez" else 404)
            self.end_headers()

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        with admin_sockets.listening("11fe", 1, "https" if tls else "http", [server.socket]):
            own = [each for each in admin_sockets.find() if each.node.url.endswith(f":{server.server_port}")]
            monkeypatch.setattr(admin_sockets, "find", lambda: own)
            yield
        server.shutdown()


def test_a_node_with_a_certificate_for_another_name_is_healthy(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    own = Authority(tmp_path).issue("node", "chat.example.org")
    tls.load_cert_chain(own.cert, own.key)
    with serving(monkeypatch, 200, tls):
        assert liveness.failure() is None


def test_a_node_that_answers_with_an_error_is_unhealthy(monkeypatch: pytest.MonkeyPatch) -> None:
    with serving(monkeypatch, 500):
        assert "answers 500" in str(liveness.failure())


def test_the_node_of_another_container_on_the_same_network_does_not_count(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(liveness, "credentials_of_peer", lambda _: SimpleNamespace(pid=0))
    with serving(monkeypatch, 200):
        assert "No node serves" in str(liveness.failure())
