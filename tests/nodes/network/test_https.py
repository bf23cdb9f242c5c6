"""HTTPS on a real node: requests, WebSockets, commands, and replacing certificates while it runs."""

from __future__ import annotations

import datetime
import os
import signal
import socket
import ssl
from pathlib import Path
from urllib.parse import urlsplit

import httpx2
import orjson
import pytest
from trustme import KeyType
from websockets.sync.client import connect

from tests.support.certificates import Authority, without_tls_13
from tests.support.nodes.cluster import Cluster, Node, raft_chat
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for


def shown(node: Node, trust: ssl.SSLContext) -> bytes | None:
    """The certificate that a connection gets that comes now."""
    parts = urlsplit(node.url)
    with (
        socket.create_connection((str(parts.hostname), int(parts.port or 0)), 5) as sock,
        trust.wrap_socket(sock, server_hostname=str(parts.hostname)) as tls,
    ):
        return tls.getpeercert(binary_form=True)


@pytest.mark.no_fork  # Its change of the environment would restart the fork server twice.
def test_https_serves_all_and_takes_new_certificates_while_it_runs(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority = Authority(tmp_path)
    own = authority.issue()
    trust = ssl.create_default_context(cafile=str(authority.path))
    monkeypatch.setenv("SSL_CERT_FILE", str(authority.path))
    with Cluster(1, *own.flags, "--workers", "2") as cluster:
        node = cluster[1]
        node.url = node.url.replace("http:", "https:")
        node.start()
        node.wait_ready()
        wss = node.url.replace("https:", "wss:") + "/ws"
        with httpx2.Client(verify=trust) as old, connect(wss, ssl=without_tls_13(trust)) as stream:
            posted = old.post(f"{node.url}/rooms/general", json={"Message": "hello", "User": "u"})
            assert posted.status_code == 201
            while "RoomName" not in (frame := orjson.loads(stream.recv(10))):
                pass
            assert frame["Post"]["Message"] == "hello"
            first = shown(node, trust)

            # Replaced by one with a key of another type, but nobody told it yet; then it was.
            authority.issue(kind=KeyType.RSA)
            assert shown(node, trust) == first
            assert node.process is not None
            node.process.send_signal(signal.SIGHUP)
            wait_for("all workers show the new one", lambda: all(shown(node, trust) != first for _ in range(12)), 60)
            second = {shown(node, trust) for _ in range(12)}
            assert len(second) == 1

            # What is no certificate changes nothing.
            Path(own.cert).write_text("rubbish")
            node.process.send_signal(signal.SIGHUP)
            wait_for("it is told", lambda: "The certificate stays as it was" in node.output.read_text(), 60)
            assert {shown(node, trust) for _ in range(6)} == second
            authority.issue(ends=datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=2, hours=1))
            node.process.send_signal(signal.SIGHUP)
            wait_for("it is told in time", lambda: "A certificate expires soon" in node.output.read_text(), 60)

            # Connections from before go on, and nothing was restarted.
            assert old.post(f"{node.url}/rooms/general", json={"Message": "again", "User": "u"}).status_code == 201
            while orjson.loads(stream.recv(10)).get("Post", {}).get("Message") != "again":
                pass
        status = run_command([*raft_chat(), "status", "--url", node.url], env=os.environ)
        assert status.returncode == 0, status.stderr
        parts = urlsplit(node.url)
        with socket.create_connection((str(parts.hostname), int(parts.port or 0)), 5) as sock:
            sock.sendall(b"GET /rooms HTTP/1.1\r\nHost: x\r\n\r\n")
            assert b"HTTP/1" not in sock.recv(4096)
        assert node.stop() == 0
        assert "starting it again" not in node.output.read_text()


def test_a_worker_that_is_started_again_shows_what_was_in_use_though_the_files_are_no_good(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    own, trust = authority.issue(), ssl.create_default_context(cafile=str(authority.path))
    with Cluster(1, *own.flags) as cluster:
        node = cluster[1]
        node.url = node.url.replace("http:", "https:")
        node.start()
        wait_for("it serves", lambda: " is ready on " in node.output.read_text(), 60)
        before = shown(node, trust)
        Path(own.cert).write_text("rubbish")
        for worker in node.processes().workers:
            worker.kill()
        wait_for("it is back", lambda: node.output.read_text().count('"Serving"') == 2, 60)
        assert shown(node, trust) == before
