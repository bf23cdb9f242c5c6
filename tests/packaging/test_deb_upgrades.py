"""The manual's upgrades, typed as they stand on servers with systemd: `make wheels-test`."""

from __future__ import annotations

import platform
import shutil
import time
from collections.abc import Callable
from pathlib import Path

import pytest

from raftchat import __version__
from raftchat.config import FEATURE_LEVEL
from tests.packaging import debs
from tests.packaging.installing import released_wheel, run
from tests.packaging.manual import grow, lines, on_the_internet, released_lines, start_team
from tests.packaging.roots import add_python
from tests.packaging.servers import Server
from tests.packaging.upgrading import DONE, FAILED, NEXT, Team, at_once, bring, process, program, reboot, upgrade
from tests.support.released import FIFTH, FOURTH, LATEST, Release
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]

BROKEN = "9.0.1"
MARKED = {"web/main.js": "// of the other build"}


def test_three_servers_upgrade_at_once_and_a_broken_version_stops_at_the_first(
    tmp_path: Path, figure: Callable[[str], None]
) -> None:
    with on_the_internet(tmp_path) as (net, servers):
        start_team(net, servers[0])
        grow(net, servers)
        team = Team(net)
        bring(debs.repacked(tmp_path, NEXT), *servers)
        told = team.notices()
        with team.posting() as in_upgrade:
            assert all(DONE in said for said in at_once(lines("Upgrades"), *servers))
        wait_for("nothing is left to tell", lambda: not team.ask("GET", "/team/health").json()["Problems"], 60, 1)
        assert team.notices() == told
        for server in servers:
            assert f"/versions/{NEXT}-" in program(server)
            assert len(server.type("ls /usr/lib/raft-chat/versions").split()) == 1

        # A leader that hangs stands for a dead machine. One that is killed closes its connections, which is quicker.
        leader = team.ask("GET", "/raft").json()["Leader"]
        servers[leader - 1].type("systemctl kill --signal=STOP raft-chat")
        began_s = time.monotonic()
        other = net.machines[leader % 3]
        post = {"Message": "x"}
        wait_for("a post", lambda: net.request(other, "POST", "/rooms/general", json=post).is_success, 60, 0.01)
        failover_s = time.monotonic() - began_s
        servers[leader - 1].type("systemctl kill --signal=CONT raft-chat")
        figure(f"longest wait of {len(in_upgrade)} posts in an upgrade: {max(in_upgrade):.2f} s")
        figure(f"wait of a post at a failover: {failover_s:.2f} s")

        before = [process(server) for server in servers]
        with team.posting():
            outputs = upgrade(debs.repacked(tmp_path, BROKEN, debs.CANNOT_START), *servers)
            assert all(FAILED in said and DONE not in said for said in outputs)
            (failed,) = (server for server, pid in zip(servers, before, strict=True) if process(server) != pid)
            wait_for("a notice", lambda: BROKEN in team.notices(), 300, 1)
            print(team.notices())
            others = [server for server in servers if server is not failed]
            assert DONE in at_once(lines("Going back"), failed)[0]
            reboot(others[0])
            ended = "systemctl is-failed raft-chat-upgrade || true"
            wait_for("it does not follow", lambda: "failed" in others[0].type(ended), 180, 1)
            assert all(f"/versions/{NEXT}-" in program(server) for server in servers)
            before = [process(server) for server in servers]
            assert all("No upgrade is pending" in said for said in at_once(lines("Going back"), *others))
            assert [process(server) for server in servers] == before
        health = "/team/health"
        wait_for("the problem ends", lambda: BROKEN not in team.ask("GET", health).text, 120, 1)
        assert max(in_upgrade) <= failover_s


def test_three_servers_with_wheels_of_the_last_release_are_taken_over_under_posts(
    tmp_path: Path, figure: Callable[[str], None]
) -> None:
    with on_the_internet(tmp_path, wheel_of=LATEST) as (net, servers):
        start_team(net, servers[0], released_lines(LATEST, "One server"))
        grow(net, servers)
        team = Team(net)
        assert all(program(server).startswith("/opt/") for server in servers)
        with team.posting() as waits_s:
            assert all(DONE in said for said in at_once(lines("Upgrades"), *servers))
            team.wait_for_newest_level()
        figure(
            f"longest wait of {len(waits_s)} posts in the takeover of {LATEST.version}'s wheels: {max(waits_s):.2f} s"
        )
        for server in servers:
            assert f"/versions/{__version__}-" in program(server)
            server.type("rm -r /opt/raft-chat\nraft-chat status --wait\nsystemctl start raft-chat-backup")
        servers[2].type("raft-chat service uninstall\nrm -r /etc/raft-chat /var/lib/raft-chat")
        servers[2].type(servers[0].type("raft-chat member invite --replace 3 2>/dev/null"))
        servers[2].type("raft-chat status --wait")
        team.check_history()


@pytest.mark.parametrize("release", [FIFTH, FOURTH], ids=["package of 0.5.0", "wheel of 0.4.0"])
def test_older_cluster_is_left_running_and_told_to_stop_and_that_step_works(tmp_path: Path, release: Release) -> None:
    installed = {"wheel_of": release} if release == FOURTH else {"package": debs.released(release)}
    with on_the_internet(tmp_path, **installed) as (net, servers):
        start_team(net, servers[0], released_lines(release, "One server"))
        grow(net, servers, f"export RAFTCHAT_TOKEN={net.token}\n")
        (team := Team(net)).post()

        def installations() -> list[tuple[str, str]]:
            files = "systemctl cat raft-chat\nreadlink /usr/lib/raft-chat/current || true\nls /var/backups/raft-chat"
            return [(program(server), server.type(files)) for server in servers]

        before, processes = installations(), list(map(process, servers))
        with team.posting():
            for said in upgrade(debs.built(), *servers):
                assert FAILED in said
                assert "stop all nodes, upgrade all of them, and then start them again" in " ".join(said.split())
        assert (installations(), list(map(process, servers))) == (before, processes)

        # A boot tries the upgrade again, also on a server that is up long before the others.
        log = "journalctl --boot --output=cat -u raft-chat-upgrade"
        for server in servers:
            server.shut_down()
        servers[0].boot()
        wait_for("the upgrade waits", lambda: "Waiting" in servers[0].type(log), 180, 1)
        for server in servers[1:]:
            server.boot()
        for server in servers:
            server.type("timeout 180 sh -c 'until systemctl is-failed raft-chat-upgrade; do sleep 1; done'")
            assert "The node is left running" in (said := server.type(log)), said
        assert installations() == before

        for command in lines("From 0.5.0 or older").splitlines():
            at_once(command, *servers)
        team.wait_for_newest_level()
        team.post()
        team.check_history()
        for server in servers:
            assert f"/versions/{__version__}-" in program(server)
            server.type(f"ls /var/backups/raft-chat/before-upgrade-{release.version}/latest\nraft-chat status --wait")


def test_one_server_goes_from_wheels_of_the_last_release_through_failures_to_a_purge(tmp_path: Path) -> None:
    with on_the_internet(tmp_path, count=1, wheel_of=LATEST) as (net, (server,)):
        start_team(net, server, released_lines(LATEST, "One server"))
        team = Team(net, 1)
        team.post()
        for check in (check_takeover, check_pending_upgrade, check_refusals, check_stopped_and_removed):
            check(tmp_path, server, team)
            team.post()
            team.check_history()


def check_takeover(tmp_path: Path, server: Server, team: Team) -> None:
    """Check that a failed upgrade can be undone, and that a good one keeps systemd's drop-ins and makes a backup."""
    (drop_ins := server.root / "etc/systemd/system/raft-chat-backup.service.d").mkdir()
    (drop_ins / "override.conf").write_text("[Service]\nEnvironment=KEEP=1 FOLDER=/srv/backups\n")
    server.type("install -d -o raft-chat /srv/backups\nsystemctl daemon-reload")
    (said,) = upgrade(debs.repacked(tmp_path, BROKEN, debs.HAS_NO_WORKER), server)
    assert FAILED in said
    assert "/opt/raft-chat/bin/raft-chat service install" in said
    at_once(lines("From wheels to the package"), server)
    assert program(server).startswith("/opt/")

    assert DONE in upgrade(debs.built(), server)[0]
    assert __version__ in server.type("raft-chat version")
    assert "Kept the previous" not in server.type("raft-chat service install"), "the units are the new version's"
    server.type("systemctl is-active raft-chat-backup.timer\nsystemctl start raft-chat-backup\nls /srv/backups/latest")
    backup = f"/srv/backups/before-upgrade-{LATEST.version}/latest"
    server.type(f"/opt/raft-chat/bin/raft-chat restore {backup} --data-dir drill")

    # Once the level has risen, the way back leaves a node that cannot start. The package must still replace that.
    team.wait_for_newest_level()
    server.type("apt remove -y raft-chat\n! /opt/raft-chat/bin/raft-chat service install")
    assert DONE in at_once(lines("Install the program"), server)[0]
    server.type(f"ls {backup}\nrm -r /opt/raft-chat")


def check_pending_upgrade(tmp_path: Path, server: Server, team: Team) -> None:
    """policy-rc.d holds back another build of the same version. The node keeps its files until a boot upgrades it."""
    old = program(server)
    server.type("printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d\nchmod +x /usr/sbin/policy-rc.d")
    assert "policy-rc.d forbids" in upgrade(debs.repacked(tmp_path, __version__, MARKED), server)[0]
    server.type("rm /usr/sbin/policy-rc.d\nsystemctl kill --signal=KILL raft-chat\nsystemctl restart raft-chat")
    assert program(server) == old
    assert "the other build" not in team.ask("GET", "/web/main.js").text
    authorities = "/usr/lib/raft-chat/python -c 'import ssl; print(ssl.get_default_verify_paths().capath)'"
    assert server.type(f'realpath "$({authorities})"') == "/etc/ssl/certs\n"
    reboot(server)
    wait_for("the upgrade", lambda: not (server.root / "usr/lib/raft-chat/next").exists(), 180, 0.5)
    assert "the other build" in team.ask("GET", "/web/main.js").text


def check_refusals(tmp_path: Path, server: Server, team: Team) -> None:
    """Neither a version that is too old for the data nor one that cannot be imported stops the node."""
    before = process(server)
    shutil.copy(debs.repacked(tmp_path, "0.4.9", feature_level=FEATURE_LEVEL - 1), server.home / "old.deb")
    assert "cannot read /var/lib/raft-chat" in at_once("! apt install -y --allow-downgrades ./old.deb", server)[0]
    version = "9.0.2"  # Health does not tell twice of a version that has failed, as BROKEN did in the takeover.
    assert FAILED in upgrade(debs.repacked(tmp_path, version, debs.CANNOT_BE_IMPORTED), server)[0]
    wait_for("a notice", lambda: "ImportError" in team.notices(), 600, 1)  # Health first waits for five minutes.
    assert version in server.type("raft-chat status || true")
    assert FAILED in at_once("dpkg-reconfigure raft-chat", server)[0]
    assert "No upgrade is pending" in at_once(lines("Going back"), server)[0]
    assert process(server) == before


def check_stopped_and_removed(tmp_path: Path, server: Server, team: Team) -> None:
    """A stopped node stays so, also when its Python is gone. After a purge, the package brings a running one back."""
    server.type("systemctl disable --now raft-chat\nrm /usr/lib/raft-chat/current/bin/python-*")
    assert "The node is not running" in upgrade(debs.built(), server)[0]
    server.type("! systemctl is-active raft-chat\n! systemctl is-enabled raft-chat\nsystemctl enable --now raft-chat")
    assert "the cluster key" in at_once("apt purge -y raft-chat", server)[0]
    assert process(server) == "0"
    server.type("! ls -d /usr/lib/raft-chat\n! ls -d /usr/local/bin/raft-chat\nls /etc/raft-chat/cluster.key")
    reboot(server)
    assert server.type("systemctl is-active raft-chat || true") == "inactive\n"
    at_once(lines("Install the program"), server)
    assert "/versions/" in program(server)


def test_chat_of_make_run_becomes_the_service(tmp_path: Path) -> None:
    with on_the_internet(tmp_path, count=1) as (net, (server,)):
        server.type("systemd-run -u trial -d -p Type=notify raft-chat --cluster http://127.0.0.1:12379 --port 12380")
        server.type("raft-chat post ops 'from the trial'\nsystemctl stop trial")
        start_team(net, server, lines("Keep the chat of `make run`") + lines("Start the chat"))
        assert "from the trial" in Team(net, 1).ask("GET", "/rooms/ops").text
        assert "rcjoin-" in server.type(lines("Make the first server reachable") + lines("Add servers"))
        before = process(server)
        server.type("raft-chat service install --cluster http://10.0.0.77:12379")
        assert "has no address 10.0.0.77" in server.type("! raft-chat restart 2>&1")
        assert process(server) == before


def test_service_from_wheels_is_installed_and_upgraded(tmp_path: Path) -> None:
    dist = released_wheel(platform.machine()).parent
    with on_the_internet(tmp_path, "true", count=1) as (_, (server,)):
        run("cp", "-r", dist, server.home)
        shutil.copy("/etc/resolv.conf", server.root / "etc")
        add_python(server.root)
        server.type(lines("Without the package"))
        assert "/#//setup/" in server.type(lines("One server behind a proxy"))
        before = process(server)
        for line in lines("Upgrades with wheels").splitlines():  # One at a time, because pip needs another network.
            server.type(line)
        assert program(server).startswith("/opt/")
        assert process(server) != before


def test_wheels_on_an_older_python_are_upgraded_while_the_node_serves(tmp_path: Path) -> None:
    wheel = released_wheel(platform.machine())
    with on_the_internet(tmp_path, count=1, wheel_of=LATEST) as (net, (server,)):
        start_team(net, server, released_lines(LATEST, "One server"))
        (team := Team(net, 1)).post()
        shutil.rmtree(server.home / "dist")
        run("cp", "-r", wheel.parent, server.home)
        shutil.copy("/etc/resolv.conf", server.root / "etc")
        install, restart = lines("Upgrades with wheels").splitlines()
        assert "not a supported wheel" in server.type(f"! {install}")
        add_python(server.root)
        server.type(lines("Upgrades with wheels", 1) + install)
        team.post()
        server.type(f"{restart} --timeout 2m\nrm -r /opt/raft-chat/lib/python3.11")
        assert "python3.14" in server.type(f"readlink /proc/{process(server)}/exe")
        team.post()
        team.check_history()
        server.type("systemctl start raft-chat-backup")
