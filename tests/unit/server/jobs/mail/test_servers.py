"""Mail through a stand-in for Microsoft 365, and through a relay without TLS."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from unittest.mock import AsyncMock
from urllib.parse import parse_qsl

import pytest

from raftchat.chat.errors import Refused
from raftchat.chat.mail.settings import Settings
from raftchat.net import dialling
from raftchat.net.mail_addresses import mails_per_minute, parse_url
from raftchat.server.core.mail import microsoft, smtp
from tests.support.rest import problem
from tests.support.server.mail import MINUTE_S, Mailed, mailed
from tests.support.server.people import FAST
from tests.support.server.worker import running
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.mail_server import USER
from tests.support.waiting import wait_for

__all__ = ["mailed"]

ANN, EVE, SECRET = "ann@example.org", "eve@example.org", "s3cr~t+&"


def failure_of_test(team: Mailed) -> str:
    return team.ask("POST", "/team/mail/test", team.zoe, {"To": ANN}).json().get("detail", "")


def issue(entra: Receiver, token: str, lifetime_s: int = 3599) -> None:
    entra.status, entra.body = 200, json.dumps({"access_token": token, "expires_in": lifetime_s}).encode()


@pytest.fixture
def entra(mailed: Mailed, monkeypatch: pytest.MonkeyPatch) -> Iterator[Receiver]:
    """The service that issues tokens, for a team that logs in by OAuth."""
    with Receiver() as service:
        monkeypatch.setattr(microsoft, "_AUTHORITY", service.url)
        url = f"smtp://{USER}@127.0.0.1:{mailed.server.port}?client_id=app-1&tenant=example.org"
        mailed.settings(URL=url, Password=SECRET).raise_for_status()
        mailed.server.token = "first"
        issue(service, "first")
        yield service


def test_oauth_login_uses_one_token_for_several_connections(mailed: Mailed, entra: Receiver):
    assert not failure_of_test(mailed)
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [EVE]}).raise_for_status()
    mailed.server.take(EVE)
    (request,) = entra.got
    assert request.path == "/example.org/oauth2/v2.0/token"
    assert dict(parse_qsl(request.body.decode())) == {
        "grant_type": "client_credentials",
        "scope": "https://outlook.office365.com/.default",
        "client_id": "app-1",
        "client_secret": SECRET,
    }


def test_token_is_not_used_after_the_secret_has_changed(mailed: Mailed, entra: Receiver):
    assert not failure_of_test(mailed)
    mailed.settings(Password="another secret").raise_for_status()
    issue(entra, "second")
    mailed.server.token = "second"
    assert not failure_of_test(mailed)


def test_no_token_is_fetched_for_a_server_without_tls(mailed: Mailed, entra: Receiver, monkeypatch):
    monkeypatch.setattr(dialling, "resolve", AsyncMock(return_value=["127.0.0.1"]))
    url = mailed.status()["URL"].replace("127.0.0.1", "mail.example.org")
    mailed.settings(URL=url, Password=SECRET).raise_for_status()
    assert "offers no STARTTLS" in failure_of_test(mailed)
    assert not entra.got


def test_token_is_replaced_before_it_expires_and_after_a_refusal(mailed: Mailed, entra: Receiver):
    issue(entra, "first", lifetime_s=200)
    assert not failure_of_test(mailed)
    issue(entra, "second")
    assert failure_of_test(mailed).endswith("SMTP AUTH must be on. The mail server answered: 535 5.7.3 Not ….")
    issue(entra, "third")
    mailed.server.token = "third"
    assert not failure_of_test(mailed)


@pytest.mark.parametrize(
    ("status", "body", "said"),
    [
        (401, {"error": "invalid_client", "error_description": f"{SECRET} expired.\r\nTrace ID: 1"}, ": … expired."),
        (503, "<html>", "answered 503, without an access token."),
    ],
)
def test_mail_waits_while_no_token_is_issued_and_health_says_why(mailed: Mailed, entra: Receiver, status, body, said):
    entra.status, entra.body = status, json.dumps(body).encode()
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [EVE]}).raise_for_status()
    assert wait_for("the problem", lambda: mailed.problems().get("mail_failing")).endswith(said)
    issue(entra, "first")
    mailed.wait(MINUTE_S)
    mailed.server.take(EVE)


def test_client_secret_is_not_kept_for_another_tenant_or_for_a_login_by_password(mailed: Mailed, entra: Receiver):
    url = mailed.status()["URL"]
    mailed.settings(URL=url).raise_for_status()
    for other in (url.replace("tenant=", "tenant=other."), url.partition("?")[0]):
        problem(mailed.settings(URL=other), 422, "password_missing", retryable=False)


def test_password_that_microsoft_refuses_leads_to_oauth(mailed: Mailed, monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(smtp.Server, "is_microsoft", True)
    mailed.server.password = "none"
    assert "log in by OAuth" in failure_of_test(mailed)


@pytest.mark.parametrize(
    ("url", "chosen", "rate"),
    [
        ("smtp://chat@smtp.office365.com", 60, 30),
        ("smtp://chat@smtp.office365.com", 10, 10),
        ("smtp://chat@mail.example.org", 60, 60),
    ],
)
def test_rate_is_at_most_30_a_minute_at_microsoft(url: str, chosen: int, rate: int):
    assert mails_per_minute(Settings(url, per_minute=chosen)) == rate


def test_leader_leaves_two_seconds_between_mails_to_microsoft(mailed: Mailed, entra: Receiver):
    assert mailed.status()["PerMinute"] == 30
    kind, clock_s = mailed.worker.server._sender._lanes[-1]._kind, mailed.worker.server._services.clock_s
    before_s = clock_s()
    mailed.ask("POST", "/invites", mailed.zoe, {"Mail": [EVE]}).raise_for_status()
    mailed.server.take(EVE)
    assert kind._allowed_s - before_s > 1.9


def test_relay_without_tls_is_used_only_once_an_administrator_allows_it(mailed: Mailed, monkeypatch):
    monkeypatch.setattr(dialling, "resolve", AsyncMock(return_value=["127.0.0.1"]))
    mailed.server.needs_login = False
    mailed.settings(URL=(url := f"smtp://relay.example.org:{mailed.server.port}")).raise_for_status()
    assert "?tls=off" in failure_of_test(mailed)
    assert mailed.settings(URL=f"{url}?tls=off").json()["URL"] == f"{url}?tls=off"
    assert not failure_of_test(mailed)
    assert mailed.server.to(ANN)


def test_relay_without_tls_gets_no_connection_once_its_name_leads_outside(mailed: Mailed, monkeypatch):
    monkeypatch.setattr(dialling, "resolve", AsyncMock(return_value=["127.0.0.1"]))
    monkeypatch.setattr(smtp, "is_public", lambda address: True)
    mailed.server.needs_login = False
    mailed.settings(URL=f"smtp://relay.example.org:{mailed.server.port}?tls=off").raise_for_status()
    assert "only public addresses" in failure_of_test(mailed)
    assert not mailed.server.asked


def test_url_with_a_query_waits_for_level_7(tmp_path):
    with running(tmp_path, config=replace(FAST, leader_wait_max_ms=50), level=6) as worker:
        change = {"URL": "smtp://127.0.0.1:1", "From": USER, "Address": "https://chat.example.org", "On": False}
        assert worker.client.put("/team/mail", json=change).status_code == 200
        change["URL"] += "?tls=off"
        assert worker.client.put("/team/mail", json=change).json()["code"] == "upgrade_pending"


@pytest.mark.parametrize(
    ("url", "stored", "password"),
    [
        ("smtp://10.0.0.5/?tls=off", "smtp://10.0.0.5:25?tls=off", ""),
        ("smtp://a@b:p?w@c?client_id=c&tenant=t", "smtp://a%40b@c:587?tenant=t&client_id=c", "p?w"),
        ("smtp://a:p@w?tls=off@b.example", "smtp://a@b.example:587", "p@w?tls=off"),
    ],
)
def test_url_is_stored_with_its_port_and_query_and_without_its_password(url: str, stored: str, password: str):
    server, found = parse_url(url)
    assert (server.url, found, parse_url(stored)[0]) == (stored, password, server)


@pytest.mark.parametrize(
    "url",
    [
        "smtp://11.0.0.1?tls=off",
        "smtp://chat:secret@10.0.0.5?tls=off",
        "smtps://10.0.0.5?tls=off",
        "smtp://10.0.0.5?tls=no",
        "smtp://chat@b.example?tenant=t",
        "smtp://b.example?tenant=t&client_id=c",
        "smtp://chat@b.example?tenant=..&client_id=c",
        "smtp://chat@b.example?tenant=t&client_id=c&tls=off",
        "smtp://chat@b.example?tenant=t&client_id=c&client_secret=s",
    ],
)
def test_url_with_an_unsafe_or_unknown_query_is_refused(url: str):
    with pytest.raises(Refused) as raised:
        parse_url(url)
    assert raised.value.code == "url_invalid"
