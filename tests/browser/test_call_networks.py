"""Built-in calls across NATs, with Debian's coturn as docs/admin/calls.md sets it up."""

import re
import socket
import subprocess
import time

import pytest

from tests.browser.call_browsers import InChromium, InFirefox, talk
from tests.browser.call_network import (
    PRIVATE_6,
    PUBLIC_6,
    RELAY,
    RELAY_INSIDE,
    SERVER_INSIDE,
    Network,
    needs_namespaces,
)
from tests.browser.turn_client import TurnClient
from tests.support.nodes.clocks import LIBRARY, needs_faketime
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(300), needs_namespaces]

RESULTS = "return [...document.querySelectorAll('[data-result]')].map((each) => each.dataset.result)"
ALL_STATS = "return Promise.all(probe.open().map(probe.stats)).then(JSON.stringify)"


@pytest.fixture
def net(tmp_path, playwright):
    with Network(tmp_path) as net:
        net.start_nodes(1, "bob", "cy")
        yield net


def test_machines_get_no_link_local_address_whose_arrival_would_abort_requests(net):
    for place in (net.hub, net.machine(), net.machine("strict")):
        assert not subprocess.check_output([*place.inside, "ip", "-6", "addr", "show", "scope", "link"])


def pair(net, playwright, nat):
    ada = InChromium(net, playwright, net.machine(nat), "ada", net.cluster[1])
    return ada, InFirefox(net, playwright, net.machine(nat), "bob", net.cluster[1])


def paths(*callers):
    return [reading["path"] for caller in callers for reading in caller.readings()]


def credentials(net):
    return net.ask("POST", "/team/calls/credentials")["IceServers"][-1]


def check(admin):
    admin.load(admin.net.cluster[1])
    admin.run("location.hash = '#//calls'")
    admin.click("#call-check")
    return admin.until("results", RESULTS)


def test_without_a_relay_both_are_told_and_with_the_recipe_they_talk(net, playwright, figure):
    ada, bob = pair(net, playwright, "strict")
    ada.join()
    began = time.monotonic()
    bob.join()
    ada.shows(bob="failed")
    bob.shows(ada="failed")
    figure(f"both are told after {(took_s := time.monotonic() - began):.1f} s")
    assert took_s < 15
    for caller in (ada, bob):
        assert "TURN" in caller.text()
    wait_for("both reports", lambda: net.cluster[1].metrics()["raftchat_call_connections_failed_total"] == 2)

    net.start_relay()
    talk(ada, bob)
    assert all("relay" in path for path in paths(ada, bob))
    for one, other in ((ada, bob), (bob, ada)):
        one.click("#call-camera")
        other.receives("camera")


def test_stun_gives_a_direct_path_between_lenient_nats(net, playwright):
    net.start_relay()
    net.ask("PUT", "/team/calls", {"Servers": [f"stun:{RELAY}:3478"]})
    ada, bob = pair(net, playwright, "lenient")
    talk(ada.join(), bob.join())
    assert all(path[1] in ("srflx", "prflx") for path in paths(ada, bob))


def test_a_network_without_udp_reaches_the_relay_by_tcp(net, playwright):
    net.start_relay()
    ada, bob = pair(net, playwright, "strict")
    with net.dropping(ada.machine, "meta l4proto udp"), net.dropping(bob.machine, "meta l4proto udp"):
        talk(ada.join(), bob.join())


@pytest.mark.parametrize("in_cloud", [False, True], ids=["public address", "cloud's NAT"])
def test_with_relay_only_nobody_learns_an_address(net, playwright, in_cloud):
    net.start_relay(in_cloud=in_cloud)
    ada, bob = pair(net, playwright, "lenient")
    cy = InChromium(net, playwright, net.machine(), "cy", net.cluster[1])
    talk(ada.join(), bob.join())
    assert ada.machine.addresses[-1] in str(bob.run("return probe.received"))

    net.ask("PUT", "/team/calls", {"RelayOnly": True})
    wait_for("the relay", lambda: paths(ada, bob) == [["relay", "relay"]] * 2)
    talk(ada, bob)
    for caller in (ada, bob):
        caller.run("probe.received = []")
    talk(ada, bob, cy.join())
    assert paths(ada, bob, cy) == [["relay", "relay"]] * 6
    for caller in (ada, bob, cy):
        known = str(caller.run("return probe.received")) + caller.run(ALL_STATS)
        addresses = set(re.findall(r"\b\d+\.\d+\.\d+\.\d+\b", known))
        assert addresses - {"0.0.0.0", "127.0.0.1", *caller.machine.addresses} == {RELAY}
        assert ".local " not in known


@needs_faketime
def test_a_call_outlasts_its_credentials_and_gets_new_ones_for_a_new_network(net, playwright, figure):
    # By the relay's clock, credentials expire after 20 s, and it asks for them again and again.
    clock = {"LD_PRELOAD": LIBRARY, "FAKETIME": "+3580", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
    net.start_relay("--max-allocate-lifetime=20", "--stale-nonce=10", environment=clock)
    net.ask("PUT", "/team/calls", {"RelayOnly": True})
    ada, bob = pair(net, playwright, None)
    talk(ada.join(), bob.join())
    first = credentials(net)
    ada.record()
    time.sleep(70)
    with TurnClient((RELAY, 3478), first) as client:
        assert client.allocate() == 401
    talk(ada, bob)
    figure(str(recording := ada.recording()))
    assert (recording.states, recording.lost) == ([], 0)
    for caller in (ada, bob):
        net.move(caller.machine)
        talk(ada, bob)  # The relay passes no sound for the new address without a new allocation.


def test_the_relay_reaches_public_addresses_and_no_private_one(net):
    net.start_relay()
    public = net.machine()
    allowed = {public.address: public, f"{PUBLIC_6}1": net.private}
    denied = dict.fromkeys((SERVER_INSIDE, f"::ffff:{SERVER_INSIDE}", f"{PRIVATE_6}1"), net.private)
    denied |= dict.fromkeys((RELAY_INSIDE, "127.0.0.1", "::1", "::ffff:127.0.0.1"), net.relay)
    for address in ("100.64.1.1", "169.254.7.7", "172.16.1.1", "192.168.1.1"):
        net.private.ip("addr", "add", f"{address}/32", "dev", "eth0")
        net.relay.ip("route", "add", address, "via", SERVER_INSIDE)
        denied[address] = net.private
    for address, place in (allowed | denied).items():
        version, family = (6, socket.AF_INET6) if ":" in address else (4, socket.AF_INET)
        with place.entered(), socket.socket(family, socket.SOCK_DGRAM) as listener:
            listener.bind((address, 0))
            listener.settimeout(20)
            with net.hub.entered(), TurnClient((RELAY, 3478), credentials(net)) as client:
                assert client.allocate(version) == 0
                code = client.relay(address, listener.getsockname()[1], b"relayed")
            with net.relay.entered(), socket.socket(family, socket.SOCK_DGRAM) as sender:
                sender.sendto(b"from the relay's machine", listener.getsockname())
            expected = (0, b"relayed") if address in allowed else (403, b"from the relay's machine")
            assert (code, listener.recv(100)) == expected, address


@pytest.mark.parametrize("browser", [InChromium, InFirefox])
def test_the_check_in_the_page_tells_what_is_missing(net, playwright, browser):
    net.start_relay()
    ada = browser(net, playwright, net.machine("strict"), "ada", net.cluster[1])
    assert check(ada) == ["ok", "ok", "ok"]
    with net.dropping(net.relay, "udp dport 3478"):
        assert check(ada) == ["unreachable", "unreachable", "ok"]
    net.ask("PUT", "/team/calls", {"Secret": "0" * 64})
    assert check(ada) == ["ok", "refused", "refused"]
    assert ada.run("return probe.tracks") == []


def test_the_check_finds_a_relay_that_does_not_know_its_public_address(net, playwright):
    net.start_relay(in_cloud=True, skips_external_ip=True)
    ada = InChromium(net, playwright, net.machine("strict"), "ada", net.cluster[1])
    assert check(ada) == ["ok", "no_traffic", "no_traffic"]


def test_call_goes_through_a_relay_with_a_fixed_login(net, playwright):
    net.start_relay(login="acme:pears")
    ada, bob = pair(net, playwright, "strict")
    net.ask("PUT", "/team/calls", {"Username": "acme", "Password": "plums"})
    assert check(ada) == ["ok", "refused", "refused"]
    assert "Check the user name and the password" in ada.text()
    net.ask("PUT", "/team/calls", {"Password": "pears"})
    assert check(ada) == ["ok", "ok", "ok"]
    ada.load(net.cluster[1])
    talk(ada.join(), bob.join())
    assert all("relay" in path for path in paths(ada, bob))
