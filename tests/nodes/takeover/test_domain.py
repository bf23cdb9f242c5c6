"""With `--domain`, the survivor of `raft-chat recover` keeps serving its own name, which open pages fail over to."""

from __future__ import annotations

import subprocess

import pytest

from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, needs_internet]


def test_survivor_keeps_both_certificates_and_is_healthy_once_dns_is_changed() -> None:
    with Internet() as net:
        first, survivor, third = net.three().machines
        issued = net.issued()
        for machine in net.machines:
            machine.node.kill()
        said = survivor.run("recover", "--data-dir", survivor.node.data_dir, "--wait", "0", "--yes")
        for lost in (first, third):
            assert f"Delete {lost.address} from {DOMAIN}.\n- Delete {lost.name}." in said
            net.dns.records[DOMAIN].remove(lost.address)
            del net.dns.records[lost.name]
        survivor.start()
        wait_for("the lost names are dropped", lambda: third.name not in str(survivor.ask("/team/certificates")), 30)
        for name in (DOMAIN, survivor.name):
            wait_for(f"HTTPS at {name}", lambda name=name: net.is_served(survivor, name), 30)
        wait_for("health", lambda: {code for code, _ in survivor.problems()} <= {"disk_low"}, 30)
        assert net.issued() == issued


def block(net: Internet, *ports: int) -> None:
    """Block these ports between the third machine and the others. Without ports, lift the block."""
    listed = ", ".join(map(str, ports))
    rules = f"tcp dport {{ {listed} }} drop; tcp sport {{ {listed} }} drop;"
    table = f"table ip t {{ chain c {{ type filter hook input priority 0; {rules} }}; }}" if ports else ""
    subprocess.run([*net.machines[2].inside, "nft", "-f", "-"], input=f"flush ruleset\n{table}", text=True, check=True)


def test_recover_finds_a_majority_behind_a_blocked_peer_port_and_both_histories_raise_the_alarm() -> None:
    with Internet() as net:
        first, _, third = net.three().machines
        assert third.node.stop() == 0
        net.request(first, "POST", "/rooms/general", json={"Message": "kept"}).raise_for_status()
        command = ["recover", "--data-dir", third.node.data_dir, "--wait", "0", "--yes"]
        for ports, refusal in (((12379, 80), "serves at https://10.0.0."), ((12379, 443), "runs at http://10.0.0.")):
            block(net, *ports)
            with pytest.raises(AssertionError, match=refusal.replace(" ", r"\s+")):
                third.run(*command)
        block(net, 12379, 80, 443)
        third.run(*command)
        block(net, 12379)
        third.start()
        for machine in (first, third):
            wait_for("the alarm", lambda machine=machine: ("two_histories", None) in machine.problems(), 90)
            assert machine.ask("/team/dns")["Verdict"] == "wrong"
        block(net)
        wait_for("the survivor ends", lambda: not third.node.running(), 60)
        assert [each["Message"] for each in first.ask("/rooms/general")] == ["kept"]
        wait_for("the alarm ends", lambda: ("two_histories", None) not in first.problems(), 90)


def test_restored_copy_and_original_under_one_domain_both_report_wrong_dns() -> None:
    with Internet() as net:
        first, second, _ = net.machines
        net.dns.records[DOMAIN] = [first.address]
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        first.run("backup", backup := net.directory / "backup", "--data-dir", first.node.data_dir)
        place = ["--cluster", "http://10.0.0.2:12379"]
        second.run("restore", backup, "--data-dir", second.node.data_dir, *place)
        second.serve(*net.first_options(), *place)
        net.dns.records[DOMAIN].append(second.address)
        assert second.address in wait_for("the alarm", lambda: first.problems().get(("two_histories", None)), 60)
        for machine in (first, second):
            assert (machine.ask("/team/dns")["Verdict"], bool(machine.problems())) == ("wrong", True)
