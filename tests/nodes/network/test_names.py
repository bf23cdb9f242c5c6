"""Stale DNS records, a caching resolver and a changed domain, on real nodes with their own DNS and `pebble`."""

import contextlib
import json
import socket
import ssl
import subprocess
import sys
from urllib.parse import urlsplit

import httpx2
import pytest
from websockets.sync.client import connect

from tests.support import released
from tests.support.nodes.cluster import command
from tests.support.nodes.internet import DOMAIN, HUB, Internet, needs_internet
from tests.support.nodes.namespaces import HOSTS_FILES
from tests.support.nodes.notices import INBOX, notices_in
from tests.support.nodes.people import PASSWORD
from tests.support.nodes.starts import WITH_LIMITS
from tests.support.stand_ins.dns import CachingResolver, Dns
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.timeout(300), needs_internet]

NEW = "talk.example.org"
RESOLVER = "10.0.0.201"
BROWSER = {"Accept": "text/html", "User-Agent": "Mozilla/5.0", "Sec-Fetch-Site": "none"}


def telling_after(delay_ms):
    """The program of a node that tells its administrators of a problem after this time."""
    limits = {"health_interval_ms": 200, "health_delay_ms": delay_ms, "disk_free_min_percent": 0}
    return [*WITH_LIMITS, json.dumps(limits)]


def until(what, condition):
    return wait_for(what, condition, 90, interval_s=0.3)


def wait_for_problem(machine, code, words):
    until(f"{code}: {words}", lambda: words in machine.problems().get((code, None), ""))


def notices(machine):
    return [text.replace("\\", "") for text in notices_in(machine.ask(INBOX))]


def warnings(machine):
    parts = [part for text in notices(machine) for part in text.split("\n\n")]
    return [part for part in parts if part.startswith(("**Warning", "**Critical"))]


def about_names(machine):
    """The warnings about DNS and certificates. On a slow machine, a restart can add one about a member."""
    return [each for each in warnings(machine) if DOMAIN in each]


def hide_own_address(machine):
    """Keep a machine from reaching its own port 80, as a NAT without hairpinning does."""
    machine.ip("rule", "add", "pref", "2", "lookup", "local")
    machine.ip("rule", "del", "pref", "0")
    machine.ip("rule", "add", "pref", "1", "from", machine.address, "to", machine.address, "dport", "80", "prohibit")
    with machine.entered(), pytest.raises(PermissionError):
        socket.create_connection((machine.address, 80))


def hide_all_addresses(machine):
    """Keep a machine from reaching any port 80, as if all nodes were behind one NAT without hairpinning."""
    hide_own_address(machine)
    machine.ip("rule", "add", "pref", "0", "from", machine.address, "dport", "80", "prohibit")


def change_address(machine, address):
    machine.ip("addr", "del", f"{machine.address}/24", "dev", "eth0")
    machine.ip("addr", "add", f"{address}/24", "dev", "eth0")
    machine.address = address


def start_one(net, program=None):
    first = net.machines[0]
    net.dns.records[DOMAIN] = net.dns.records[NEW] = [first.address]
    first.serve(*net.first_options(), program=program)
    until("HTTPS", lambda: net.is_served(first))
    net.set_up()
    return first


def join(net, machine, program, *options):
    machine.serve(*net.machines[0].run("member", "invite").split()[3:], *options, program=program)


def start_three(net, program):
    start_one(net, program)
    for machine in net.machines[1:]:
        join(net, machine, program)
        net.dns.records[DOMAIN] = [*net.dns.records[DOMAIN], machine.address]
    net.wait_until_whole()
    return net.machines


def change_domain(machine, domain):
    assert machine.node.stop() == 0
    machine.node.command += ["--domain", domain]
    machine.start()


def redirect(net, machine, name, path="/", **headers):
    until(f"HTTPS at {name}", lambda: net.is_served(machine, name))
    return net.request(machine, "GET", path, name, BROWSER | headers).headers.get("Location")


def users(machine):
    return [user["Text"] for each in machine.ask("/team/former-domains") for user in each["Users"]]


def expiries(machine):
    return {each["Name"]: each["ExpiresAt"] for each in machine.ask("/team/certificates")["Names"]}


@contextlib.contextmanager
def caching_resolver(net, machine):
    net.hub.ip("addr", "add", f"{RESOLVER}/24", "dev", "bridge")
    net.dns.zones["example.org"], net.dns.records["ns.example.org"] = "ns.example.org", [HUB]
    (HOSTS_FILES / machine.space / "resolv.conf").write_text(f"nameserver {RESOLVER}\n")
    with net.hub.entered():
        resolver = CachingResolver(RESOLVER, net.dns)
    with contextlib.closing(resolver):
        yield resolver


def test_name_servers_are_asked_through_aliases_and_delegations_but_no_cache_is_believed():
    script = """
import asyncio, json, sys, uvloop
from raftchat.server.jobs.domain.name_servers import lookup
async def main(): print(json.dumps(await asyncio.gather(*map(lookup, sys.argv[1:]))))
uvloop.run(main())
"""
    expected = {
        NEW: ["10.0.0.9", "fd00::9"],
        "alias.example.org": ["10.0.0.9", "fd00::9"],
        "child.example.org": ["10.0.0.8"],
        "missing.example.org": [],
        "loop.example.org": None,
        "chat.diverted.test": None,
        "chat.closed.test": None,
    }
    with Internet() as net, caching_resolver(net, net.machines[0]) as resolver:
        first, second, third = net.machines
        resolver.missing |= expected.keys()
        net.dns.aliases = {"alias.example.org": NEW, "loop.example.org": "loop.example.org"}
        net.dns.delegated = {"child.example.org": second.name}
        net.dns.zones |= {"diverted.test": "cache.test", "closed.test": third.name}
        net.dns.records |= {NEW: expected[NEW], "cache.test": [RESOLVER]}
        with second.entered(), contextlib.closing(Dns(second.address)) as child:
            child.records["child.example.org"] = ["10.0.0.8"]
            found = subprocess.check_output([*first.inside, sys.executable, "-c", script, *expected])
        assert dict(zip(expected, json.loads(found), strict=True)) == expected


@pytest.mark.deep
def test_late_record_gets_its_certificate_although_the_resolver_remembers_it_as_missing():
    with Internet() as net, caching_resolver(net, first := net.machines[0]) as resolver:
        del net.dns.records[DOMAIN]
        closed = ("to", HUB, "dport", "53", "prohibit")
        first.ip("rule", "add", *closed)
        first.serve(*net.first_options(), program=telling_after(300))
        wait_for_problem(first, "dns_wrong", "resolver still remembers it as missing")
        until("a failed order", lambda: any(each["Error"] for each in first.ask("/team/certificates")["Names"]))
        first.ip("rule", "del", *closed)
        wait_for_problem(first, "dns_wrong", f"{DOMAIN} has no DNS record. It needs")
        net.dns.records[DOMAIN] = [first.address]
        until("HTTPS, without a command", lambda: net.is_served(first))
        assert (first.problems(), DOMAIN in resolver.missing) == ({}, True)


@pytest.mark.deep
def test_node_replaced_at_a_new_address_gives_one_notice_until_dns_is_mended():
    program = telling_after(12_000)
    with Internet(lifetime_s=1800) as net:
        for machine in net.machines:
            hide_own_address(machine)
        first, second, third = start_three(net, program)
        until("health", lambda: not first.problems())
        before = len(about_names(first))
        third.node.kill()
        first.run("member", "remove", 3)
        change_address(third, "10.0.0.4")
        join(net, third, program, "--data-dir", net.directory / "new")
        first.run("status", "--wait")
        [told] = until("the notice", lambda: about_names(first)[before:])
        assert f"The A records of {DOMAIN} and {third.name} lead to 10.0.0.3" in told

        leader = net.leader()
        assert leader.node.stop() == 0
        leader.start()
        assert len({machine.problems()["dns_wrong", None] for machine in net.machines}) == 1
        net.dns.records[DOMAIN] = [first.address, second.address]
        wait_for_problem(second, "dns_wrong", f"The A record of {third.name} leads to 10.0.0.3")
        assert "lacks" not in str(second.problems())
        assert "healthy again" not in "".join(notices(first)).partition(told)[2]

        net.dns.records[third.name] = [third.address]
        net.put_first(first)
        until("health", lambda: not any(machine.problems() for machine in net.machines))
        until("the last notice", lambda: "".join(notices(first)).count("lead to 10.0.0.3") == 2)
        assert (about_names(first)[before:], net.is_served(third, third.name)) == ([told], True)


@pytest.mark.deep
@pytest.mark.parametrize("is_hidden", [False, True], ids=["open", "hidden"])
def test_node_replaced_by_token_is_never_healthy_while_dns_has_its_old_address(monkeypatch, is_hidden):
    monkeypatch.setenv("PEBBLE_AUTHZREUSE", "100")  # Like Let's Encrypt, which remembers a challenge for 30 days.
    program = telling_after(12_000)
    with Internet(lifetime_s=18_000) as net:
        for machine in net.machines if is_hidden else ():
            hide_all_addresses(machine)
        first, second, third = start_three(net, program)
        until("health", lambda: not first.problems())
        before = len(about_names(first))
        third.node.kill()
        change_address(third, "10.0.0.4")
        if is_hidden:
            third.ip("rule", "add", "pref", "0", "from", third.address, "dport", "80", "prohibit")
        until("the loss", lambda: ("member_down", 3) in first.problems())
        options = first.run("member", "invite", "--replace", 3).split()[3:]
        third.serve(*options, "--data-dir", net.directory / "new", program=program)

        def notice():
            assert second.problems()
            return about_names(first)[before:]

        [told] = until("the notice", notice)
        assert f"The A records of {DOMAIN} and {third.name} lead to 10.0.0.3" in told
        net.dns.records[third.name] = [third.address]
        net.put_first(first)
        until("health", lambda: not any(machine.problems() for machine in net.machines))
        assert net.is_served(third, third.name)
        assert [each for each in about_names(first)[before:] if "lead to" in each] == [told]


@pytest.mark.deep
def test_single_server_at_a_new_address_gives_one_notice_until_dns_is_mended():
    with Internet() as net:
        first = start_one(net, telling_after(3000))
        change_address(first, "10.0.0.4")
        [told] = until("the notice", lambda: warnings(first))
        assert f"The A record of {DOMAIN} leads to 10.0.0.1" in told
        net.dns.records[DOMAIN] = [first.address]
        until("the last notice", lambda: "healthy again" in notices(first)[-1])
        assert (warnings(first), net.issued()) == ([told], 1)

        hide_own_address(first)
        wait_for_problem(first, "dns_wrong", "leads to 10.0.0.4")
        first.run(*told.split("`")[-2].split()[1:])
        until("the authority has shown that the address is right", lambda: not first.problems())


@pytest.mark.deep
def test_missing_record_behind_nat_gives_one_notice_and_the_certificate_follows_the_record():
    with Internet() as net:
        hide_own_address(net.machines[0])
        first = start_one(net, telling_after(10_000))
        del net.dns.records[NEW]
        change_domain(first, NEW)
        until("a failed order", lambda: any(each["Error"] for each in first.ask("/team/certificates")["Names"]))
        [told] = until("the notice", lambda: warnings(first))
        assert told.partition(":** ")[2].startswith(f"{NEW} has no DNS record")
        net.dns.records[NEW] = [first.address]
        until("HTTPS, without a command", lambda: net.is_served(first, NEW))


@pytest.mark.deep
def test_rolling_upgrade_from_the_last_release_sends_no_warning_and_orders_nothing():
    with Internet() as net:
        old, new = released.LATEST.command(), telling_after(15_000)
        first, *_ = start_three(net, old)
        orders = (net.directory / "pebble.log").read_text().count("Added order")
        before, seen = expiries(first), set()

        def codes():
            found = {code for machine in net.machines for code, _ in machine.problems()}
            seen.update(found)
            return found - {"disk_low"}  # The old nodes judge the disk of the machine that runs the tests.

        until("health", lambda: not codes())
        seen.clear()
        for machine in net.machines:
            assert machine.node.stop() == 0
            machine.node.command[len(machine.inside) : len(machine.inside) + len(old)] = new
            machine.start()
            net.wait_until_whole()
            first.run("member", "transfer", machine.number)
            until("only the versions differ", lambda: codes() <= {"versions_differ"})
        until("health", lambda: not codes())
        assert [text for text in notices(first) if not text.startswith("**Upgraded to version")] == []
        assert [code for code in seen if code.startswith(("dns", "cert", "former"))] == []
        # A fault that is noticed shows that the upgraded leader has looked at all names.
        del net.dns.records[first.name]
        [told] = until("the first notice", lambda: warnings(first))
        assert f"{first.name} has no DNS record" in told
        assert (expiries(first), net.issued()) == (before, 4)
        assert (net.directory / "pebble.log").read_text().count("Added order") == orders >= 4


@pytest.mark.deep
def test_name_of_a_joining_node_is_ordered_only_once_it_listens():
    with Internet() as net:
        first, second = start_one(net), net.machines[1]
        net.dns.records[DOMAIN] = [first.address, second.address]
        join(net, second, [*WITH_LIMITS, json.dumps({"domain": ""})])
        until("the first node's own certificate", lambda: expiries(first).get(first.name))
        del net.dns.records[first.name]
        until("a survey while both are connected", lambda: ("dns_wrong", 1) in first.problems())
        assert second.name not in expiries(first)
        assert second.node.stop() == 0
        second.node.command = [each.replace('"domain": ""', "") for each in second.node.command]
        second.start()
        until("HTTPS", lambda: net.is_served(second, second.name))


@pytest.mark.sampled(2, group="certificates")
def test_former_domain_serves_programs_and_redirects_browsers_until_it_is_dropped():
    with Internet() as net:
        first = start_one(net, telling_after(300_000))
        hook = urlsplit(net.request(first, "POST", "/rooms/general/hooks", json={"Label": "CI"}).json()["URL"]).path
        log = min(first.node.data_dir.glob("log/*.log"))
        until("the domain is recorded", lambda: b'"Act":"present"' in log.read_bytes())
        change_domain(first, "mistyped.example.org")
        assert redirect(net, first, DOMAIN) is None
        assert first.ask("/team/health")["Verdict"] == "warning", "people still reach the chat"
        assert net.request(first, "DELETE", f"/team/former-domains/{DOMAIN}").status_code == 409

        change_domain(first, NEW)
        until("the redirect", lambda: redirect(net, first, DOMAIN, "/?a=b") == f"https://{NEW}/?a=b")
        assert expiries(first).keys() == {DOMAIN, NEW}
        with net.hub.entered():
            plain = httpx2.get(f"http://{first.address}/a", headers={"Host": DOMAIN}, trust_env=False)
        assert plain.headers["Location"] == f"https://{DOMAIN}/a"
        assert net.request(first, "POST", hook, json={"text": "built"}).text == "ok"
        assert net.request(first, "POST", "/rooms/general", json={"Message": "hello"}).is_success
        expected = ["the hook “CI” in general", "a program of ada", "a browser of ada"]
        until("its users", lambda: users(first) == expected)

        assert first.node.stop() == 0
        first.serve(*net.first_options(), "--domain", NEW, program=telling_after(300))
        [told] = until("the notice", lambda: warnings(first))
        listed = first.run("domain", "list")
        assert all(f"{user}, last seen" in text for user in expected for text in (told, listed))
        assert hook.rpartition("/")[2] not in told + listed
        assert list(first.problems()) == [("former_domain", None)]
        until("HTTPS", lambda: net.is_served(first, NEW))
        assert net.request(first, "DELETE", f"/team/former-domains/{NEW}", NEW).status_code == 409

        assert "fails now: the hook “CI”" in first.run(*told.split("`")[-2].split()[1:])
        until("the last notice", lambda: "healthy again" in notices(first)[-1])
        assert (net.is_served(first), list(expiries(first)), warnings(first)) == (False, [NEW], [told])
        assert "drop domain" in str(first.ask("/audit"))


@pytest.mark.deep
def test_domain_is_changed_node_by_node_and_changed_back():
    with Internet() as net:
        first, second, third = start_three(net, telling_after(300_000))
        net.dns.records |= {name.replace(DOMAIN, NEW): each for name, each in net.dns.records.items() if name != NEW}
        for old, new in ((DOMAIN, NEW), (NEW, DOMAIN)):
            for machine in net.machines:
                assert [redirect(net, each, old) for each in net.machines] == [None] * 3
                change_domain(machine, new)
            for machine in net.machines:
                own = f"n{machine.number}"
                until("the redirect", lambda: redirect(net, machine, f"{own}.{old}") == f"https://{new}/")  # noqa: B023
                assert redirect(net, machine, f"{own}.{new}") is None
            assert [each["Name"] for each in second.ask("/team/former-domains")] == [old]
        assert net.issued() == 8

        token = net.request(first, "POST", "/team/bots", json={"Name": "robot"}).raise_for_status().json()["Token"]
        with net.hub.entered():
            sock = socket.create_connection((third.address, 443))
        with connect(f"wss://n3.{NEW}/ws", sock=sock, ssl=ssl.create_default_context(cafile=net.roots)) as stream:
            stream.send(json.dumps({"Token": token}))
            until("another node knows of the open socket", lambda: "the bot robot" in users(first))
        second.run("domain", "drop", NEW)
        until("health", lambda: not first.problems())
        assert [name for name in expiries(first) if NEW in name] == []


@pytest.mark.deep
def test_former_domain_from_0_4_keeps_its_certificate_until_its_dns_record_is_gone():
    with Internet(lifetime_s=60) as net:
        first = start_one(net, released.FOURTH.command())
        change_domain(first, NEW)
        until("HTTPS", lambda: net.is_served(first, NEW))
        before = expiries(first)[DOMAIN]
        assert first.node.stop() == 0
        first.serve(*net.first_options(), "--domain", NEW)
        until("the renewal", lambda: expiries(first)[DOMAIN] > before)
        assert redirect(net, first, DOMAIN) == f"https://{NEW}/"
        del net.dns.records[DOMAIN]
        wait_for_problem(first, "former_domain_failing", f"{DOMAIN} has no DNS record")
        assert ("former_domain", None) not in first.problems()


@pytest.mark.deep
def test_copy_restored_under_another_name_leaves_the_real_name_alone():
    with Internet() as net:
        first, second = start_one(net), net.machines[1]
        net.dns.records[NEW] = [second.address]
        command("backup", backup := net.directory / "backup", "--data-dir", first.node.data_dir)
        place = ["--cluster", "http://10.0.0.2:12379"]
        command("restore", backup, "--data-dir", second.node.data_dir, *place)
        second.serve(*net.first_options(), *place, "--domain", NEW)
        net.token = ""
        assert (redirect(net, second, DOMAIN), net.issued()) == (None, 1)
        second.token = net.request(second, "POST", "/login", json={"User": "ada", "Password": PASSWORD}).json()["Token"]
        second.run("certificate", "order")
        wait_for_problem(second, "former_domain_failing", "another raft-chat cluster")
        second.run("domain", "drop", DOMAIN)
        assert (list(expiries(second)), net.is_served(first), net.issued()) == ([NEW], True, 2)
