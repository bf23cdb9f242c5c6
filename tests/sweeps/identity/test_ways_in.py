"""No way to a session skips a second factor, and the team's rule stops no program."""

import re
from pathlib import Path

import pytest
from websockets.sync.client import connect

import raftchat
from raftchat.chat.accounts import account_commands, reset_links, sign_on
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.team.commands import code_digest
from raftchat.server.drivers.openapi import document
from raftchat.server.drivers.routing import declared_routes
from tests.support.rest import bearer
from tests.support.sample import sample
from tests.support.server.oauth import Assistant
from tests.support.server.people import PASSWORD
from tests.support.server.sign_on import code_of, who
from tests.support.server.sockets import frames_until_closed
from tests.support.stand_ins.authenticator import app_code

PROOF = {"Password": PASSWORD}


def every_request():
    for route, _ in declared_routes():
        yield route, re.sub(r"{(\w+)[^}]*}", lambda found: {"user": "bob", "id": "1"}.get(found[1], "x"), route.path)


def taken_by(route, body, schemas):
    """Return the members that the route knows. With another, it would refuse the body before it looks at a password."""
    schema = (route.body or {}).get("content", {}).get("application/json", {}).get("schema", {})
    known = schemas.get(schema.get("$ref", "").rpartition("/")[2], schema).get("properties", ())
    return {name: value for name, value in body.items() if name in known}


@pytest.mark.sampled
def test_no_route_gives_a_session_to_somebody_with_everything_but_the_factor(company):
    """zulip-mobile#2954: a second way to log in had forgotten it."""
    company.add_app(company.bob)
    link, invite = company.reset_code("bob"), company.must("POST", "/invites", company.ada, {})["URL"][-32:]
    bob = company.state.accounts.named("bob")
    sessions, password = set(bob.sessions), bob.password_id
    known = {"User": "bob", **PROOF, "NewPassword": PASSWORD, "Setup": "setup", "Invite": invite, "Credential": {}}
    bodies = [known, known | {"Code": link}, known | {"Code": link, "Purpose": "link"}, known | {"Purpose": "link"}]
    bodies += [body | {"Code": body.get("Code", ""), "FactorCode": "", "Passkey": None} for body in bodies]
    schemas = document(company.worker.config)["components"]["schemas"]
    for route, path in every_request():
        # The usual routes share one check of the caller, so CI gives each of them only one of the bodies.
        chosen = sample(bodies, 1, route.request) if route.access.name == "USUAL" else bodies
        for body in chosen if route.method != "GET" else [None]:
            browser = company.office.browser()
            browser.auth = ("bob", PASSWORD)
            answer = browser.request(route.method, path, json=body and taken_by(route, body, schemas))
            if answer.is_success and route.request == "POST /login/oidc":
                query = company.office.provider.authorize(answer.json()["URL"], "thief", preferred_username="bob")
                browser.get("/login/oidc/callback", params=query)
            assert who(browser) != "bob", route.request
            if route.request == "POST /login":
                assert answer.json()["code"] in ("code_required", "code_wrong"), "the walk gets as far as the factor"
    assert (set(bob.sessions), bob.password_id) == (sessions, password)
    assert bob.id not in company.state.sign_on.identities


def test_these_modules_begin_sessions():
    """A new one needs a test here that it does not skip the factor."""
    root = Path(raftchat.__file__).parent
    begins = re.compile(r"begin_session\(|(?<!case )BeginSession\(|new_login\(|accounts\.begin\(|login\.of\(")
    found = {str(path.relative_to(root)) for path in root.rglob("*.py") if begins.search(path.read_text())}
    assert found == {
        *("chat/accounts/account_commands.py", "chat/accounts/reset_links.py", "chat/accounts/sign_on.py"),
        *("chat/accounts/assistants.py", "chat/bots/bots.py", "import_export/memberships.py"),
        "chat/accounts/suspensions.py",  # Only of bots.
        *("server/core/actions/login.py", "server/drivers/oidc/login.py", "server/drivers/routes/sessions.py"),
    }


def test_a_login_that_lacks_a_required_factor_connects_no_assistant(new_company):
    company = new_company()
    company.add_app(company.ada)
    company.must("PUT", "/team/assistants", company.ada, {"OAuth": True})
    company.must("PUT", "/team/factors", company.ada, {"Required": "everybody"})
    helper = Assistant(company.worker.client)
    assert helper.consent(company.bob).json()["code"] == "factor_required"
    company.add_app(company.bob)
    assert helper.works(helper.connect(company.bob))


def test_the_log_refuses_a_login_from_a_node_that_did_not_know_of_the_factor(company):
    link = company.reset_code("bob")
    company.add_app(company.bob)
    bob, login = company.state.accounts.named("bob"), reset_links.NewLogin("a" * 64, "", 1000)
    arrival = sign_on.Arrival("https://id.example.org", "thief", "", "", "nonce", login, "")
    company.alerts(company.bob)
    for command in (
        account_commands.begin_session(bob.id, bytes(32), SessionKind.LOGIN, lifetime_ms=1000),
        reset_links.use_link(link, "hash", login, ""),
        sign_on.LinkByCode(arrival, code_digest(link)).command(),
    ):
        company.office.commit(command, company.worker.raft.time_ms)
        assert company.state.refusal(company.state.applied_index) == "code_required"


@pytest.mark.parametrize("kind", ["app", "recovery", "passkey"])
def test_a_reset_link_works_with_the_factor_and_keeps_it(company, kind):
    """Rocket.Chat#10183: it asked for a code, and had no way to take one."""
    (secret, recovery), passkey = company.add_app(company.bob), company.add_passkey(company.bob)
    body = {"Code": company.reset_code("bob"), **PROOF}
    assert company.must("POST", "/login/reset/check", body={"Code": body["Code"]})["SecondFactor"] is True
    assert company.code_of("POST", "/login/reset", body=body) == "code_required"
    others = company.signed(company.add_passkey(company.ada))
    assert company.code_of("POST", "/login/reset", body=body | {"Passkey": others}) == "passkey_invalid"
    factors = {"app": {"FactorCode": app_code(secret, 1)}, "recovery": {"FactorCode": recovery[0]}}
    factor = factors.get(kind) or {"Passkey": company.signed(passkey)}
    assert company.must("POST", "/login/reset", body=body | factor)["User"] == "bob"
    assert company.refusal("bob") == "code_required"


@pytest.mark.parametrize("level", [6, 7])
def test_a_password_that_an_administrator_sets_keeps_the_factor(new_company, level):
    company = new_company(level=level)
    company.add_app(company.bob)
    company.must("PUT", "/users/bob/password", company.ada, PROOF)
    assert company.refusal("bob") == "code_required"


def test_a_reset_link_connects_sign_on_with_the_factor_and_hands_it_to_the_provider(company):
    _, recovery = company.add_app(company.bob)
    passkey, body = company.add_passkey(company.bob), {"Purpose": "link", "Code": company.reset_code("bob")}
    assert code_of(company.office.browser().post("/login/oidc", json=body)) == "code_required"
    browser = company.office.person("b0b", body | {"FactorCode": recovery[0]})
    assert (who(browser), browser.get("/me/factors").json()["HasPassword"]) == ("bob", False)
    assert company.code_of("POST", "/login/passkey", body={"Credential": company.signed(passkey)}) == "passkey_invalid"
    assert code_of(browser.post("/me/totp", json=PROOF)) == "no_password"


def test_connecting_sign_on_needs_a_fresh_proof_and_tells_the_owner(company):
    office, browser, link = company.office, company.office.browser(), {"Purpose": "link"}
    browser.post("/login", json={"User": "bob", **PROOF})
    assert browser.post("/login/oidc", json=link).is_success, "the login itself is fresh"
    office.wait(601)
    assert code_of(browser.post("/login/oidc", json=link)) == "proof_required"
    assert code_of(browser.post("/login/oidc", json=link | {"Password": "not the password"})) == "login_failed"
    assert office.sign_on(browser, "b0b", link | PROOF, email="bob@example.org").status_code == 303
    assert "Single sign-on as" in company.alerts(company.bob)[0]


def test_sign_on_goes_on_working_with_a_factor_and_under_the_rule(new_company):
    """Rocket.Chat#42068"""
    company = new_company(oidc_allow_everybody=True)
    office, browser = company.office, company.office.browser()
    browser.post("/login", json={"User": "bob", **PROOF})
    office.sign_on(browser, "b0b", {"Purpose": "link"})
    company.add_app(company.ada)
    assert company.must("PUT", "/team/factors", company.ada, {"Required": "everybody"})["Missing"] == ["bob"]
    for each in (browser, office.person("b0b"), office.person("new")):
        assert each.get("/rooms").is_success
    company.add_app(company.bob)
    assert who(office.person("b0b")) == "bob"


def test_bots_tokens_and_hooks_go_on_working_under_the_rule(new_company):
    """mattermost#10527"""
    company = new_company()
    bot = company.must("POST", "/team/bots", company.ada, {"Name": "robot"})["Token"]
    token = company.must("POST", "/me/tokens", company.bob, {})["Token"]
    company.worker.create_rooms("a")
    hook = company.must("POST", "/rooms/a/hooks", company.bob, {})["URL"]
    company.add_app(company.ada)
    assert company.must("PUT", "/team/factors", company.ada, {"Required": "everybody"})["Missing"] == ["bob"]
    for _ in ("without a factor", "with one"):
        for each in (bot, token):
            company.must("POST", "/rooms/a", each, {"Message": "hello"})
        assert company.ask("POST", hook, body={"text": "hello"}).text == "ok"
        company.add_app(company.bob)


def test_under_the_rule_a_login_without_a_factor_can_only_set_one_up(company):
    assert company.code_of("PUT", "/team/factors", company.ada, {"Required": "everybody"}) == "own_factor_first"
    company.add_app(company.ada)
    company.worker.create_rooms("x")
    for _ in range(3):  # The fast path keeps a permit.
        company.must("POST", "/rooms/x", company.bob, {"Message": "secret"})
    with connect(f"ws://127.0.0.1:{company.worker.port}/ws", additional_headers=bearer(company.bob)) as stream:
        company.must("PUT", "/team/factors", company.ada, {"Required": "everybody"})
        assert frames_until_closed(stream)[1] == "1008 factor_required"
    answer = company.must("POST", "/login", body={"User": "bob", **PROOF})
    assert answer["FactorRequired"] is company.must("GET", "/me", company.bob)["FactorRequired"] is True
    before = company.state.applied_index
    for route, path in every_request():
        body = None if route.method == "GET" else {"Message": "hello"}
        if route.access.name == "USUAL" and not route.before_factor:
            assert company.code_of(route.method, path, company.bob, body) == "factor_required", route.request
    assert company.ask("POST", "/slack/api/conversations.list", company.bob).json()["ok"] is False
    assert company.code_of("GET", "/users", company.bob) == "factor_required"
    assert company.code_of("GET", "/team/profile", company.bob) is None
    assert not [each for each in company.must("GET", "/audit", company.ada) if each["ID"] > before]
    company.must("POST", "/logout", answer["Token"])
    company.add_app(company.bob)
    assert len(company.must("GET", "/rooms/x", company.bob)) == 3
    assert company.code_of("DELETE", "/me/totp", company.bob, PROOF) == "last_factor"


def test_a_rule_for_administrators_holds_from_a_promotion_on(company):
    company.add_passkey(company.ada)
    company.must("PUT", "/team/factors", company.ada, {"Required": "administrators"})
    assert company.code_of("GET", "/rooms", company.bob) is None
    company.must("PUT", "/users/bob/role", company.ada, {"Role": "admin"})
    assert company.code_of("PUT", "/team/factors", company.bob, {"Required": "nobody"}) == "factor_required"
    assert company.code_of("PUT", "/team/profile", company.bob, {"Closed": False}) == "factor_required"
    assert company.must("GET", "/team/factors", company.ada) == {"Required": "administrators", "Missing": ["bob"]}
