"""Follows "The majority is lost" on servers with systemd. Each of the three is the only survivor in turn."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from tests.packaging.manual import NAME, grow, lines, on_the_internet, start_team
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.packaging, pytest.mark.wheels, pytest.mark.timeout(1800)]


def test_each_server_in_turn_brings_the_chat_back_and_the_others_join_again(tmp_path: Path) -> None:
    recover = f"echo y | {lines('The majority is lost').strip()} --wait 2s 2>&1"
    with on_the_internet(tmp_path) as (net, servers):
        start_team(net, servers[0])
        grow(net, servers)
        posted = []
        for number in (2, 3, 1):
            survivor, machine = servers[number - 1], net.machines[number - 1]
            lost = [(server, each) for server, each in zip(servers, net.machines, strict=True) if each is not machine]
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine, machine.name), 120)
            assert "The majority is not lost" in survivor.type(f"! {recover}")
            for server, each in lost:
                net.hub.ip("link", "set", each.link, "nomaster")
                server.type("systemctl stop raft-chat")
            if number == 3:
                survivor.type("systemctl stop raft-chat")

            print(said := survivor.type(recover))
            assert f"The chat is back on node {number}" in said
            assert all(f"Delete {each.address} from {NAME}" in said for _, each in lost)
            assert "recovered already" in survivor.type(recover)
            assert not survivor.type("find /var/lib/raft-chat ! -user raft-chat").strip()
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine, machine.name), 30)
            posted.append(f"alone on {number}")
            assert net.request(machine, "POST", "/rooms/ops", json={"Message": posted[-1]}).status_code == 201

            for server, each in lost:
                net.hub.ip("link", "set", each.link, "master", "bridge")
                server.type("systemctl start --no-block raft-chat")
            for server, _ in lost:
                server.type("timeout 60 sh -c 'until systemctl is-failed raft-chat; do sleep 0.5; done'")
                assert "recovered without it" in server.type("journalctl -n 20 -u raft-chat")
                server.type("rm -rf /var/lib/raft-chat.old\n" + lines("A former member returns"))
                server.type(re.findall("^raft-chat .*", survivor.type("raft-chat member invite"), re.M)[0])
            survivor.type("raft-chat status --wait")
        for machine in net.machines:
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine), 60)
            assert [each["Message"] for each in net.request(machine, "GET", "/rooms/ops").json()] == posted
