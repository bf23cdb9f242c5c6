"""`--domain` on real nodes, with a DNS server and `pebble`: from empty machines to HTTPS, renewals, and what fails."""

import os
import socket
import ssl
import subprocess
import time
from random import Random

import httpx2
import pytest

from tests.support import released
from tests.support.nodes.cluster import command
from tests.support.nodes.internet import DOMAIN, Internet, needs_internet
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(240), needs_internet]


def plain(net, machine, path):
    with net.hub.entered():
        return httpx2.get(f"http://{machine.address}{path}", headers={"Host": DOMAIN}, trust_env=False)


def problem(machine, code, node, words):
    wait_for(f"{code}: {words}", lambda: words in machine.problems().get((code, node), ""), 90, interval_s=0.3)


def is_without(machine, *codes):
    return not [code for code, _ in machine.problems() if code in codes]


def test_three_empty_machines_become_a_closed_team_with_https():
    with Internet() as net:
        first, second, third = net.three().machines
        assert net.issued() == 4
        posted = net.request(second, "POST", "/rooms/general", json={"Message": "hello"}).json()["ID"]
        assert [each["ID"] for each in net.request(third, "GET", "/rooms/general", third.name).json()] == [posted]
        assert net.request(third, "GET", "/rooms/general", headers={"Authorization": ""}).status_code == 401
        assert net.request(first, "GET", "/team/nodes").json() == [f"https://{each.name}" for each in net.machines]
        assert net.request(first, "GET", "/metrics").status_code == 404
        moved = plain(net, second, "/rooms/general?limit=1")
        assert (moved.status_code, moved.headers["Location"]) == (308, f"https://{DOMAIN}/rooms/general?limit=1")
        assert plain(net, second, "/.well-known/acme-challenge/a-stranger-s").status_code == 404
        assert [member["URL"] for member in first.ask("/raft")["Members"]][2] == "http://10.0.0.3:12379"
        wait_for("DNS is right", lambda: is_without(third, "dns_wrong", "certificate_failing", "domain_differs"))
        assert third.run("certificate", "list").count("expires") == 4

        with net.fault("cut off", first):
            wait_for("the port is closed", lambda: net.refuses(first))
            assert ("no_leader", None) in first.problems()
            assert not [each for each in (second, third) if "Closing port" in each.node.said()]
        assert third.node.stop() == 0
        third.start()
        first.run("member", "remove", 3)
        wait_for("its name is dropped", lambda: len(net.request(first, "GET", "/team/nodes").json()) == 2)
        problem(first, "dns_wrong", None, f"{DOMAIN} and {third.name} lead to 10.0.0.3")
        assert net.issued() == 4


@pytest.mark.deep
def test_ports_that_another_program_takes_during_a_restart_of_the_worker_are_one_problem():
    with Internet() as net:
        first = net.machines[0]
        net.dns.records[DOMAIN] = [first.address]
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        net.set_up()
        processes = first.node.processes()
        processes.supervisor.suspend()
        processes.workers[0].kill()
        wait_for("the worker's end", lambda: processes.workers[0].num_threads() == 1 and net.refuses(first))
        with first.entered(), socket.create_server(("", 80)), socket.create_server(("", 443)):
            processes.supervisor.resume()
            wait_for("the new worker", lambda: "Cannot listen on port 443" in first.node.said(), 60)
            problem(first, "port_closed", 1, "cannot listen on port 80 and port 443: Address already in use")
            assert is_without(first, "internal_error")
        wait_for("HTTPS again", lambda: net.is_served(first) and is_without(first, "port_closed"))


@pytest.mark.deep
def test_a_released_server_with_history_becomes_three():
    with Internet() as net:
        first = net.machines[0]
        first.serve(program=released.LATEST.command())
        with first.entered():
            first.node.must_post("general", "from before")
        assert first.node.stop() == 0
        net.three()
        assert "from before" in net.request(net.machines[2], "GET", "/rooms/general").text


@pytest.mark.deep
def test_each_obstacle_is_a_problem_in_health_and_ends_with_its_cause():
    with Internet(lifetime_s=3600) as net:
        first, second, third = net.machines
        net.stop_authority()
        del net.dns.records[DOMAIN]
        first.serve(*net.first_options())
        problem(first, "dns_wrong", None, f"{DOMAIN} has no DNS record")
        problem(first, "certificate_failing", None, "cannot be reached. Details: Connection refused")
        assert (net.refuses(first), plain(net, first, "/").status_code) == (True, 503)
        net.start_authority()
        problem(first, "certificate_failing", None, f"{DOMAIN} has no DNS record")
        net.dns.records[DOMAIN] = [first.address]
        wait_for("HTTPS, without a command", lambda: net.is_served(first), 90)

        net.dns.records[second.name] = [first.address]
        third.ip("rule", "add", "ipproto", "tcp", "sport", "80", "blackhole")
        for machine in (second, third):
            machine.serve(*first.run("member", "invite").split()[3:])
        problem(third, "dns_wrong", 2, "where node 1 answers, not node 2")
        problem(third, "dns_wrong", None, "lacks the address of node 3, 10.0.0.3")
        problem(second, "certificate_failing", 3, "Port 80 of 10.0.0.3 does not answer")
        assert ("certificate_failing", 2) not in second.problems(), "its cause is told"
        net.dns.records[second.name] = [second.address]
        net.put_first(first)
        third.ip("rule", "del", "ipproto", "tcp", "sport", "80", "blackhole")
        first.run("certificate", "order")
        net.wait_until_whole()
        wait_for("health", lambda: is_without(second, "dns_wrong", "certificate_failing"), 60)
        assert [machine.node.starts for machine in net.machines] == [1, 1, 1]


@pytest.mark.deep
def test_a_restored_node_serves_its_certificate_and_orders_nothing_until_it_is_told():
    with Internet(lifetime_s=30) as net:
        first = net.machines[0]
        net.dns.records[DOMAIN] = [first.address]
        first.serve(*net.first_options())
        wait_for("HTTPS", lambda: net.is_served(first), 60)
        command("backup", backup := net.directory / "backup", "--data-dir", first.node.data_dir)
        assert (first.node.stop(), (backup / "cluster.key").exists()) == (0, False)
        place = ["--data-dir", net.directory / "restored"]
        assert "paused: orders" in command("restore", backup, *place, "--cluster", "http://10.0.0.1:12379")
        first.serve(*net.first_options(), *place)
        wait_for("HTTPS", lambda: net.is_served(first))
        wait_for("the certificate expires", lambda: not net.is_served(first), 40, interval_s=0.5)
        assert (net.issued(), next(iter(first.problems()))) == (1, ("certificates_paused", None))
        first.run("certificate", "order")
        wait_for("HTTPS", lambda: net.is_served(first))


@pytest.mark.deep
def test_a_first_node_that_has_lost_its_directory_does_not_take_over_the_name():
    with Internet() as net:
        first, second, _ = net.three().machines
        first.node.kill()
        first.token = ""
        # A node that hears its cluster's calls would not begin a second chat at all.
        firewall = "table ip t { chain c { type filter hook input priority 0; tcp dport 12379 drop; }; }"
        subprocess.run([*first.inside, "nft", "-f", "-"], input=firewall, text=True, check=True)
        first.serve(*net.first_options(), "--data-dir", net.directory / "empty")
        problem(first, "dns_wrong", None, "another raft-chat cluster")
        problem(second, "dns_wrong", 1, "another raft-chat cluster")
        assert (net.refuses(first), net.issued()) == (True, 4)
        first.node.kill()
        first.token = net.token
        subprocess.run([*first.inside, "nft", "flush ruleset"], check=True)
        first.serve(*second.run("member", "invite").split()[3:], "--data-dir", net.directory / "joined")
        net.wait_until_whole()
        assert first.ask("/raft")["ID"] == 1


def expired_at(net, machine, name):
    """A node that is down, or has no valid certificate for its own name, refuses. That is no fault."""
    trusting = ssl.create_default_context(cafile=net.roots)
    try:
        with net.hub.entered(), socket.create_connection((machine.address, 443), 2) as sock:
            trusting.wrap_socket(sock, server_hostname=name).close()
    except ssl.SSLCertVerificationError as error:
        return [f"{name} at {machine.address}: {error.verify_message}"]
    except OSError:
        pass
    return []


def renew_while_leaders_are_killed(minutes, lifetime_s):
    random = Random(1)
    with Internet(lifetime_s) as net:
        net.three()
        ends_s, faults = time.monotonic() + 60 * minutes, []

        def visit(seconds):
            until_s = time.monotonic() + seconds
            while time.monotonic() < until_s:
                net.put_first(random.choice(net.machines))
                faults.extend(
                    fault
                    for each in net.machines
                    for name in (DOMAIN, each.name)
                    for fault in expired_at(net, each, name)
                )
                time.sleep(0.3)

        while time.monotonic() < ends_s:
            with net.fault("killed", net.leader()):
                visit(random.uniform(0.05, 0.15) * lifetime_s)
            visit(random.uniform(0.02, 0.1) * lifetime_s)
        assert faults == []
        periods = 60 * minutes / (lifetime_s * 2 / 3)
        assert 4 * int(periods) <= net.issued() <= 4 * (periods + 2), "elections cause no orders"


@pytest.mark.deep
@pytest.mark.timeout(1500)
def test_certificates_of_two_minutes_are_renewed_while_leaders_are_killed():
    renew_while_leaders_are_killed(float(os.environ.get("RAFTCHAT_TEST_MINUTES", "2.2")), 120)
