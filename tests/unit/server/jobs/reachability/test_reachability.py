"""How the nodes judge public reachability. tests/nodes/network/test_blocked_port.py has real firewalls."""

import asyncio
import datetime
import socket
import ssl
from dataclasses import replace

import pytest
import trustme

from raftchat.chat.addresses import target_of
from raftchat.config import Config
from raftchat.datadir import notes
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.jobs.reachability import probing
from raftchat.server.jobs.reachability.routes import (
    OTHER_HISTORY_CHECKS,
    VISIT_VALID_MS,
    Attempt,
    Report,
    Route,
    is_shut_out,
    judge,
)
from raftchat.server.jobs.reachability.summary import summary
from raftchat.server.jobs.reachability.watch import NOTE_NAME, Knowledge, Reachability
from tests.support.server.people import FAST, member
from tests.support.server.pushes import Away
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.waiting import wait_for

ADDRESS, URL, NOW_MS = "192.0.2.1", "https://chat.example.org", 10 * VISIT_VALID_MS
MEMBERS = {node: f"http://10.0.0.{node}:12379" for node in (1, 2, 3)}
OPEN, OWN = Attempt(node=1), Attempt(is_local=True, node=1)
ONLY_PORT_80, SILENT = Attempt("no answer", node=1), Attempt("no answer")


def after(*rounds, target=ADDRESS, visits=None, serves=True, last=(), members=MEMBERS, **more):
    """Return the routes after these rounds of checks, a second apart. A round has one attempt per node, from node 1."""
    for number, attempts in enumerate(rounds):
        reports = {node: Report(serves, {target: each}) for node, each in enumerate(attempts, 1) if each}
        last = judge([target], reports, last, visits or {}, NOW_MS + 1000 * number, members, **more)
    return last


def state(routes):
    return summary(Config(public_urls=[URL]), routes, 0).state


@pytest.mark.parametrize(
    ("rounds", "expected"),
    [
        pytest.param([(OWN, OPEN, OPEN)], "confirmed", id="open"),
        pytest.param([(SILENT, OPEN, SILENT)] * 3, "confirmed", id="one witness is enough"),
        pytest.param([(OWN, ONLY_PORT_80, ONLY_PORT_80)] * 3, "blocked", id="port 443 was never open"),
        pytest.param([(OWN, OPEN)] + [(OWN, SILENT)] * 3, "blocked", id="both ports were closed"),
        pytest.param([(OWN, OPEN)] + [(OWN, ONLY_PORT_80)] * 2, "unchecked", id="two failures may pass"),
        pytest.param([(OWN, ONLY_PORT_80)] * 3 + [(OWN, OPEN)], "confirmed", id="opened again"),
        pytest.param([(OWN,)] * 3, "unchecked", id="a single server only reaches itself"),
        pytest.param([(OPEN,)] * 3, "unchecked", id="also through its router"),
        pytest.param([(OWN,)] + [(ONLY_PORT_80,)] * 3, "blocked", id="a single server shuts itself out too"),
        pytest.param([(SILENT, SILENT, SILENT)] * 5, "unchecked", id="NAT hides the address from all"),
        pytest.param([(OWN, OPEN)] + [(None, SILENT)] * 5, "unchecked", id="its node is down"),
        pytest.param([(SILENT, OPEN, SILENT)] + [(SILENT, None, SILENT)] * 5, "unchecked", id="the witness is down"),
    ],
)
def test_silent_https_port_is_blocked_only_if_it_worked_before_or_port_80_answers(rounds, expected):
    assert state(after(*rounds)) == expected


def test_node_that_has_closed_the_port_itself_is_not_blocked():
    assert state(after(*[(ONLY_PORT_80, ONLY_PORT_80)] * 5, serves=False, last=after((OWN, OPEN)))) == "unchecked"


def test_address_of_a_replaced_server_is_left_to_the_check_of_dns():
    moved = MEMBERS | {1: "http://10.0.0.4:12379"}
    assert state(after(*[(SILENT, SILENT)] * 5, last=after((OWN, OPEN)), members=moved)) == "unchecked"


def test_restart_of_a_blocked_node_does_not_reset_its_failure_count():
    restarted = after((None, SILENT), last=after(*[(OWN, ONLY_PORT_80)] * 3))
    assert state(after((OWN, ONLY_PORT_80), last=restarted)) == "blocked"


@pytest.mark.parametrize(
    ("has_worked", "visits", "expected"),
    [
        (True, {"1/4": NOW_MS + 1}, "unchecked"),
        (True, {"1/4": NOW_MS - 1}, "blocked"),
        (True, {"1/6": NOW_MS + 1, "2/4": NOW_MS + 1}, "blocked"),
        (False, {"1/4": NOW_MS - 1}, "unchecked"),
        (False, {"1/4": NOW_MS - VISIT_VALID_MS}, "blocked"),
    ],
)
def test_route_with_a_recent_visitor_does_not_count_as_blocked(has_worked, visits, expected):
    last = after((OWN, OPEN)) if has_worked else ()
    assert state(after(*[(OWN, ONLY_PORT_80)] * 3, visits=visits, last=last)) == expected


def test_no_route_is_blocked_if_all_probes_fail_but_a_visitor_reaches_one_node():
    attempts = {ADDRESS: ONLY_PORT_80, "192.0.2.2": Attempt("no answer", node=2)}
    reports, routes = {1: Report(True, attempts), 2: Report(True, attempts)}, []
    for _ in range(5):
        routes = judge(list(attempts), reports, routes, {"1/4": NOW_MS}, NOW_MS, MEMBERS)
    assert [route.state for route in routes] == ["visited", "unknown"]


@pytest.mark.parametrize(("has_worked", "expected"), [(False, "unchecked"), (True, "blocked")])
def test_after_an_upgrade_a_port_counts_as_blocked_only_if_a_probe_once_reached_it(has_worked, expected):
    last = after((OWN, OPEN)) if has_worked else ()
    assert state(after(*[(OWN, ONLY_PORT_80)] * 5, last=last, awaits_visitors=True)) == expected


@pytest.mark.parametrize(("has_note", "age_ms", "awaits"), [(False, 1, True), (False, -1, False), (True, 1, False)])
def test_check_waits_for_visitors_only_if_the_domain_predates_the_first_check(tmp_path, has_note, age_ms, awaits):
    with running(tmp_path, config=FAST) as worker:
        watch = Reachability(services := worker.server._services)
        services.replica.state.domain_names.present_since_ms = watch._started_ms - age_ms
        if has_note:
            notes.write(WorkerFiles.of(services).data_dir, NOTE_NAME, Knowledge())
        asyncio.run_coroutine_threadsafe(watch._load(), worker._loop).result(30)
        assert (
            bool(notes.read(WorkerFiles.of(services).data_dir, NOTE_NAME, Knowledge).awaits_visitors_until_ms) == awaits
        )


def test_summary_names_a_foreign_server_that_has_always_answered_at_the_url():
    routes = after((Attempt("the answer is 200, and not the chat's"),), target=URL)
    assert f"At {URL}, the answer is 200" in summary(Config(public_urls=[URL]), routes, 0).detail


def test_url_is_blocked_only_if_it_has_worked_before():
    assert state(after(*[(SILENT,)] * 5, target=URL)) == "unchecked"
    assert state(after((Attempt(),), *[(SILENT,)] * 3, target=URL)) == "blocked"


def test_failing_url_beside_a_working_one_is_not_blocked_while_a_member_is_missing():
    urls, routes = [URL, f"{URL}:8443"], []
    for second in (Attempt(), SILENT, SILENT, SILENT):
        reports = {1: Report(False, dict(zip(urls, (Attempt(), second), strict=True)))}
        routes = judge(urls, reports, routes, {}, NOW_MS, MEMBERS)
    assert state(routes) == "unchecked"


def test_people_count_as_shut_out_only_if_no_route_works():
    (blocked,) = after(*[(OWN, ONLY_PORT_80)] * 3)
    (other,) = after((Attempt(node=2), Attempt(is_local=True, node=2)), target="192.0.2.2")
    assert [is_shut_out([blocked, other], nodes) for nodes in ([1], [2], [1, 2])] == [True, False, False]
    assert not is_shut_out([blocked, *after((OWN, OPEN), target="2001:db8::1")], [1])
    assert not is_shut_out([], [1])


def requested(url):
    return asyncio.run(probing.request("127.0.0.1", target_of(url), checks_expiry=True))


def test_probe_distinguishes_the_chat_from_other_servers():
    with Receiver() as proxy:
        assert requested(proxy.url).error == "the answer is 200, and not the chat's"
        proxy.status = 502
        assert "502" in requested(proxy.url).error
        proxy.status, proxy.body = 200, b'{"Live":true}'
        assert requested(proxy.url) == Attempt(is_local=True)
        assert requested(proxy.url.replace("http:", "https:")).error
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        assert requested(f"http://127.0.0.1:{unused.getsockname()[1]}").error == "connection refused"


@pytest.mark.parametrize(("year", "error"), [(2020, "its certificate has expired"), (2200, "")])
@pytest.mark.parametrize("is_trusted", [True, False])
def test_probe_accepts_any_certificate_except_a_trusted_but_expired_one(monkeypatch, year, error, is_trusted):
    authority, tls, trusting = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.create_default_context()
    authority.issue_cert("127.0.0.1", not_after=datetime.datetime(year, 1, 1)).configure_cert(tls)
    if is_trusted:
        authority.configure_trust(trusting)
    monkeypatch.setattr(probing, "_verifying_context", lambda: trusting)
    with Receiver(tls) as proxy:
        proxy.body = b'{"Live":true}'
        assert requested(proxy.url).error == error * is_trusted


@pytest.mark.slow
def test_failing_proxy_is_critical_and_stops_the_pings_until_a_visitor_comes(tmp_path):
    with Receiver() as proxy, Receiver() as monitor:
        proxy.body = b'{"Live":true}'
        options = {"public_urls": [proxy.url], "ping_url": monitor.url, "ping_interval_ms": 30}
        with running(tmp_path, config=replace(FAST, reachability_interval_ms=30, **options)) as worker:
            admin, team = member(worker, "ada", Role="admin"), Away(worker)

            def health():
                return team.ask("GET", "/team/health", admin).json()

            wait_for("a check", lambda: "Only the same machine" in health()["PublicAccess"]["Detail"])
            assert (health()["Verdict"], health()["PublicAccess"]["State"]) == ("ok", "unchecked")
            wait_for("a ping", lambda: monitor.got)
            proxy.status, proxy.body = 502, b""
            wait_for("the problem", lambda: health()["Verdict"] == "critical")
            assert [each["Code"] for each in health()["Problems"]] == ["access_blocked"]
            checks = len(proxy.got)
            wait_for("the end of a ping under way", lambda: len(proxy.got) > checks + 3)
            pings = len(monitor.got)
            wait_for("more checks", lambda: len(proxy.got) > checks + 8)
            assert len(monitor.got) == pings
            team.ask("GET", "/team/check", admin)  # Not by the public name.
            assert health()["PublicAccess"]["LastVisitor"] is None
            worker.client.get("/team/check", headers={"Host": proxy.url.removeprefix("http://")})
            wait_for("pings", lambda: len(monitor.got) > pings)
            assert (health()["Verdict"], bool(health()["PublicAccess"]["LastVisitor"])) == ("ok", True)


@pytest.mark.slow
def test_other_history_is_critical_while_it_answers_at_a_public_url(tmp_path):
    with Receiver() as proxy:
        proxy.body = b'{"Live":true}'
        with running(tmp_path, config=replace(FAST, reachability_interval_ms=30, public_urls=[proxy.url])) as worker:
            admin, team = member(worker, "ada", Role="admin"), Away(worker)

            def problems_with(history, expected):
                proxy.header_lines, checks = b"x-raft-history: %b\r\n" % history.encode(), len(proxy.got)
                wait_for("checks", lambda: len(proxy.got) > checks + OTHER_HISTORY_CHECKS + 2)
                health = team.ask("GET", "/team/health", admin).json()
                assert ([each["Code"] for each in health["Problems"]], health["Verdict"]) == expected

            own = worker.client.get("/livez").headers["X-Raft-History"]
            problems_with(f"{own}0", (["two_histories"], "critical"))
            problems_with(own, ([], "ok"))
            problems_with("", ([], "ok"))


def test_metrics_are_not_requested_from_a_loopback_address():
    with Receiver() as proxy:
        proxy.body = b"# HELP raftchat_health"
        assert (asyncio.run(probing.serves_metrics(target_of(proxy.url))), len(proxy.got)) == (False, 0)


@pytest.mark.slow
def test_metrics_at_a_public_address_are_a_hint_until_they_are_refused_or_it_is_dismissed(tmp_path, monkeypatch):
    monkeypatch.setattr(probing, "is_public", lambda address: address == "127.0.0.1")
    refusing, serving = b'{"Live":true}', b'{"Live":true} # HELP raftchat_health'
    with Receiver() as proxy:
        proxy.body = serving
        with running(tmp_path, config=replace(FAST, reachability_interval_ms=10, public_urls=[proxy.url])) as worker:
            admin, team = member(worker, "ada", Role="admin"), Away(worker)

            def is_hinted():
                return f"{proxy.url}/metrics" in team.ask("GET", "/team/health", admin).raise_for_status().text

            wait_for("the hint", is_hinted)
            proxy.body = refusing
            wait_for("its end", lambda: not is_hinted())
            proxy.body = serving
            wait_for("its return", is_hinted)
            team.ask("POST", "/team/health/dismiss", admin, {"Code": "metrics_public"}).raise_for_status()
            assert not is_hinted()


@pytest.mark.parametrize("ping_url", ["", "https://monitor.example/ping"])
def test_unchecked_access_speaks_of_pings_only_if_there_are_any(ping_url):
    detail = summary(Config(public_urls=[URL], ping_url=ping_url), [Route(URL, state="local")], 0).detail
    assert ("/team/check" in detail, "Pings" in detail) == (True, bool(ping_url))
