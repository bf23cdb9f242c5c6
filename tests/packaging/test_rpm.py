"""The .rpm, under `rpm` and `dnf` on a Debian with systemd, since no other system is at hand: `make wheels-test`."""

from __future__ import annotations

import platform
import shutil
from pathlib import Path

import pytest

from raftchat import __version__
from tests.packaging import debs
from tests.packaging.installing import run
from tests.packaging.manual import on_the_internet, start_team
from tests.packaging.upgrading import DONE, NEXT, PATIENT, Team, process, program
from tests.support.nodes.third_party import require
from tests.support.repository import ROOT

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(1800)]

DNF = "dnf --assumeyes --releasever=1"
SYSTEM = """Name: system
Version: 1
Release: 1
Summary: Tells RPM what an Enterprise Linux has
License: MIT
Provides: /bin/sh /usr/sbin/useradd ca-certificates
Provides: libc.so.6(GLIBC_2.28)(64bit) libgcc_s.so.1()(64bit) libstdc++.so.6()(64bit)
%description
%files
"""


def built() -> Path:
    for package in ROOT.glob(f"dist/raft-chat-*.{platform.machine()}.rpm"):
        return package
    pytest.skip("dist/ has no .rpm: make release")


def next_version(directory: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Return a package of a later version, which lacks one folder of this one."""
    from scripts.release import rpm, tree  # Only `make wheels-test` installs what they import.

    (root := directory / "unpacked").mkdir()
    run("sh", "-c", 'rpm2archive - <"$0" | tar -xz', built(), cwd=root)
    shutil.rmtree(debs.rename_version(root, NEXT, f"{NEXT}-0").with_name("websockets") / "legacy")
    monkeypatch.setattr(tree, "__version__", NEXT)
    (work := directory / "work").mkdir()
    return rpm.pack(tree.Tree(root, platform.machine()), work, is_quick=True)


def test_rpmlint_finds_nothing_that_is_not_explained() -> None:
    require("rpmlint")
    assert " 0 errors, 0 warnings" in run("rpmlint", "--rpmlintrc", ROOT / "deploy/package/rpmlintrc", built())


def test_installation_upgrade_and_removal_keep_the_data(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    require("rpmbuild")
    (tmp_path / "system.spec").write_text(SYSTEM)
    run("rpmbuild", "-bb", f"--define=_topdir {tmp_path}", tmp_path / "system.spec")
    with_rpm = "apt-get update\napt-get install -y --no-install-recommends rpm dnf"
    with on_the_internet(tmp_path, with_rpm, count=1, package=built()) as (net, (server,)):
        for name, package in (
            ("system", *tmp_path.glob("RPMS/*/*.rpm")),
            ("next", next_version(tmp_path, monkeypatch)),
        ):
            shutil.copy(package, server.home / f"{name}.rpm")
        assert "ca-certificates is needed" in server.type("! rpm --force-debian -i raft-chat-*.rpm")
        assert "raft-chat service install" in server.type("rpm --force-debian -i system.rpm raft-chat-*.rpm")
        start_team(net, server)
        team = Team(net, 1)
        with team.posting():
            assert DONE in server.type(f"{PATIENT}rpm --force-debian -U next.rpm\nrpm --verify raft-chat")
        assert f"/versions/{NEXT}-" in program(server)
        server.type("! ls /usr/lib/raft-chat/current/lib/site-packages/websockets/legacy")
        assert "No upgrade is pending" in server.type("/usr/lib/raft-chat/configure")

        assert "keeps its account" in server.type("rpm --force-debian -e raft-chat")
        assert process(server) == "0"
        server.type(f"! ls -d /usr/lib/raft-chat\n! ls -d /usr/share/doc/raft-chat\n{DNF} install ./next.rpm")
        assert f"/versions/{NEXT}-" in program(server)
        team.post()
        assert DONE in server.type(f"{PATIENT}{DNF} downgrade ./raft-chat-*.rpm")
        assert f"/versions/{__version__}-" in program(server)
        team.check_history()
