"""A firewall drops port 443 of real nodes with `--domain`: what `status`, `dns` and the pings say."""

from __future__ import annotations

import contextlib
import os
import time

import pytest

from raftchat.config import Config
from tests.support.nodes.cluster import raft_chat
from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.nodes.nat import BehindNat, nft
from tests.support.nodes.starts import run_command
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(400), needs_internet]


@contextlib.contextmanager
def blocked(machines, sources="0.0.0.0/0"):
    rule = f"iif eth0 ip saddr {sources} tcp dport 443 drop"
    for machine in machines:
        nft(machine, f"table ip wall {{ chain in {{ type filter hook input priority 0; {rule}; }}; }}")
    yield
    for machine in machines:
        nft(machine, "delete table ip wall")


def said(machine, *words, code=0):
    command, environment = [*machine.inside, *raft_chat(), *words], os.environ | {"RAFTCHAT_TOKEN": machine.token}
    done = run_command(command, env=environment, timeout=100)
    print(f"$ raft-chat {' '.join(words)}\n{done.stdout}")
    assert done.returncode == code, done.stdout + done.stderr
    return " ".join(done.stdout.split())


def wait_for_access(machine, words):
    wait_for(words, lambda: words in str(machine.ask("/team/health")["PublicAccess"]), 90, 0.5)


def single(net):
    first = net.machines[0]
    net.dns.records[DOMAIN] = [first.address]
    first.serve(*net.first_options())
    wait_for("HTTPS", lambda: net.is_served(first), 60)
    net.set_up()
    return first


def test_three_servers_report_a_blocked_port_until_a_visitor_gets_through():
    with Internet() as net:
        first, second, third = net.three().machines
        wait_for_access(second, "'confirmed'")
        assert "public access: checked" in said(second, "status")
        with blocked(net.machines):
            assert "cannot be reached at port 443 of node 1 at 10.0.0.1, node 2" in said(third, "dns", code=1)
            wait_for_access(second, "'blocked'")
            assert "critical" in said(second, "status", "--check", code=1)
        wait_for_access(second, "'confirmed'")
        with blocked([third], "10.0.0.0/29"):  # Blocks the nodes' addresses, but not the hub's.
            wait_for_access(first, "'blocked'")
            assert "warning" in said(first, "status")
            net.request(third, "GET", "/team/check").raise_for_status()
            wait_for_access(first, "but visitors have")
            assert ("access_blocked", None) not in first.problems()


@pytest.mark.parametrize(("network", "words"), [(Internet, "Only the same machine"), (BehindNat, "may hide")])
def test_single_server_reports_public_access_as_not_checked(network, words):
    with network() as net:
        first = single(net)
        net.request(first, "GET", "/team/check").raise_for_status()
        with blocked([first]):
            wait_for_access(first, words)
            for command in (["status", "--check"], ["dns"]):
                text = said(first, *command)
                assert "public access: not checked" in text
                assert "The last visitor came at" in text


def test_port_of_a_stopped_node_is_not_reported_as_blocked():
    with Internet() as net:
        first, second, third = net.machines
        net.dns.records[DOMAIN] = [first.address]
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        net.set_up()
        net.put_first(first)
        net.grow()
        first.run("member", "transfer", 2)
        wait_for_access(second, "'confirmed'")
        for machine in (third, first):
            assert machine.node.stop() == 0
            wait_for_access(second, "its node is down")
            until_s = time.monotonic() + 2 * Config().reachability_interval_ms / 1000
            while time.monotonic() < until_s:
                assert ("access_blocked", None) not in second.problems()
                time.sleep(1)
            machine.start()
            wait_for_access(second, "'confirmed'")
