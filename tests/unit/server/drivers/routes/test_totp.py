"""Authenticator apps and recovery codes."""

from urllib.parse import parse_qs, urlsplit

import pytest

from raftchat.chat.accounts import factor_commands as acts
from raftchat.chat.accounts.factors import FREE_GUESSES_MAX
from raftchat.server.core.factors import codes
from raftchat.server.jobs.timer import accounts as account_duties
from tests.support.command_line import invoke
from tests.support.server.faults import plant
from tests.support.server.people import PASSWORD
from tests.support.stand_ins.authenticator import app_code, wrong_code
from tests.support.waiting import wait_for

PROOF = {"Password": PASSWORD}


def test_nothing_changes_until_the_first_code(company):
    begun = company.ask("POST", "/me/totp", company.bob, PROOF)
    secret, uri = begun.json()["Secret"], urlsplit(begun.json()["URI"])
    assert (begun.status_code, uri.scheme, parse_qs(uri.query)["secret"]) == (201, "otpauth", [secret])
    assert company.code_of("PUT", "/me/totp", company.bob, {"Code": wrong_code(secret)}) == "code_wrong"
    other = company.login("bob")
    assert len(company.must("PUT", "/me/totp", company.bob, {"Code": app_code(secret)})["RecoveryCodes"]) == 10
    refused = company.ask("POST", "/login", body={"User": "bob", **PROOF})
    assert (refused.status_code, refused.json()["code"]) == (401, "code_required")
    assert [company.code_of("GET", "/me", each) for each in (company.bob, other)] == [None, "token_invalid"]


def test_a_setup_expires(company):
    secret = company.must("POST", "/me/totp", company.bob, PROOF)["Secret"]
    company.office.wait(3601)
    assert company.code_of("PUT", "/me/totp", company.bob, {"Code": app_code(secret)}) == "totp_not_begun"


def test_codes_are_those_of_the_rfc_and_a_clock_may_be_one_step_off():
    secret = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"  # RFC 6238, appendix B
    steps = [codes.step_of(secret, "081 804", (1111111109 + 30 * off) * 1000) for off in range(-2, 3)]
    assert steps == [0, *[1111111109 // 30] * 3, 0]
    assert codes.step_of(secret, "０８１８０４", 1111111109_000)


def test_each_code_works_once_and_only_with_the_password(company):
    secret, recovery = company.add_app(company.bob)
    code = app_code(secret, 1)
    assert company.refusal("bob", Code=code, Password="not the password") == "login_failed"
    assert [company.refusal("bob", Code=code) for _ in range(2)] == [None, "code_used"]
    assert [company.refusal("bob", Code=f" {recovery[0].upper()} ") for _ in range(2)] == [None, "code_wrong"]
    assert company.must("GET", "/me/factors", company.bob)["RecoveryCodesLeft"] == 9
    assert "Unused codes: 9." in company.alerts(company.bob)[-1]
    new = company.must("POST", "/me/recovery-codes", company.bob, PROOF)["RecoveryCodes"]
    assert [company.refusal("bob", Code=each) for each in (recovery[1], new[0])] == ["code_wrong", None]
    assert recovery[2].replace("-", "").encode() not in company.state.encode().replace(b"-", b"")


@pytest.mark.slow
def test_guesses_are_limited_but_do_not_lock_the_owner_out(company):
    secret, recovery = company.add_app(company.bob)
    for _ in range(FREE_GUESSES_MAX):
        assert company.refusal("bob", Code=wrong_code(secret)) == "code_wrong"
        assert company.refusal("bob") == "code_required", "the right password does not clear the count"
    limited = company.ask("POST", "/login", body={"User": "bob", "Code": app_code(secret, 1), **PROOF})
    assert (limited.status_code, limited.json()["code"]) == (429, "too_many_codes")
    assert 50 < int(limited.headers["Retry-After"]) <= 60
    assert "entered 5 wrong codes" in company.alerts(company.bob)[-1]
    company.office.wait(61)
    assert company.refusal("bob", Code=wrong_code(secret)) == "code_wrong"
    company.office.wait(61)
    assert company.refusal("bob", Code=app_code(secret, 1)) == "too_many_codes", "the wait has doubled"
    login = company.login("bob", Code=recovery[0])
    company.must("PUT", "/me/password", login, {**PROOF, "NewPassword": PASSWORD})
    assert company.refusal("bob", Code=app_code(secret, 1)) is None


def test_the_log_limits_guesses_that_no_node_has_held_back(company):
    company.add_app(company.bob)
    bob = company.state.accounts.named("bob").id
    totp = company.state.factors.of(bob).totp
    for step in [0] * FREE_GUESSES_MAX + [totp.last_step + 1]:
        company.office.commit(acts.ProveTotp(bob, "", totp.id, step).command(), company.worker.raft.time_ms)
    assert "too_many_codes" in map(company.state.refusal, range(company.state.applied_index + 1))
    assert company.state.factors.of(bob).wrong_guesses(company.state.accounts.by_id[bob]) == FREE_GUESSES_MAX


@pytest.mark.parametrize(
    "route",
    [
        *("POST /me/totp", "DELETE /me/totp", "POST /me/recovery-codes", "POST /me/login-code"),
        *("POST /me/passkeys/options", "DELETE /me/passkeys/1"),
    ],
)
def test_a_change_needs_a_login_and_the_password(company, route):
    company.add_app(company.bob)
    token = company.must("POST", "/me/tokens", company.bob, {})["Token"]
    tries = (company.bob, {}), (company.bob, {"Password": "not the password"}), (token, PROOF)
    refusals = [company.code_of(*route.split(), *each) for each in tries]
    assert refusals == ["password_missing", "login_failed", "api_token"]


@pytest.mark.slow
def test_the_owner_and_the_audit_log_are_told_of_each_change(company):
    _, recovery = company.add_app(company.bob)
    company.must("DELETE", "/me/totp", company.bob, PROOF)
    added, removed = company.alerts(company.bob)
    assert "An authenticator app was set up for your account. The request came from 127.0.0.1." in added
    assert "was removed" in removed
    assert [act["What"] for act in company.must("GET", "/audit?contains=two-step", company.ada)] == [
        "add TOTP",
        "remove TOTP",
    ]
    assert company.refusal("bob") is None
    company.add_passkey(company.bob)
    assert company.refusal("bob", Code=recovery[0]) == "code_wrong", "they ended with the last factor"


@pytest.mark.slow
def test_an_administrator_is_the_way_back(company):
    company.add_app(company.bob)
    company.add_passkey(company.bob)
    token = company.must("POST", "/me/tokens", company.ada, {})["Token"]
    tries = ("bob", company.bob), ("bob", token), ("ada", company.ada)
    refusals = [company.code_of("DELETE", f"/users/{name}/factors", by) for name, by in tries]
    assert refusals == ["admin_only", "api_token", "own_factors"]
    assert company.must("GET", "/users/bob", company.ada)["SecondFactor"] is True
    company.must("DELETE", "/users/bob/factors", company.ada)
    assert company.code_of("GET", "/me", company.bob) == "token_invalid", "the lost device may have this login"
    assert "An administrator removed the second factors" in company.alerts(company.login("bob"))[-1]
    assert not company.state.factors.owners


def test_the_only_administrator_gets_back_in_on_the_nodes_machine(new_company, monkeypatch):
    """Rocket.Chat#18376"""
    company = new_company(local_admin=True)
    company.add_app(company.ada)
    assert company.refusal("ada") == "code_required"
    monkeypatch.delenv("RAFTCHAT_TOKEN", raising=False)
    assert invoke("factor", "remove", "ada", "--url", company.origin).exit_code == 0
    assert company.refusal("ada") is None


@pytest.mark.slow
def test_the_command_line_takes_each_kind_of_code(new_company, tmp_path):
    company = new_company()
    (tmp_path / "password").write_text(PASSWORD)
    arguments = "token", "login", "bob", "--url", company.origin, "--password-file", str(tmp_path / "password")
    recovery = company.add_passkey(company.bob).added["RecoveryCodes"]
    refused = invoke(*arguments)
    assert (refused.exit_code, "give --code" in refused.output) == (1, True)
    one_time = company.must("POST", "/me/login-code", company.bob, PROOF)["Code"]
    secret, _ = company.add_app(company.bob)
    tried = (one_time, one_time, app_code(secret, 1), recovery[0])
    assert [invoke(*arguments, "--code", code).exit_code for code in tried] == [0, 1, 0, 0]


def test_the_command_line_sets_up_an_app_and_forgives_a_typo(company, tmp_path, monkeypatch):
    (tmp_path / "password").write_text(PASSWORD)
    monkeypatch.setenv("RAFTCHAT_TOKEN", company.bob)
    makers, bob = iter((wrong_code, app_code)), company.state.accounts.named("bob").id
    monkeypatch.setattr("click.prompt", lambda *_, **__: next(makers)(company.state.factors.of(bob).unconfirmed.secret))
    done = invoke("factor", "add-app", "--url", company.origin, "--password-file", str(tmp_path / "password"))
    assert (done.exit_code, "This code is wrong" in done.output) == (0, True)
    assert company.refusal("bob", Code=done.output.split()[-1]) is None


def test_a_login_code_expires(company):
    company.add_passkey(company.bob)
    code = company.must("POST", "/me/login-code", company.bob, PROOF)["Code"]
    company.office.wait(601)
    assert company.refusal("bob", Code=code) == "code_wrong"


@pytest.mark.parametrize("keeps", [True, False])
def test_adding_an_app_keeps_the_saved_recovery_codes_or_says_that_they_ended(new_company, keeps):
    company = new_company()
    saved = company.add_passkey(company.bob).added["RecoveryCodes"]
    secret = company.must("POST", "/me/totp", company.bob, PROOF)["Secret"]
    body = {"Code": app_code(secret)} | ({} if keeps else {"KeepRecoveryCodes": False})
    answer = company.must("PUT", "/me/totp", company.bob, body)
    assert (len(answer["RecoveryCodes"]), answer["EndedRecoveryCodes"]) == ((0, 0) if keeps else (10, 10))
    assert ("recovery codes no longer work" in company.alerts(company.bob)[-1]) is not keeps
    assert company.refusal("bob", Code=saved[0]) == (None if keeps else "code_wrong")


def test_a_first_factor_gets_recovery_codes_also_if_it_asks_to_keep_them(company):
    secret = company.must("POST", "/me/totp", company.bob, PROOF)["Secret"]
    answer = company.must("PUT", "/me/totp", company.bob, {"Code": app_code(secret), "KeepRecoveryCodes": True})
    assert company.refusal("bob", Code=answer["RecoveryCodes"][0]) is None


def test_command_keeps_saved_recovery_codes_unless_new_ones_are_asked_for(new_company, tmp_path, monkeypatch):
    company = new_company()
    saved, bob = company.add_passkey(company.bob).added["RecoveryCodes"], company.state.accounts.named("bob").id
    (tmp_path / "password").write_text(PASSWORD)
    monkeypatch.setenv("RAFTCHAT_TOKEN", company.bob)
    monkeypatch.setattr("click.prompt", lambda *_, **__: app_code(company.state.factors.of(bob).unconfirmed.secret))
    command = "factor", "add-app", "--url", company.origin, "--password-file", str(tmp_path / "password")
    assert "still work" in invoke(*command).output
    assert company.refusal("bob", Code=saved[0]) is None
    assert "Keep these recovery codes" in invoke(*command, "--new-recovery-codes").output
    assert company.refusal("bob", Code=saved[1]) == "code_wrong"


def test_the_uri_percent_encodes_the_names_of_team_and_person():
    uri = urlsplit(codes.totp_uri("ABCD", "a b", "Acme Corp/C++"))
    assert uri.path == "/Acme%20Corp%2FC%2B%2B:a%20b"
    assert "&issuer=Acme%20Corp%2FC%2B%2B&" in uri.query


def test_error_in_one_security_alert_does_not_block_other_alerts(company, monkeypatch):
    ada = company.state.accounts.named("ada").id
    plant(monkeypatch, account_duties, "alert_text", lambda pending, _: pending.account == ada)
    for token in (company.ada, company.bob):
        company.add_app(token)
    wait_for("bob's is posted", lambda: [each.account for each in company.state.alerts.pending.values()] == [ada])
    assert company.must("GET", "/me/inbox/count", company.bob)["Unread"] == 1
    assert company.worker.raft.faults == ["Planted while posting a security alert"]
