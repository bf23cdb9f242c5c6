"""The manual's restore on servers with systemd and `--domain`: a single one, three that joined, and one of those."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.packaging.manual import NAME, grow, lines, on_the_internet, start_team
from tests.packaging.roots import Visitor
from tests.support.nodes.internet import Machine
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(1800)]


def test_restored_servers_start_with_their_messages_and_certificates(tmp_path: Path) -> None:
    stop, restore = lines("Restore the servers").splitlines()
    with on_the_internet(tmp_path) as (net, servers):
        first, second, _ = servers

        def check(machine: Machine) -> None:
            net.token = ""
            wait_for("HTTPS", lambda: net.is_served(machine), 120, 0.5)
            net.token = net.request(machine, "POST", "/login", json=Visitor.ACCOUNT).json()["Token"]
            assert [each["Message"] for each in net.request(machine, "GET", "/rooms/ops").json()] == ["backed up"]
            assert net.request(machine, "POST", "/rooms/ops", json={"Message": "too late"}).is_success

        start_team(net, first)
        assert net.request(net.machines[0], "POST", "/rooms/ops", json={"Message": "backed up"}).is_success
        first.type(lines("Backups"))
        for server in servers:
            server.type("scp -r 10.0.0.1:/var/backups/raft-chat/latest/ best")
        print(first.type(f"{stop}\n{restore}"))
        check(net.machines[0])
        first.type("raft-chat dns\nraft-chat certificate order")

        grow(net, servers)
        for server in servers:
            server.type(stop)
        print(said := first.type(restore))
        for server in servers[1:]:
            server.type(re.findall("^  (raft-chat restore .*)", said, re.M)[0])
        check(net.machines[2])
        assert first.type("raft-chat status --wait").count(" voter ") == 2

        for server in servers:
            server.type(stop)
        print(second.type(f"{restore} --alone"))
        check(net.machines[1])
        assert second.type("! raft-chat dns").count("  delete ") == 2
        net.dns.records[NAME] = [net.machines[1].address]
        join = re.findall("^raft-chat .*", second.type("raft-chat dns\nraft-chat member invite"), re.M)[0]
        assert f"to {NAME}" in " ".join(first.type(f"mv /var/lib/raft-chat former\n{join}").split())
        assert second.type("raft-chat status --wait").count(" voter ") == 1
