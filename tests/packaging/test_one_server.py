"""docs/admin/one-server.md, typed from top to bottom on a server with systemd: `make wheels-test`.

`test_manual.py` types its recipe for restic, which needs a second machine.
"""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from tests.packaging import debs
from tests.packaging.manual import NAME, URL, grow, lines, on_the_internet, section, start_team
from tests.packaging.roots import Visitor
from tests.packaging.upgrading import DONE, NEXT, Team, at_once, program, upgrade
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(3600)]


def test_one_page_leads_from_an_empty_server_through_a_restore_and_an_upgrade(tmp_path: Path) -> None:
    with on_the_internet(tmp_path, count=2) as (net, servers):
        server, machine = servers[0], net.machines[0]
        start_team(net, server)
        (team := Team(net, 1)).post()

        (code,) = re.findall(rf"{URL}/#//\w+/(\S+)", server.type(lines("Invite people")))
        team.ask("POST", "/users", json={"User": "bob", "Password": "battery staple", "Invite": code})
        promote, link, disable, reset = re.findall(r"`(raft-chat .*)`", section("Manage accounts"))
        assert URL in server.type(f"{promote}\n{link}\n{disable}")
        password = Visitor.ACCOUNT["Password"]
        server.type(f"echo '{password}' | {reset.replace('alice', Visitor.ACCOUNT['User'])} --password-file -")
        assert server.type(lines("Backups")).split()[-1] == "latest"
        wait_for("the hint", lambda: "backups_on_same_disk" in server.type("raft-chat status"), 90, 1)

        def log_in() -> None:
            net.token = ""
            wait_for("HTTPS", lambda: net.is_served(machine), 120, 0.5)
            net.token = team.ask("POST", "/login", json=Visitor.ACCOUNT).json()["Token"]

        log_in()
        team.ask("GET", "/team/check")
        team.ask("POST", "/rooms/ops", json={"Message": "after the backup"})
        restore = lines("Restore a backup")
        server.type(restore.splitlines()[1].replace("--installed", "--data-dir drill"))
        assert "raft-chat certificate order" in " ".join(server.type(restore).split())
        server.type("ls /var/lib/raft-chat.old/identity")
        log_in()
        team.check_history()

        with team.posting():
            assert DONE in upgrade(debs.repacked(tmp_path, NEXT), server)[0]
        assert f"/versions/{NEXT}-" in program(server)
        (backup,) = server.type("ls -d /var/backups/raft-chat/before-upgrade-*/latest").split()
        server.type("systemctl stop raft-chat\nmv /var/lib/raft-chat moved")
        at_once(lines("Going back"), server)
        server.type(restore.replace("/var/backups/raft-chat/latest", backup))
        assert f"/versions/{NEXT}-" not in program(server)
        log_in()
        assert team.ask("GET", "/rooms/ops?after=0&limit=1").json()[0]["Message"] == "0"

        server.type("raft-chat certificate order")
        grow(net, servers)
        assert " voter " in server.type("raft-chat status --wait")


def test_lost_server_is_replaced_with_the_options_of_its_backup(tmp_path: Path) -> None:
    with on_the_internet(tmp_path, count=2) as (net, (lost, new)):
        start_team(net, lost)
        assert net.request(net.machines[0], "POST", "/rooms/ops", json={"Message": "kept"}).is_success
        lost.type(f"raft-chat service install --after-backup true\n{lines('Backups')}")
        new.type("scp -r 10.0.0.1:/var/backups/raft-chat/latest/ best")
        lost.type("echo 'workers = \"many\"' >>/etc/raft-chat/raft-chat.toml\n! systemctl restart raft-chat")
        assert "Invalid value for 'workers'" in lost.type("journalctl -p warning -u raft-chat")
        lost.shut_down()

        net.dns.records[NAME] = [net.machines[1].address]
        install, restore = lines("Replace a lost server", 1).splitlines()
        assert "--ca-file /etc/acme-ca.pem" in new.type(f"! {install} 2>&1")
        shutil.copy(net.directory / "acme-ca.pem", new.root / "etc")
        assert "--after-backup" in new.type(f"{install}\n! systemctl is-active raft-chat")
        assert "The node is ready." in new.type(restore)
        net.token = ""
        wait_for("HTTPS", lambda: net.is_served(net.machines[1]), 120, 0.5)
        net.token = net.request(net.machines[1], "POST", "/login", json=Visitor.ACCOUNT).json()["Token"]
        assert [each["Message"] for each in net.request(net.machines[1], "GET", "/rooms/ops").json()] == ["kept"]
