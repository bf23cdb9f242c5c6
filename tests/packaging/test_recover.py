"""Follows "The majority is lost" on servers with systemd. Each of the three is the only survivor in turn."""

from __future__ import annotations

import contextlib
import re
from pathlib import Path

import pytest

from tests.packaging.manual import NAME, grow, lines, on_the_internet, start_team
from tests.packaging.page_and_bot import page_and_bot
from tests.packaging.servers import Server
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.wheels, pytest.mark.timeout(1800)]


def kill_recover_at(server: Server, words: str) -> None:
    """Run the command, and kill it as soon as it has printed these words."""
    wait = f"timeout 120 sh -c 'until grep -q \"{words}\" said; do sleep 0.01; done'"
    server.type(f": >said\nraft-chat recover --yes --wait 0 >said 2>&1 & {wait}\nkill -9 $!")


def check_refusals(survivor: Server, others: list[Server], recover: str) -> None:
    """Another user gets nothing, and neither a hanging majority nor a restarting one counts as lost."""
    assert "with sudo" in survivor.type("! runuser -u nobody -- raft-chat user list 2>&1")
    for server in others:
        server.type("systemctl kill --signal=STOP raft-chat")
    assert "may only be slow" in " ".join(survivor.type(f"! {recover}").split())
    for server in others:
        server.type("systemctl kill --signal=CONT raft-chat\nsystemctl stop raft-chat")
    for server in others:
        server.type("systemd-run --on-active=5 --timer-property=AccuracySec=1 systemctl start raft-chat")
    assert "The majority is not lost" in survivor.type("! raft-chat recover --yes 2>&1")
    survivor.type("raft-chat status --wait")


def test_each_server_in_turn_brings_the_chat_back_and_the_others_join_again(tmp_path: Path) -> None:
    recover = f"echo y | {lines('The majority is lost').strip()} --wait 2s 2>&1"
    with on_the_internet(tmp_path) as (net, servers), contextlib.ExitStack() as running:
        start_team(net, servers[0])
        grow(net, servers)
        check_refusals(servers[0], servers[1:], recover)
        for machine in net.machines:
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine, machine.name), 120)
        talk, posted = running.enter_context(page_and_bot(net)), []
        for number in (2, 3, 1):
            survivor, machine = servers[number - 1], net.machines[number - 1]
            lost = [(server, each) for server, each in zip(servers, net.machines, strict=True) if each is not machine]
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine, machine.name), 120)
            talk(f"before{number}")
            assert "The majority is not lost" in survivor.type(f"! {recover}")
            for server, each in lost:
                net.hub.ip("link", "set", each.link, "nomaster")
                server.type("systemctl stop raft-chat")
            if number == 3:
                survivor.type("systemctl stop raft-chat")
            for words in ("Stopping the node", "Recovering", "Waiting for the node") if number == 1 else ():
                kill_recover_at(survivor, words)

            print(said := survivor.type(recover))
            assert f"The chat is back on node {number}" in said
            # A repeated command no longer knows the lost members, and leaves their records to `dns`.
            steps = ["raft-chat dns"] if number == 1 else [f"Delete {each.address} from {NAME}" for _, each in lost]
            assert all(step in said for step in steps)
            net.dns.records[NAME] = [machine.address]
            assert "recovered already" in survivor.type(recover)
            assert not survivor.type("find /var/lib/raft-chat ! -user raft-chat").strip()
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine, machine.name), 30)
            posted.append(f"alone on {number}")
            assert net.request(machine, "POST", "/rooms/ops", json={"Message": posted[-1]}).status_code == 201
            talk(f"after{number}")

            for server, each in lost:
                net.hub.ip("link", "set", each.link, "master", "bridge")
                server.type("systemctl start --no-block raft-chat")
            for server, _ in lost:
                server.type("timeout 60 sh -c 'until systemctl is-failed raft-chat; do sleep 0.5; done'")
                assert "recovered without it" in server.type("journalctl -n 20 -u raft-chat")
                server.type("rm -rf /var/lib/raft-chat.old\n" + lines("A former member returns"))
                server.type(re.findall("^raft-chat .*", survivor.type("raft-chat member invite"), re.M)[0])
            survivor.type("raft-chat status --wait")
            net.put_first(machine)
        for machine in net.machines:
            wait_for("HTTPS", lambda machine=machine: net.is_served(machine), 60)
            assert [each["Message"] for each in net.request(machine, "GET", "/rooms/ops").json()] == posted
