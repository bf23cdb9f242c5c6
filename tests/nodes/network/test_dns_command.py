"""`raft-chat dns` and the advice of `member`, on real nodes with their own DNS."""

from __future__ import annotations

import contextlib
import json
import os
import subprocess

import pytest

from tests.support.nodes.cluster import raft_chat
from tests.support.nodes.internet import DOMAIN, HUB, Internet, Machine, needs_internet
from tests.support.nodes.starts import run_command
from tests.support.stand_ins.dns import Dns
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(300), needs_internet]


def typed(machine: Machine, line: str, code: int = 0) -> subprocess.CompletedProcess[str]:
    environment = os.environ | ({"RAFTCHAT_TOKEN": machine.token} if machine.token else {})
    command = [*machine.inside, *raft_chat(), *line.split()]
    done = run_command(command, env=environment, timeout=100)
    print(f"$ raft-chat {line}\n{done.stdout}{done.stderr}")
    assert done.returncode == code, done.stdout + done.stderr
    return done


def unwrapped(text: str) -> str:
    assert max(map(len, text.splitlines())) <= 80
    return " ".join(text.split())


def follow_advice(net: Internet, machine: Machine) -> None:
    """Change the records as `raft-chat dns` advises. It must agree with health before, and both must pass after."""
    report = json.loads(typed(machine, "dns --json", 1).stdout)

    def of_health() -> set[str]:
        return {detail for (code, _), detail in machine.problems().items() if code == "dns_wrong"}

    wait_for("health agrees", lambda: of_health() == set(report["Problems"]), 90, 0.3)
    for record in report["Records"]:
        addresses = net.dns.records.setdefault(record["Name"], [])
        if record["Action"] in ("change", "delete"):
            addresses.remove(record["Address"])
        if record["Action"] in ("change", "add"):
            addresses.append(record["NewAddress"])
    assert "No wrong or missing record" in typed(machine, "dns").stdout
    wait_for("health is content", lambda: not of_health(), 90, 0.3)


def test_first_server_is_advised_before_it_has_a_certificate() -> None:
    with Internet() as net:
        first, second, _ = net.machines
        net.stop_authority()
        net.dns.zones["example.org"], net.dns.records = "ns.example.org", {"ns.example.org": [HUB]}
        first.serve(*net.first_options())
        wait_for("the first survey", lambda: ("dns_wrong", None) in first.problems(), 60, 0.2)
        said = unwrapped(typed(first, "dns", 1).stdout)
        assert f"{DOMAIN} add <public address of node 1>" in said
        assert first.address not in said

        net.dns.aliases[DOMAIN] = "gone.example.org"
        assert "is an alias (CNAME) of gone.example.org" in first.ask("/team/dns")["Notes"][0]
        net.dns.aliases.clear()
        net.dns.records[DOMAIN] = [first.address]
        assert f"{DOMAIN} keep A {first.address} (node 1)" in unwrapped(typed(first, "dns").stdout)

        # The resolver still has an old address, which the zone's own server has dropped.
        with second.entered(), contextlib.closing(Dns(second.address)) as origin:
            origin.records[DOMAIN] = [first.address]
            net.dns.records |= {"ns.example.org": [second.address], DOMAIN: [first.address, HUB]}
            assert "wait until its TTL has passed" in first.ask("/team/dns")["Notes"][0]


@pytest.mark.deep
def test_mistyped_first_record_is_not_taken_for_nat_once_the_authority_has_failed() -> None:
    with Internet() as net:
        first, second, _ = net.machines
        net.dns.records[DOMAIN] = [second.address]
        first.serve(*net.first_options())
        wait_for("a failed order", lambda: any(each["Error"] for each in first.ask("/team/certificates")["Names"]), 60)
        assert f"check A {second.address} Neither a node" in unwrapped(typed(first, "dns", 1).stdout)


@pytest.mark.deep
def test_advice_leads_through_growing_replacing_removing_and_the_loss_of_the_leader() -> None:
    with Internet() as net:
        first, second, third = net.machines
        net.dns.records = {"acme.test": [HUB], DOMAIN: [first.address]}
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        net.set_up()
        for machine in (second, third):
            invited = typed(first, "member invite")
            for words in (f"becomes node {machine.number}", f"Add {first.name},", f"Add {machine.name},"):
                assert words in unwrapped(invited.stderr)
            machine.serve(*invited.stdout.split()[3:])
            assert f"Add {machine.name}," in machine.node.said()
        first.run("status", "--wait")
        follow_advice(net, second)

        third.node.kill()
        third.ip("addr", "del", "10.0.0.3/24", "dev", "eth0")
        third.ip("addr", "add", "10.0.0.4/24", "dev", "eth0")
        wait_for("the loss", lambda: ("member_down", 3) in first.problems(), 60, 0.3)
        invited = typed(first, "member invite --replace 3")
        assert f"Change {third.name} from 10.0.0.3" in unwrapped(invited.stderr)
        third.serve(*invited.stdout.split()[3:], "--data-dir", net.directory / "new")
        first.run("status", "--wait")
        assert typed(first, "dns", 1).stdout.count("10.0.0.3 to 10.0.0.4 (node 3)") == 2
        follow_advice(net, first)

        assert f"Delete 10.0.0.4 from {DOMAIN}." in typed(first, "member remove 3").stderr
        third.node.kill()
        follow_advice(net, first)

        second.node.kill()
        first.node.kill()
        first.node.start()
        first.token = ""
        del net.dns.records[first.name]

        def advice() -> str:
            return run_command([*first.inside, *raft_chat(), "dns"]).stdout

        wait_for("advice without a leader", lambda: "add     A     10.0.0.1 (node 1)" in advice(), 60, 0.5)
        assert "Not confirmed: node 2 does not answer" in typed(first, "dns", 1).stdout
