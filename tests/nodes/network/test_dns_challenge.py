"""Certificates by DNS-01 on real nodes with port 80 closed, with `pebble` and the manual's script for `nsupdate`."""

import re
import shutil

import pytest

from tests.support.nodes.internet import DOMAIN, HUB, Internet, needs_internet
from tests.support.repository import ROOT
from tests.support.stand_ins.dns import UPDATE_SECRET
from tests.support.waiting import wait_for

pytestmark = [
    pytest.mark.deep,
    pytest.mark.timeout(400),
    needs_internet,
    pytest.mark.skipif(not shutil.which("nsupdate"), reason="this needs nsupdate"),
]


def intranet(net):
    """Close port 80, and return the options for the manual's script. It first runs the file `before`, if any."""
    for machine in net.machines:
        machine.ip("rule", "add", "ipproto", "tcp", "sport", "80", "blackhole")
    net.dns.zones["example.org"], net.dns.records["ns.example.org"] = "ns.example.org", [HUB]
    script = re.search(r"```sh\n#!/bin/sh\n(.*?)```", (ROOT / "docs/admin/network.md").read_text(), re.DOTALL)[1]
    program, variables, before = (net.directory / name for name in ("acme-dns", "dns.env", "before"))
    program.write_text(f"#!/bin/sh\nif [ -e {before} ]; then . {before}; fi\n{script}")
    program.chmod(0o755)
    variables.write_text(f"DNS_SERVER={HUB}\nDNS_ZONE=example.org\nDNS_KEY=hmac-sha256:acme {UPDATE_SECRET}\n")
    variables.chmod(0o600)
    return ["--acme-dns-command", program, "--acme-dns-env-file", variables]


def problem(machine, code, node, words):
    wait_for(f"{code}: {words}", lambda: words in machine.problems().get((code, node), ""), 60, interval_s=0.3)


def alternates(actions):
    return set(actions[::2]) == {"present"} and set(actions[1::2]) == {"cleanup"}


def test_three_servers_get_and_renew_certificates_and_a_new_leader_removes_what_the_old_one_left(monkeypatch):
    monkeypatch.setenv("PEBBLE_AUTHZREUSE", "0")  # By default, half of the renewals need no challenge.
    with Internet(lifetime_s=120) as net:
        first, second, third = net.machines
        options = intranet(net)
        net.dns.aliases[f"_acme-challenge.{second.name}"] = "proofs.example.org"
        first.serve(*net.first_options(), *options)
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        second.serve(*first.run("member", "invite").split()[3:], *options)
        third.serve(*first.run("member", "invite").split()[3:])
        net.wait_until_whole()
        problem(first, "dns_command_failing", 3, "lacks --acme-dns-command")
        assert ("present", "proofs.example.org") in net.dns.updates
        third.node.stop()
        third.node.command += map(str, options)
        third.start()

        # The next `present` adds its record, and then hangs until its node is killed.
        hangs = net.directory / "hangs"
        (net.directory / "before").write_text(f'[ "$1" = cleanup ] || trap "touch {hangs}; sleep 300" EXIT\n')
        wait_for("a renewal", hangs.exists, 120)
        assert any(net.dns.texts.values())
        assert alternates([action for action, _ in net.dns.updates]), "one record at a time"
        (net.directory / "before").unlink()
        issued, leader = net.issued(), net.leader()
        with net.fault("killed", leader):
            wait_for("the successor's order", lambda: net.issued() > issued, 60)
        wait_for("all renewals", lambda: net.issued() >= 8 and not any(net.dns.texts.values()), 120)
        # The successor may begin with another name, but it removes the record that is left before it adds it again.
        for name in list(net.dns.texts):
            assert alternates([action for action, each in net.dns.updates if each == name]), name
        assert not {code for code, _ in first.problems()} & {"dns_wrong", "dns_command_failing", "internal_error"}


def test_program_that_fails_hangs_or_adds_nothing_is_told_by_health_without_its_secret():
    with Internet() as net:
        first, before = net.machines[0], net.directory / "before"
        net.dns.records[DOMAIN] = [first.address]
        before.write_text('echo "denied: $DNS_KEY" "${DNS_KEY#* }"; exit 3\n')
        first.serve(*net.first_options(), *intranet(net), "--acme-dns-timeout", "2s")
        problem(first, "certificate_failing", None, "On node 1, `present` ended with exit code 3")
        told = [first.problems(), first.ask("/raft"), first.ask("/team/certificates"), first.node.said()]
        assert UPDATE_SECRET not in str(told)
        for script, code, words in (
            ("sleep 300", "certificate_failing", "did not end within 2s"),
            ("exit 0", "certificate_failing", f"did not see the TXT record at _acme-challenge.{DOMAIN}"),
            ('[ "$1" = present ] || exit 1', "dns_command_failing", "cannot remove the TXT records"),
        ):
            before.write_text(f"{script}\n")
            first.run("certificate", "order")
            problem(first, code, None, words)
        wait_for("HTTPS", lambda: net.is_served(first))
        before.unlink()
        first.run("certificate", "order")
        wait_for("the record is removed", lambda: not any(net.dns.texts.values()))
        wait_for("health", lambda: not [code for code, _ in first.problems() if "fail" in code or "dns" in code])
