"""Administrators are told of a proxy that does not fit `--trusted-proxies`, and nobody else can make that up."""

import re
from contextlib import ExitStack
from dataclasses import replace

import httpx2
import pytest
from websockets.sync.client import connect

from raftchat.server.core.access.proxy_check import ProxyCheck
from raftchat.server.core.http.trusted_proxies import ForwardedClient
from raftchat.server.core.services.job_failures import JobFailures, Work
from tests.support.plain import NO_TLS
from tests.support.server.health import DAY_MS, Watched
from tests.support.server.people import FAST, PASSWORD
from tests.support.server.worker import running

SITE, VISITOR, OUTER, LOCAL = "https://chat.example.org", "203.0.113.7", "198.51.100.9", "127.0.0.1"
FORWARDED = {"X-Forwarded-For": VISITOR}
UNTRUSTED, SILENT = Work.UNTRUSTED_PROXY, Work.SILENT_PROXY


@pytest.fixture
def trusting(tmp_path):
    def start(*proxies):
        config = replace(FAST, health_interval_ms=DAY_MS, trusted_proxies=proxies, public_urls=[SITE])
        return Watched(stack.enter_context(running(tmp_path, config=config)))

    with ExitStack() as stack:
        yield start


def hint(team):
    found = [each for each in team.health()["Hints"] if each["Code"] == "proxy_misconfigured"]
    return "".join(f"{each['Detail']} {each['Remedy']}" for each in found)


def log_in(team, user, headers, password=PASSWORD):
    url, body = f"http://{LOCAL}:{team.worker.port}/login", {"User": user, "Password": password}
    return httpx2.post(url, json=body, headers=headers, verify=NO_TLS).status_code


def open_socket(team, token, headers):
    headers = headers | {"Authorization": f"Bearer {token}"}
    with connect(f"ws://{LOCAL}:{team.worker.port}/ws?compact=true", additional_headers=headers) as socket:
        assert "Hello" in socket.recv(30)


def test_which_address_is_blamed_for_which_headers(trusting):
    team = trusting(LOCAL, "10.0.0.9")
    services = team.worker.server._services
    session = next(each for each in team.state.accounts.sessions.values() if each.account.is_admin)

    def blamed(client, **headers):
        failures = JobFailures.of(services)
        for work in (UNTRUSTED, SILENT):
            failures.succeeded(work)
        head = [(name.replace("_", "-").encode(), value.encode()) for name, value in headers.items()]
        ProxyCheck.of(services).examine({"client": client, "scheme": "http", "headers": head}, session)
        return [(each.work, each.reason) for each in failures.current()]

    def check():
        gateway, named = ("::ffff:172.17.0.1", 1), ForwardedClient
        assert blamed(gateway, x_forwarded_for=VISITOR) == [(UNTRUSTED, "172.17.0.1")]
        assert blamed(gateway, origin=SITE) == [(UNTRUSTED, "172.17.0.1")]
        assert blamed(gateway, origin="http://localhost:12380") == []
        assert blamed(("1.2.3.4", 1), x_forwarded_for="unknown") == [(UNTRUSTED, "1.2.3.4")]
        # A trusted proxy behind an untrusted one: it appends to the header, or replaces it and passes another one on.
        assert blamed(named(OUTER), x_forwarded_for=f"{VISITOR}, {OUTER}") == [(UNTRUSTED, OUTER)]
        assert blamed(named(OUTER), x_forwarded_for=OUTER, cf_connecting_ip=VISITOR) == [(UNTRUSTED, OUTER)]
        assert blamed(named(VISITOR), x_forwarded_for=f"{VISITOR}:80, 10.0.0.9", x_real_ip=VISITOR, origin=SITE) == []
        assert blamed(named("10.0.0.9"), origin=SITE) == [(SILENT, "10.0.0.9")]
        assert blamed((LOCAL, 1)) == blamed(("root on server 1", 0), x_forwarded_for=VISITOR) == []

    team.worker.call(check)


def test_only_an_administrators_request_raises_the_hint_and_it_is_logged_once(trusting, caplog):
    team = trusting()
    assert (log_in(team, "bob", FORWARDED), log_in(team, "ada", FORWARDED, "a guess")) == (200, 401)
    open_socket(team, team.bob, FORWARDED)
    assert hint(team) == ""

    open_socket(team, team.ada, FORWARDED)
    assert re.search(f"Add {LOCAL} to `--trusted-proxies`.* container's gateway", hint(team))
    assert log_in(team, "ada", FORWARDED) == 200
    assert caplog.text.count(f"Add {LOCAL} to `--trusted-proxies`") == 1
    assert team.health()["Verdict"] == "ok"

    assert team.ask("POST", "/team/health/dismiss", team.ada, {"Code": "proxy_misconfigured"}).status_code == 200
    assert hint(team) == ""


def test_hint_of_a_silent_proxy_ends_when_it_names_an_administrator_and_not_a_member(trusting):
    team = trusting(LOCAL)
    assert log_in(team, "ada", {"Origin": SITE}) == log_in(team, "bob", FORWARDED) == 200
    assert f"the trusted proxy {LOCAL}, which sets no X-Forwarded-For" in hint(team)
    assert log_in(team, "ada", FORWARDED) == 200
    assert hint(team) == ""


def test_hint_of_an_outer_proxy_outlasts_a_request_by_another_way_and_ends_after_a_day(trusting):
    team = trusting(LOCAL)
    check = ProxyCheck.of(team.worker.server._services)
    assert log_in(team, "ada", {"X-Forwarded-For": f"{VISITOR}, {OUTER}"}) == 200
    assert log_in(team, "ada", FORWARDED) == 200
    team.worker.call(check.tick)
    assert f"Add {OUTER} to" in hint(team)
    check._seen_s[UNTRUSTED] -= DAY_MS / 1000 + 1
    team.worker.call(check.tick)
    assert hint(team) == ""
