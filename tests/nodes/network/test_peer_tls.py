"""Mutual TLS between three real nodes: traffic is encrypted, and peers without a valid certificate are refused."""

from __future__ import annotations

import datetime
import signal
import socket
import ssl
from pathlib import Path
from urllib.parse import urlsplit

import httpx2
import pytest
from trustme import KeyType

from tests.support.certificates import Authority
from tests.support.nodes.cluster import Cluster, Node, free_port, raft_chat
from tests.support.waiting import wait_for


def test_a_cluster_on_mutual_tls_fails_over_grows_and_refuses_what_is_plain(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    with Cluster(3, scheme="https") as cluster:
        for node in cluster:
            node.command = [*node.command, *authority.issue(f"node-{node.id}").peer_flags]
        cluster.start()
        texts = [f"message {number}" for number in range(20)]
        for number, text in enumerate(texts):
            cluster[1 + number % 3].must_post("general", text)
        leader = cluster.leader()
        leader.kill()
        after = next(node for node in cluster if node is not leader)
        wait_for("a new leader", lambda: after.post("general", "after").status_code == 201, 60)
        leader.start()
        leader.wait_ready()

        url, port = f"https://127.0.0.1:{free_port()}", free_port()
        plain = httpx2.post(f"{after.url}/raft/4", content=url.replace("https", "http"), timeout=30)
        assert plain.status_code in (400, 422)
        assert "Either all members use TLS" in plain.json()["detail"]
        peers = ",".join([*cluster.peers, url])
        command = [*raft_chat(), "--id", "4", "--cluster", peers, "--port", str(port), "--join"]
        other = Authority(tmp_path, "other").issue("node-4")
        stranger = Node(4, [*command, *other.peer_flags], f"http://127.0.0.1:{port}", cluster.directory)
        cluster.nodes.append(stranger)
        stranger.start()
        wait_for("it waits", lambda: "certificate verify failed" in stranger.output.read_text(), 60)
        stranger.kill()
        stranger.command = [*command, *authority.issue("node-4").peer_flags]
        assert httpx2.post(f"{after.url}/raft/4", content=url, timeout=30).status_code == 204
        stranger.start()
        stranger.wait_ready()
        for node in cluster:
            assert node.texts("general")[:20] == texts

        address = (str(urlsplit(cluster.peers[0]).hostname), int(urlsplit(cluster.peers[0]).port or 0))
        with socket.create_connection(address, 5) as sock:
            sock.sendall(b"GET /raft/cluster HTTP/1.1\r\nHost: x\r\n\r\n")
            assert b"HTTP" not in sock.recv(4096)
        nobody = ssl.create_default_context(cafile=str(authority.path))
        with socket.create_connection(address, 5) as sock, nobody.wrap_socket(sock, server_hostname=address[0]) as tls:
            tls.sendall(b"GET /raft/cluster HTTP/1.1\r\nHost: x\r\n\r\n")
            with pytest.raises(ssl.SSLError, match=r"(?i)certificate.required"):
                tls.recv(4096)
        assert cluster[1].output.read_text().count("Refused a connection to the peer port: no mutual TLS") <= 4


def shown(url: str) -> bytes | None:
    """The certificate that a connection to a peer port gets that comes now."""
    parts, anybody = urlsplit(url), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    anybody.check_hostname, anybody.verify_mode = False, ssl.CERT_NONE
    with (
        socket.create_connection((str(parts.hostname), int(parts.port or 0)), 5) as sock,
        anybody.wrap_socket(sock) as tls,
    ):
        return tls.getpeercert(binary_form=True)


def test_certificates_with_keys_of_another_type_are_taken_up_and_no_connection_breaks(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    with Cluster(3, scheme="https") as cluster:
        for node in cluster:
            node.command = [*node.command, *authority.issue(f"node-{node.id}").peer_flags]
        cluster.start()
        said = {node.id: node.output.read_text().count("Connected to a peer") for node in cluster}
        for node, url in zip(cluster, cluster.peers, strict=True):
            assert node.process is not None
            before = shown(url)
            authority.issue(f"node-{node.id}", kind=KeyType.RSA)
            node.process.send_signal(signal.SIGHUP)
            wait_for("it shows the new one", lambda url=url, before=before: shown(url) != before, 60)  # type: ignore[misc]
            cluster.leader().must_post("general", f"after {node.id}")
            before = shown(url)
            authority.issue(f"node-{node.id}", ends=datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=1))
            node.process.send_signal(signal.SIGHUP)
            wait_for("it is told", lambda node=node: "certificate stays as it was" in node.output.read_text(), 60)  # type: ignore[misc]
            assert shown(url) == before
        assert said == {node.id: node.output.read_text().count("Connected to a peer") for node in cluster}
        # Those that come are made by the new ones, on both sides.
        leader = cluster.leader()
        leader.kill()
        authority.issue(f"node-{leader.id}", kind=KeyType.RSA)
        leader.start()
        leader.wait_ready()
        assert leader.texts("general") == ["after 1", "after 2", "after 3"]
