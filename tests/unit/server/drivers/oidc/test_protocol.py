"""Nothing but the provider's own, fresh answer to this very attempt lets somebody in, and the log says why not."""

from __future__ import annotations

import ssl
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import httpx2
import jwt
import pytest
import trustme

from raftchat.server.drivers.oidc import attempt
from tests.support.server.sign_on import Office, code_of, opened, who
from tests.support.stand_ins.oidc_provider import DISCOVERY, SECRET, Fault, answer, new_key

CALLBACK = "/login/oidc/callback"
HTML = {"Accept": "text/html"}


@pytest.fixture(scope="module")
def shared(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    with opened(tmp_path_factory.mktemp("office"), oidc_timeout_ms=5000) as office:
        yield office


@pytest.fixture
def usual(shared: Office) -> Iterator[Office]:
    """For tests that let nobody in."""
    shared.wait(4000)  # It forgets what it has fetched.
    yield shared
    shared.provider.faults.clear()
    shared.provider.metadata.clear()
    assert not shared.state.accounts.by_id


def asked(url: str) -> dict[str, str]:
    return dict(parse_qsl(urlsplit(url).query))


WRONG_TOKENS: dict[str, tuple[dict[str, Any], str]] = {
    "issuer": ({"iss": "https://login.example.org"}, "Invalid issuer"),
    "part of the issuer": ({"iss": "http://127.0.0.1"}, "Invalid issuer"),
    "audience": ({"aud": "wiki"}, "Audience"),
    "further audience": ({"aud": ["chat", "wiki"]}, "azp"),
    "authorized party": ({"aud": ["chat", "wiki"], "azp": "wiki"}, "azp"),
    "nonce": ({"nonce": "another"}, "nonce of another attempt"),
    "no nonce": ({"nonce": None}, "nonce"),
    "expired": ({"exp": 1_700_000_000}, "expired"),
    "no expiry": ({"exp": None}, "exp"),
    "issued long ago": ({"iat": 1_700_000_000}, "older than this attempt"),
    "not yet valid": ({"nbf": 9_000_000_000}, "not valid yet"),
    "signature": (
        {"sign": lambda claims: jwt.encode(claims, jwt.Key.load(new_key(), "ES256"), headers={"kid": "first"})},
        "signature",
    ),
    "no algorithm": ({"sign": lambda claims: jwt.encode(claims, None, "none")}, "algorithm is 'none'"),
    "shared secret": (
        {"sign": lambda claims: jwt.encode(claims, jwt.Key.load(SECRET, "HS256"))},
        "algorithm is 'HS256'",
    ),
    "no token": ({"sign": lambda claims: "a.b.c"}, "not valid"),
    "UserInfo of another": ({"user_info": {"sub": "2"}}, "another sub"),
}


@pytest.mark.parametrize(("claims", "reason"), WRONG_TOKENS.values(), ids=WRONG_TOKENS)
def test_wrong_token_lets_nobody_in(
    usual: Office, caplog: pytest.LogCaptureFixture, claims: dict[str, Any], reason: str
) -> None:
    browser = usual.browser()
    assert code_of(usual.sign_on(browser, "1", **claims)) == "sign_on_invalid"
    assert who(browser) is None
    assert reason in caplog.text


def test_return_from_another_issuer_is_refused(usual: Office, caplog: pytest.LogCaptureFixture) -> None:
    usual.provider.metadata["authorization_response_iss_parameter_supported"] = True
    for issuer in ({"iss": "https://login.example.org"}, {}):
        query = usual.provider.authorize(usual.begin(browser := usual.browser()), "1")
        assert code_of(browser.get(CALLBACK, params=query | issuer)) == "sign_on_invalid"
    assert "came back from the issuer 'https://login.example.org'" in caplog.text


def test_state_counts_only_in_the_browser_that_began_and_only_for_a_while(
    usual: Office, caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    browser, other = usual.browser(), usual.browser()
    query = usual.provider.authorize(usual.begin(browser), "1")
    usual.begin(other)
    ((name, sealed),), (others_sealed,) = browser.cookies.items(), other.cookies.values()
    redeemed = usual.provider.requests["/token"]
    assert code_of(browser.get(CALLBACK, params=query | {"state": "wrong"})) == "sign_on_expired"
    assert code_of(other.get(CALLBACK, params=query)) == "sign_on_expired"
    for value in (others_sealed, sealed[:-8], "x"):
        assert code_of(other.get(CALLBACK, params=query, headers={"Cookie": f"{name}={value}"})) == "sign_on_expired"
    late_ns = time.time_ns() + attempt.AGE_S * 10**9
    monkeypatch.setattr(time, "time_ns", lambda: late_ns)
    assert code_of(browser.get(CALLBACK, params=query)) == "sign_on_expired"
    assert usual.provider.requests["/token"] == redeemed
    assert all(reason in caplog.text for reason in ("no cookie for this state", "was changed", "15 minutes ago"))


def test_code_of_another_attempt_fails_at_pkce(usual: Office, caplog: pytest.LogCaptureFixture) -> None:
    code = usual.provider.authorize(usual.begin(usual.browser()), "1")["code"]
    state = asked(usual.begin(browser := usual.browser()))["state"]
    assert code_of(browser.get(CALLBACK, params={"code": code, "state": state})) == "sign_on_invalid"
    assert "invalid_grant" in caplog.text


def test_code_works_once_even_if_the_provider_takes_it_twice(office: Office, caplog: pytest.LogCaptureFixture) -> None:
    office.provider.takes_codes_twice = True
    browser, other = office.browser(), office.browser()
    query = office.provider.authorize(office.begin(browser), "1")
    other.cookies.update(browser.cookies)
    assert browser.get(CALLBACK, params=query).status_code == 303
    assert code_of(browser.get(CALLBACK, params=query)) == "sign_on_expired"
    browser.post("/logout")
    assert code_of(other.get(CALLBACK, params=query)) == "sign_on_expired"
    assert who(other) is None
    assert "has logged somebody in already" in caplog.text
    assert not [each for each in caplog.records if "raftchat" in each.name and query["code"] in each.getMessage()]
    office.wait(4000)
    office.person("1")
    assert len(office.state.sign_on.to_json()["Attempts"]) == 1  # type: ignore[arg-type]


@pytest.mark.parametrize(
    "place", ["https://example.org/", "//example.org/", "/\\example.org/", "{}@example.org/", "{}/../", "data:,", "#\n"]
)
def test_return_address_elsewhere_is_refused(usual: Office, caplog: pytest.LogCaptureFixture, place: str) -> None:
    refused = usual.browser().get("/login/oidc", params={"return": place.format(usual.url)})
    assert (code_of(refused), "set-cookie" in refused.headers) == ("sign_on_return_invalid", False)
    assert "is elsewhere" in caplog.text


def test_cookie_is_lax_secret_and_right_behind_a_path_prefix(usual: Office) -> None:
    """matrix-org/synapse#9726, #12782"""
    proxied = {"Host": "chat.example.org", "X-Forwarded-Proto": "https", "X-Forwarded-Prefix": "/team/chat"}
    begun = usual.browser().get("/login/oidc", headers=proxied)
    query, cookie = asked(begun.headers["location"]), begun.headers["set-cookie"]
    assert query["redirect_uri"] == "https://chat.example.org/team/chat/login/oidc/callback"
    assert cookie.startswith("__Host-")
    assert cookie.endswith("; Path=/; Max-Age=900; HttpOnly; SameSite=Lax; Secure")
    assert query["nonce"] not in cookie
    assert "Secure" not in usual.browser().get("/login/oidc").headers["set-cookie"]
    told_by_the_page = usual.begin(usual.browser(), Return=f"{usual.url}/chat/#/ops")
    assert asked(told_by_the_page)["redirect_uri"] == f"{usual.url}/chat{CALLBACK}"


def test_attempts_of_several_tabs_end_in_any_order_and_do_not_pile_up(office: Office) -> None:
    browser = office.browser()
    urls = [office.begin(browser, Return=f"#/room-{number}") for number in range(8)]
    assert len(browser.cookies) == 5
    for number in (7, 5):
        back = browser.get(CALLBACK, params=office.provider.authorize(urls[number], "1"))
        assert back.headers["location"] == f"../../#/room-{number}"


@pytest.mark.slow
def test_unknown_kid_fetches_the_keys_again_at_a_bounded_rate(office: Office) -> None:
    """nextcloud/user_oidc#1035"""
    provider = office.provider
    office.person("1")
    office.person("1")
    assert provider.requests["/keys"] == 1
    provider.kid, provider.key = "second", new_key()
    office.person("1")
    assert provider.requests["/keys"] == 2
    for number in range(6):
        stray = {
            "sign": lambda claims, kid=str(number): jwt.encode(
                claims, jwt.Key.load(provider.key, "ES256"), headers={"kid": kid}
            )
        }
        assert code_of(office.sign_on(office.browser(), "1", **stray)) == "sign_on_invalid"
    assert provider.requests["/keys"] <= 4
    office.person("1")


def test_withdrawn_key_stops_working_within_an_hour(office: Office) -> None:
    office.person("1")
    old, office.provider.key = office.provider.key, new_key()
    office.wait(3601)
    signed = office.sign_on(office.browser(), "1", sign=lambda claims: jwt.encode(claims, jwt.Key.load(old, "ES256")))
    assert code_of(signed) == "sign_on_invalid"


@pytest.mark.slow
def test_people_who_sign_on_at_once_share_the_keys_and_get_different_names(office: Office) -> None:
    with ThreadPoolExecutor(8) as pool:
        people = list(pool.map(lambda sub: office.person(sub, preferred_username="kim"), "12345678"))
    assert {who(each) for each in people} == {"kim", *(f"kim-{number}" for number in range(2, 9))}
    assert office.provider.requests["/keys"] == 1


def test_secret_goes_in_the_form_if_the_provider_wants_that_and_is_read_anew(
    office: Office, caplog: pytest.LogCaptureFixture
) -> None:
    office.provider.metadata["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
    office.person("1")
    office.secret_file.write_text("outdated")
    assert code_of(office.sign_on(office.browser(), "1")) == "sign_on_invalid"
    assert "'invalid_client' ''; check --oidc-client-id and the client secret" in caplog.text


FAULTS: dict[str, tuple[Fault, str]] = {
    "error": (lambda handler: answer(handler, 502, b"Bad Gateway"), "it answered 502"),
    "redirect": (lambda handler: answer(handler, 302, b"", Location="/moved"), "redirects are not followed"),
    "too large": (lambda handler: answer(handler, 200, b" " * (2 << 20) + b"{}"), "larger than 1 MiB"),
    "no JSON": (lambda handler: answer(handler, 200, b"<html>"), "not with a JSON object"),
    "hangs up": (lambda handler: None, "no HTTP answer"),
}


@pytest.mark.parametrize(("fault", "reason"), FAULTS.values(), ids=FAULTS)
def test_failing_provider_leads_to_a_page_that_says_so(
    usual: Office, caplog: pytest.LogCaptureFixture, fault: Fault, reason: str
) -> None:
    browser = usual.browser()
    for path in ("/me", "/keys", "/token"):
        usual.wait(4000)
        usual.provider.faults = {path: fault}
        back = browser.get(CALLBACK, params=usual.provider.authorize(usual.begin(browser), "1"), headers=HTML)
        assert (back.headers["location"], len(browser.cookies)) == ("../../#//sign-on/sign_on_unavailable", 0)
    usual.wait(3)
    usual.provider.faults = {DISCOVERY: fault}
    assert browser.get("/login/oidc", headers=HTML).headers["location"] == "../#//sign-on/sign_on_unavailable"
    assert caplog.text.count(reason) == 4
    assert not usual.provider.requests["/moved"]


def test_slow_provider_is_given_up_and_not_asked_again_at_once(
    new_office: Callable[..., Office], caplog: pytest.LogCaptureFixture
) -> None:
    def drip(handler: BaseHTTPRequestHandler) -> None:
        answer(handler, 200, b"")
        while True:
            handler.wfile.write(b" ")
            time.sleep(0.02)

    office = new_office(oidc_timeout_ms=200)
    assert not office.provider.requests, "a node asks nothing at its start"
    office.provider.faults[DISCOVERY] = drip
    assert [code_of(office.browser().get("/login/oidc")) for _ in range(3)] == ["sign_on_unavailable"] * 3
    assert office.provider.requests[DISCOVERY] <= 2
    assert "The provider did not answer in time" in caplog.text


def test_discovery_must_name_the_exact_issuer(usual: Office, caplog: pytest.LogCaptureFixture) -> None:
    usual.provider.metadata["issuer"] = f"{usual.provider.issuer}/"
    assert code_of(usual.browser().get("/login/oidc")) == "sign_on_unavailable"
    assert f"issuer is '{usual.provider.issuer}/'; --oidc-issuer must be exactly that" in caplog.text


def test_provider_cannot_send_the_node_to_another_internal_host(
    usual: Office, caplog: pytest.LogCaptureFixture
) -> None:
    """The other host is the stand-in itself, by another name."""
    usual.provider.metadata["token_endpoint"] = f"http://localhost:{usual.provider.server_port}/other"
    assert code_of(usual.sign_on(usual.browser(), "1")) == "sign_on_unavailable"
    assert not usual.provider.requests["/other"]
    assert "only the issuer's own host may have an internal address" in caplog.text


def test_refusal_of_the_provider_is_logged_but_not_shown(usual: Office, caplog: pytest.LogCaptureFixture) -> None:
    browser: httpx2.Client = usual.browser()
    query = {"state": asked(usual.begin(browser))["state"], "error": "access_denied", "error_description": "Call 555"}
    assert browser.get(CALLBACK, params=query, headers=HTML).headers["location"] == "../../#//sign-on/sign_on_refused"
    assert "'access_denied' 'Call 555'" in caplog.text


@pytest.mark.slow
def test_provider_needs_a_trusted_certificate_and_https_throughout(
    new_office: Callable[..., Office], caplog: pytest.LogCaptureFixture, monkeypatch: pytest.MonkeyPatch
) -> None:
    authority, tls = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    authority.issue_cert("127.0.0.1").configure_cert(tls)
    office = new_office(tls=tls)
    assert code_of(office.browser().get("/login/oidc")) == "sign_on_unavailable"
    assert "The provider's certificate is not accepted" in caplog.text
    with authority.cert_pem.tempfile() as path:
        monkeypatch.setenv("SSL_CERT_FILE", path)
        monkeypatch.setattr("raftchat.server.core.http_client._contexts", {})
        office.wait(3)
        office.person("1")
        office.provider.metadata["token_endpoint"] = f"http://127.0.0.1:{office.provider.server_port}/token"
        office.wait(3)
        assert code_of(office.sign_on(office.browser(), "1")) == "sign_on_unavailable"
    assert "which is no https:// URL" in caplog.text
