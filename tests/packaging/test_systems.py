"""One .deb on several systems, and through the upgrade of one: `make wheels-test`."""

from __future__ import annotations

import re
import shutil
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat import __version__
from raftchat.config import FEATURE_LEVEL
from tests.packaging import debs
from tests.packaging.installing import run
from tests.packaging.manual import grow, on_the_internet, start_team
from tests.packaging.roots import connect, debian, inside
from tests.packaging.servers import Server
from tests.packaging.upgrading import DONE, PATIENT, Team, process, program, reboot, upgrade
from tests.support.nodes.cluster import Cluster
from tests.support.released import LATEST
from tests.support.repository import ROOT
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]

TO_DEBIAN_13 = """sed -i s/bookworm/trixie/ /etc/apt/sources.list
apt-get update
apt-get upgrade -y --without-new-pkgs -o Dpkg::Options::=--force-confold
apt-get full-upgrade -y -o Dpkg::Options::=--force-confold
apt-get autoremove -y"""
"""The steps of Debian's release notes."""


def python_of(server: Server) -> str:
    program(server)
    return server.type(f"readlink /proc/{process(server)}/exe").strip()


@pytest.mark.parametrize(("suite", "python"), [("bookworm", "python3.11"), ("trixie", "python3.13")])
def test_two_commands_give_a_chat_with_https(tmp_path: Path, suite: str, python: str) -> None:
    with on_the_internet(tmp_path, count=1, suite=suite) as (net, (server,)):
        start_team(net, server)
        (team := Team(net, 1)).post()
        team.check_history()
        assert python_of(server) == f"/usr/bin/{python}"
        assert "<!doctype html>" in team.ask("GET", "/").text
        assert not server.type("systemctl start raft-chat-backup\ncommand -v cc gcc pip pip3 || true")


def test_three_servers_of_the_last_release_are_upgraded_at_once_and_one_moves_to_debian_13(
    tmp_path: Path, figure: Callable[[str], None]
) -> None:
    with on_the_internet(tmp_path, package=debs.released()) as (net, servers):
        start_team(net, first := servers[0])
        grow(net, servers)
        team = Team(net)
        with team.posting() as waits_s:
            assert all(DONE in said for said in upgrade(debs.built(), *servers))
            wait_for("the level", lambda: team.ask("GET", "/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 60, 0.5)
        figure(f"longest wait of {len(waits_s)} posts in the upgrade from {LATEST.version}: {max(waits_s):.2f} s")
        assert all(f"/versions/{__version__}-" in program(server) for server in servers)
        assert python_of(first) == "/usr/bin/python3.11"

        name_servers = (first.root / "etc/resolv.conf").read_text()
        connect(first.root)
        with team.posting():
            assert "to the system's Python 3.13" in first.type(PATIENT + TO_DEBIAN_13)
        (first.root / "etc/resolv.conf").write_text(name_servers)
        assert python_of(first) == "/usr/bin/python3.13"
        first.type("apt purge -y libpython3.11-minimal\ndpkg --verify raft-chat")
        reboot(first)
        assert python_of(first) == "/usr/bin/python3.13"
        Team(net, 1).ask("POST", "/rooms/general", json={"Message": "through Debian 13"})
        team.check_history()
        assert first.type("raft-chat status --wait").count("voter") == 2


@pytest.mark.parametrize("version", ["3.12", "3.14"])
def test_package_runs_on_the_pythons_of_ubuntu(tmp_path: Path, version: str) -> None:
    """No Ubuntu is at hand, so the Python that the release was built with stands in as a Debian's default."""
    root, prefix = debian("bookworm", tmp_path / "root"), ROOT / "build/release" / f"python{version}"
    run("dpkg-deb", "--extract", debs.built(), root)
    run("cp", "-a", prefix, root / "opt/python")
    for link, target in [("bin/python3", f"python{version}"), (f"bin/python{version}", "/opt/python/bin/python3")]:
        (root / "usr" / link).symlink_to(target)
    (root / f"usr/lib/python{version}").symlink_to(f"/opt/python/lib/python{version}")
    (root / "opt/python/bin/python3").unlink()
    (root / f"opt/python/bin/python{version}").rename(root / "opt/python/bin/python3")
    (root / "usr/lib/raft-chat/current").symlink_to("packaged")
    assert version in run(*inside(root), "/usr/lib/raft-chat/python", "-V")
    with Cluster(1, command=[*inside(root), "raft-chat"]) as cluster:
        node = cluster.start()[1]
        node.must_post("general", "two invoices")
        assert len(node.get("/search", q="invoice", match="similar").json()) == 1
        assert "<!doctype html>" in node.get("/").text


def test_too_old_system_gets_one_sentence_and_stays_as_it_was(tmp_path: Path) -> None:
    root = debian("bullseye", tmp_path / "root")
    shutil.copy(debs.built(), root / "package.deb")
    run(*inside(root), "sh", "-ec", "apt-get update; apt-get install -y python3 ca-certificates")
    listing = "dpkg-query -W -f '${db:Status-Status} ${Package}\\n' | grep -v ^not-; find /etc /usr -name '*raft-chat*'"
    before = run(*inside(root), "sh", "-c", listing)
    said = run(*inside(root), "sh", "-c", "! apt-get install -y /package.deb")
    assert re.search(r"raft-chat needs Python 3\.11 to 3\.14, .* this system has 3\.9\.", " ".join(said.split()))
    assert run(*inside(root), "sh", "-c", listing) == before
