"""Who gets in at real nodes with default options."""

import os
import socket

import pytest

from tests.support.nodes.cluster import Cluster, command
from tests.support.nodes.people import PASSWORD, asked
from tests.support.waiting import wait_for

NOBODY = 65534


def guest_reads(node):
    return node.get("/rooms").status_code == 200


def test_the_team_is_closed_from_its_first_administrator_until_it_is_opened(tmp_path):
    (password := tmp_path / "password").write_text(PASSWORD)
    with Cluster(1, is_lenient=False) as cluster:
        node = cluster.start()[1]
        node.must_post("general", "hello")
        eve = {"User": "eve", "Password": PASSWORD, "Role": "admin"}
        assert asked(node, "POST", "/users", body=eve).json()["code"] == "loopback_only"

        command("user", "add", "ada", "--admin", "--password-file", password, "--url", node.url)
        assert not guest_reads(node)
        token = asked(node, "POST", "/login", body={"User": "ada", "Password": PASSWORD}).json()["Token"]
        asked(node, "PUT", "/team/profile", token, {"Closed": False}).raise_for_status()
        assert guest_reads(node)

        usual = node.command
        for options in (["--auth", "required"], []):
            assert node.stop() == 0
            node.command = [*usual, *options]
            node.start()
            node.wait_ready()
            wait_for("the team is closed", lambda: asked(node, "GET", "/team/profile").json()["Closed"])
            assert not guest_reads(node)


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can act as another user")
def test_another_user_of_the_machine_gets_in_at_neither_port_of_a_new_node():
    def status_for_nobody(url, path):
        with socket.socket() as sock:
            os.fchown(sock.fileno(), NOBODY, NOBODY)  # The kernel then names that user as the socket's owner.
            sock.connect(("127.0.0.1", int(url.rpartition(":")[2])))
            sock.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            return int(sock.recv(1000).split()[1])

    with Cluster(1, is_lenient=False) as cluster:
        node = cluster.start()[1]
        assert status_for_nobody(node.url, "/rooms") == 401
        assert status_for_nobody(cluster.peers[0], "/raft/cluster") == 403
