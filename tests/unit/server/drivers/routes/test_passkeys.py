"""Passkeys, with a stand-in that also does what no browser would. tests/browser/ has Chromium's authenticator."""

from copy import deepcopy
from types import SimpleNamespace

import pytest

from raftchat.chat.attention.push import AddDevice
from raftchat.server.core.factors import passkeys
from raftchat.server.jobs.domain.former_users import users_of
from tests.support.server.people import PASSWORD
from tests.support.stand_ins.authenticator import PRESENT, Passkey

PROOF = {"Password": PASSWORD}
SHARED, N1, N2 = "https://chat.example.org", "https://n1.chat.example.org", "https://n2.chat.example.org"


def tried(company, answer, origin=None):
    """Who got in, or the code of the refusal."""
    result = company.ask("POST", "/login/passkey", body={"Credential": answer}, origin=origin).json()
    return result.get("User") or result["code"]


@pytest.mark.slow
def test_a_passkey_logs_in_alone_and_only_the_first_factor_brings_recovery_codes(company):
    first, second = company.add_passkey(company.bob), company.add_passkey(company.bob)
    assert (len(first.added["RecoveryCodes"]), "RecoveryCodes" in second.added) == (10, False)
    assert tried(company, company.signed(second)) == "bob"
    listed = company.must("GET", "/me/factors", company.bob)["Passkeys"]
    assert [(each["Site"], bool(each["UsedAt"])) for each in listed] == [("localhost", False), ("localhost", True)]
    assert "The passkey “laptop” was added" in company.alerts(company.bob)[0]
    assert [company.refusal("bob", Code=code) for code in (None, "123456", first.added["RecoveryCodes"][0])] == [
        *("code_required", "code_wrong", None)
    ]


@pytest.mark.parametrize("counts", [(0, 0, 0), (7, 7, 7), (7, 9, 2)])
def test_a_synced_passkey_need_not_count_upwards(company, counts):
    """securo#534"""
    passkey = company.add_passkey(company.bob, Passkey(counts[0]))
    for passkey.count in counts[1:]:
        assert tried(company, company.signed(passkey)) == "bob"


def test_a_challenge_works_once_and_not_for_long(company):
    passkey = company.add_passkey(company.bob)
    options = company.must("POST", "/login/passkey/options")["Options"]
    answer = passkey.get(options, company.origin)
    assert [tried(company, each) for each in (answer, answer, passkey.get(options, company.origin))] == [
        *("bob", "passkey_invalid", "passkey_invalid")
    ]
    late = company.signed(passkey)
    company.office.wait(330)
    assert [tried(company, late), tried(company, answer)] == ["passkey_invalid"] * 2


@pytest.mark.slow
def test_a_challenge_waits_for_the_key_that_an_imported_cluster_gets_after_its_start(company, monkeypatch):
    async def key_arrives(_):
        team.setup_code = "of the first leader"

    passkey, team = company.add_passkey(company.bob), company.state.team
    team.setup_code = ""
    monkeypatch.setattr(passkeys, "asyncio", SimpleNamespace(sleep=key_arrives))
    answer = company.signed(passkey)
    assert team.setup_code, "the request has not waited"
    assert tried(company, answer) == "bob"


def test_only_this_clusters_challenge_for_this_purpose_counts(company):
    passkey = company.add_passkey(company.bob)
    login = company.must("POST", "/login/passkey/options")["Options"]
    adding = company.must("POST", "/me/passkeys/options", company.bob, PROOF)["Options"]
    changed = login["challenge"][:20] + "AB"[login["challenge"][20] == "A"] + login["challenge"][21:]
    for challenge in (adding["challenge"], changed, ""):
        assert tried(company, passkey.get(login | {"challenge": challenge}, company.origin)) == "passkey_invalid"
    other_login = company.login("bob", Code=passkey.added["RecoveryCodes"][0])
    # Only the login that gave the password may add one.
    for token, options in (company.bob, adding | {"challenge": login["challenge"]}), (other_login, adding):
        body = {"Credential": Passkey().create(options, company.origin)}
        assert company.code_of("POST", "/me/passkeys", token, body) == "passkey_invalid"
    twice = [{"Credential": Passkey().create(adding, company.origin)} for _ in range(2)]
    assert [company.code_of("POST", "/me/passkeys", company.bob, body) for body in twice] == [None, "passkey_invalid"]


def test_a_wrong_origin_lets_nobody_in(new_company):
    company = new_company(public_urls=(SHARED, N1, N2), allow_origins=("https://other.example.org",))
    passkey = company.add_passkey(company.bob, origin=N1)
    assert [tried(company, company.signed(passkey, each), each) for each in (SHARED, N1, N2)] == ["bob"] * 3
    for evil in ("https://evil.chat.example.org", "https://chat.example.org.evil.test", "http://chat.example.org"):
        options = company.must("POST", "/login/passkey/options", origin=SHARED)["Options"]
        # Whoever relays the answer chooses the headers.
        assert tried(company, passkey.get(options, evil), SHARED) == "passkey_invalid"
        assert tried(company, passkey.get(options, evil), evil) in ("passkey_invalid", "passkeys_unavailable")
    assert tried(company, company.signed(passkey, "https://evil.test"), "https://evil.test") == "passkey_invalid"
    foreign = company.worker.client.post("/login/passkey/options", headers={"Origin": "https://other.example.org"})
    assert foreign.json()["code"] == "origin_forbidden"


def test_a_removed_passkey_and_a_disabled_or_deleted_account_let_nobody_in(company):
    removed, kept = company.add_passkey(company.bob), company.add_passkey(company.bob)
    answer = company.signed(removed)
    company.must("DELETE", f"/me/passkeys/{removed.added['ID']}", company.bob, PROOF)
    assert company.code_of("DELETE", f"/me/passkeys/{kept.added['ID']}", company.ada, PROOF) == "passkey_not_found"
    assert tried(company, answer) == "passkey_invalid"
    company.must("POST", "/users/bob/disable", company.ada)
    assert tried(company, company.signed(kept)) == "account_disabled"
    company.must("DELETE", "/users/bob", company.ada)
    company.account("bob", company.ada)
    assert tried(company, company.signed(kept)) == "passkey_invalid"


def test_another_key_and_a_person_who_was_not_verified_are_refused(company):
    passkey, forged = company.add_passkey(company.bob), Passkey()
    forged.id = passkey.id
    assert tried(company, company.signed(forged)) == "passkey_invalid"
    assert tried(company, company.signed(passkey, flags=PRESENT)) == "passkey_invalid"
    options = company.must("POST", "/me/passkeys/options", company.ada, PROOF)["Options"]
    for answer, code in (
        (forged.create(options, company.origin), "passkey_exists"),
        (Passkey().create(options, company.origin, PRESENT), "passkey_invalid"),
    ):
        assert company.code_of("POST", "/me/passkeys", company.ada, {"Credential": answer}) == code


@pytest.mark.slow
def test_malformed_answers_are_refused(company):
    passkey = company.add_passkey(company.bob)
    options = company.must("POST", "/me/passkeys/options", company.bob, PROOF)["Options"]
    answers = {"/login/passkey": company.signed(passkey), "/me/passkeys": Passkey().create(options, company.origin)}
    for path, good in answers.items():
        for field in (*good, *good["response"]):
            for value in (None, 7, [], {}, "", "AAAA", "é"):
                bad = deepcopy(good)
                (bad if field in good else bad["response"])[field] = value
                code = company.code_of("POST", path, company.bob, {"Credential": bad})
                assert code == "passkey_invalid", (path, field, value)


@pytest.mark.parametrize("origin", ["http://chat.example.org", "https://10.0.0.1", "http://127.0.0.1", "https://[::1]"])
def test_plain_http_and_addresses_are_refused_with_the_reason(company, origin):
    assert company.code_of("POST", "/login/passkey/options", origin=origin) == "passkeys_unavailable"


def test_a_thiefs_passkey_is_listed_after_a_reset_and_can_be_revoked(new_company):
    company = new_company(level=6)  # From level 7 on, the reset suspends it.
    passkey = company.add_passkey(company.bob)
    company.must("PUT", "/users/bob/password", company.ada, PROOF)
    (grant,) = company.must("GET", "/users/bob/grants", company.ada)
    assert (grant["Description"], "reset" in grant["StoppedBy"]) == ('Passkey "laptop"', False)
    thief = company.must("POST", "/login/passkey", body={"Credential": company.signed(passkey)})["Token"]
    company.must("DELETE", f"/team/grants/{grant['ID']}", company.ada)
    assert company.code_of("GET", "/me", thief) == "token_invalid"
    assert tried(company, company.signed(passkey)) == "passkey_invalid"
    own = company.add_passkey(company.ada)
    assert company.code_of("DELETE", f"/team/grants/passkey-{own.added['ID']}", company.ada) == "own_factors"


@pytest.mark.parametrize("origin", [SHARED, N1])
def test_passkeys_and_devices_are_listed_as_users_of_their_domain(new_company, origin):
    company = new_company(public_urls=(origin,))
    company.add_passkey(company.bob, origin=origin)
    session = next(iter(company.state.accounts.named("ada").sessions.values()))
    device = AddDevice(f"{company.origin}/push", "k", "s", f"{origin}/", session=(session.account.id, session.id))
    company.office.commit(device.command())
    listed = [user.text for user in users_of(company.state, "chat.example.org")]
    assert listed == ["a passkey of bob", "notifications on a device of ada"]
    assert users_of(company.state, "example.org") == []
