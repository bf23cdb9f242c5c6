"""One .deb on several systems, and through the upgrade of one: `make wheels-test`."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat import __version__
from tests.packaging import debs
from tests.packaging.installing import run
from tests.packaging.manual import grow, lines, on_the_internet, start_team
from tests.packaging.roots import add_python, connect, debian, inside
from tests.packaging.servers import Server
from tests.packaging.upgrading import DONE, Team, at_once, process, program, reboot, upgrade
from tests.support.nodes.cluster import Cluster
from tests.support.released import LATEST

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]

TO_DEBIAN_13 = """sed -i s/bookworm/trixie/ /etc/apt/sources.list
apt-get update
apt-get upgrade -y --without-new-pkgs -o Dpkg::Options::=--force-confold
apt-get full-upgrade -y -o Dpkg::Options::=--force-confold
apt-get autoremove -y"""
"""The steps of Debian's release notes."""


BUNDLED = "/usr/lib/raft-chat/versions/"
FETCH = """import socket, ssl
from raftchat.net.dialling import client_context
client_context().wrap_socket(socket.create_connection(("127.0.0.1", 443)), server_hostname="chat.example.org")"""


def python_of(server: Server) -> str:
    program(server)
    return server.type(f"readlink /proc/{process(server)}/exe").strip()


def has_bundled_openssl(server: Server) -> bool:
    program(server)
    (library,) = set(re.findall(r"\S+/libssl\.so\S*", server.type(f"cat /proc/{process(server)}/maps")))
    return library.startswith(BUNDLED)


@pytest.mark.parametrize(("suite", "is_openssl_too_old"), [("bookworm", True), ("trixie", False)])
def test_two_commands_give_a_chat_with_https(tmp_path: Path, suite: str, is_openssl_too_old: bool) -> None:
    with on_the_internet(tmp_path, count=1, suite=suite) as (net, (server,)):
        start_team(net, server)
        (team := Team(net, 1)).post()
        team.check_history()
        assert python_of(server).startswith(BUNDLED)
        assert has_bundled_openssl(server) == is_openssl_too_old
        assert "<!doctype html>" in team.ask("GET", "/").text
        assert not server.type("systemctl start raft-chat-backup\ncommand -v cc gcc pip pip3 || true")

        # The bundled Python trusts the system's authorities, also one that the administrator adds.
        (server.home / "fetch.py").write_text(FETCH)
        assert "CERTIFICATE_VERIFY_FAILED" in server.type("! /usr/lib/raft-chat/python fetch.py")
        shutil.copy(net.roots, server.root / "usr/local/share/ca-certificates/test.crt")
        server.type("update-ca-certificates\n/usr/lib/raft-chat/python fetch.py")


def test_cluster_of_the_last_release_survives_a_downgrade_an_upgrade_and_a_move_to_debian_13(
    tmp_path: Path, figure: Callable[[str], None]
) -> None:
    with on_the_internet(tmp_path, package=debs.released()) as (net, servers):
        start_team(net, first := servers[0])
        grow(net, servers)
        team = Team(net)
        assert python_of(first) == "/usr/bin/python3.11"
        with team.posting():
            assert DONE in upgrade(debs.built(), first)[0]
            assert python_of(first).startswith(BUNDLED)
            assert DONE in at_once(lines("Going back"), first)[0]
        assert python_of(first) == "/usr/bin/python3.11"

        with team.posting() as waits_s:
            assert all(DONE in said for said in upgrade(debs.built(), *servers))
            team.wait_for_newest_level()
        figure(f"longest wait of {len(waits_s)} posts in the upgrade from {LATEST.version}: {max(waits_s):.2f} s")
        assert all(f"/versions/{__version__}-" in program(server) for server in servers)
        assert python_of(first).startswith(BUNDLED)
        assert has_bundled_openssl(first)

        name_servers, before = (first.root / "etc/resolv.conf").read_text(), process(first)
        connect(first.root)
        with team.posting():
            first.type(TO_DEBIAN_13)
            first.type("apt-get purge -y 'libpython3*'\ndpkg --verify raft-chat")
        (first.root / "etc/resolv.conf").write_text(name_servers)
        assert process(first) == before
        reboot(first)
        assert not has_bundled_openssl(first)
        Team(net, 1).ask("POST", "/rooms/general", json={"Message": "through Debian 13"})
        team.check_history()
        assert first.type("raft-chat status --wait").count("voter") == 2


def check_chat(root: Path) -> None:
    """Start a node from the package in `root`, and check that it takes a post, searches and serves the web client."""
    with Cluster(1, command=[*inside(root), "raft-chat"]) as cluster:
        node = cluster.start()[1]
        node.must_post("general", "two invoices")
        assert len(node.get("/search", q="invoice", match="similar").json()) == 1
        assert "<!doctype html>" in node.get("/").text


def test_package_prefers_the_python_of_the_system(tmp_path: Path) -> None:
    """Debian has no Python 3.14, so conda-forge's is installed as /usr/bin/python3.14."""
    add_python(root := debian("bookworm", tmp_path / "root"), "usr/bin")
    run("dpkg-deb", "--extract", debs.built(), root)
    (root / "usr/lib/raft-chat/current").symlink_to("packaged")
    assert run(*inside(root), "/usr/lib/raft-chat/python", "-c", "import os; print(os.__file__)").startswith("/opt/")
    check_chat(root)


def test_package_runs_on_debian_11(tmp_path: Path) -> None:
    root = debian("bullseye", tmp_path / "root")
    shutil.copy(debs.built(), root / "package.deb")
    run(*inside(root), "sh", "-ec", "apt-get update; apt-get install -y /package.deb")
    check_chat(root)
