"""Whose account a person of the provider gets, with which role, and for how long."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import httpx2
import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts import sign_on
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role
from raftchat.chat.accounts.profiles import SetProfile, set_profile
from raftchat.chat.accounts.renames import rename
from raftchat.chat.accounts.reset_links import create_link
from raftchat.config import Config
from raftchat.server.drivers.oidc.claims import Person
from raftchat.server.drivers.oidc.failures import Failed
from raftchat.server.drivers.oidc.provider import GOOGLE, Claims
from tests.support.rest import bearer
from tests.support.server.people import PASSWORD, member, register
from tests.support.server.sign_on import Office, code_of, who
from tests.support.stand_ins.oidc_provider import DISCOVERY, answer

NewOffice = Callable[..., Office]
ROOT = By(LOCAL_ADMIN, "")
LINK, RENEW = {"Purpose": "link"}, {"Purpose": "renew", "Return": "#/ops"}
HOUR_S = 3600


def imported(office: Office, name: str, code: str = "code") -> int:
    """An account without a password, with a reset link."""
    office.commit(accounts.register(name, "", Role.MEMBER, ROOT))
    account = office.state.applied_index
    office.commit(create_link(account, code, 1 << 60, ROOT))
    return account


def with_password(office: Office, name: str, **members: Any) -> httpx2.Client:
    register(office.worker, name, **members)
    browser = office.browser()
    assert browser.post("/login", json={"User": name, "Password": PASSWORD}).status_code == 200
    return browser


def test_same_name_and_address_with_another_sub_is_another_person(office: Office) -> None:
    """zulip#33096, Rocket.Chat#2424"""
    claims = {"preferred_username": "Ann", "email": "ann@example.org", "email_verified": True}
    assert who(office.person("0", **claims)) == "Ann"
    first = office.browser()
    assert office.sign_on(first, "1", **claims).headers["location"] == "../../#//sign-on/name_taken"
    assert (who(first), who(office.person("2", **claims))) == ("Ann-2", "Ann-3")


def test_administrator_gets_no_second_account_and_connects_her_own(new_office: NewOffice) -> None:
    office = new_office(oidc_admin_group="admins", oidc_only=True)
    alice, claims = with_password(office, "alice", Role="admin"), {"preferred_username": "alice", "groups": ["admins"]}
    for body in ({}, {"Invite": "made-up"}):
        assert code_of(office.sign_on(office.browser(), "1", body, **claims)) == "sign_on_has_account"
    assert len(office.state.accounts.by_id) == 1
    office.sign_on(alice, "1", LINK, **claims)
    assert who(office.person("1", **claims)) == "alice"


def test_name_with_address_of_an_unlinked_account_gets_neither_it_nor_a_second_one(office: Office) -> None:
    office.commit(set_profile(imported(office, "ann"), email="ann@example.org"))
    claims = {"preferred_username": "Ann", "email": "Ann@example.org", "email_verified": True}
    assert code_of(office.sign_on(office.browser(), "1", **claims)) == "sign_on_has_account"
    assert who(office.person("2", **claims | {"email": "other@example.org"})) == "Ann-2"
    assert who(office.person("1", LINK | {"Code": "code"}, **claims)) == "ann"


@pytest.mark.parametrize(("address", "outcome"), [("", None), ("another@example.org", "bob-2")])
def test_member_with_a_password_gets_no_second_account_unless_the_addresses_differ(
    office: Office, address: str, outcome: str | None
) -> None:
    bob, claims = with_password(office, "bob"), {"preferred_username": "bob", "email": "bob@example.org"}
    office.commit(set_profile(who(bob, "ID"), email=address))
    office.sign_on(first := office.browser(), "1", **claims)
    assert who(first) == outcome
    office.sign_on(bob, "1", LINK, **claims)
    assert who(office.person("1", **claims)) == "bob"


def test_members_invite_lets_no_namesake_sign_up(office: Office) -> None:
    root, ann = member(office.worker, "root", Role="admin"), member(office.worker, "ann")
    office.worker.client.put("/team/member-rights", json={"Invites": True}, headers=bearer(root)).raise_for_status()
    code = office.worker.client.post("/invites", json={}, headers=bearer(ann)).json()["URL"][-32:]
    refused = office.sign_on(office.browser(), "1", {"Invite": code}, preferred_username="root")
    assert code_of(refused) == "sign_on_has_account"


def test_administrators_invite_lets_her_namesake_sign_up_while_it_has_uses(office: Office) -> None:
    root = member(office.worker, "root", Role="admin")
    code = office.worker.client.post("/invites", json={"Uses": 1}, headers=bearer(root)).json()["URL"][-32:]
    assert who(office.person("1", {"Invite": code}, preferred_username="root")) == "root-2"
    refused = office.sign_on(office.browser(), "2", {"Invite": code}, preferred_username="root")
    assert code_of(refused) == "invite_used_up"


def test_account_of_a_leaver_keeps_no_namesake_out(office: Office) -> None:
    office.commit(accounts.disable(who(with_password(office, "bob"), "ID"), ROOT))
    assert who(office.person("1", preferred_username="bob")) == "bob-2"


def test_changed_name_and_address_keep_the_account_and_reach_the_profile(office: Office) -> None:
    account = who(office.person("1", preferred_username="ann", name="Ann Lee", email="ann@example.org"), "ID")
    office.commit(set_profile(account, display_name="Annie"))
    office.person("1", preferred_username="ann", name="Ann Lee", email="ann@example.org")
    assert office.state.profiles.of(account).display_name == "Annie", "her own choice stays"
    married = office.person("1", preferred_username="aberg", name="Ann Berg", email="berg@example.org")
    profile = office.state.profiles.of(account)
    assert (who(married), profile.display_name, profile.email) == ("ann", "Ann Berg", "berg@example.org")


def test_same_sub_counts_at_the_former_issuer_but_at_no_other(new_office: NewOffice) -> None:
    office = new_office(oidc_former_issuer="https://old.example.org")
    for name, sub, issuer in (("ann", "1", "https://old.example.org"), ("bob", "2", "https://other.example.org")):
        office.commit(sign_on.Import(imported(office, name, name), issuer, sub).command())
    assert [who(office.person(sub, preferred_username="new")) for sub in "12"] == ["ann", "new"]
    assert office.state.sign_on.identities[who(office.person("1"), "ID")].issuer == office.provider.issuer


@pytest.mark.parametrize(("sub", "email"), [("1", "Ann@example.org"), ("f81d4fae-7dec-11d0-a765", "new@example.org")])
def test_person_linked_to_an_unconfigured_issuer_gets_no_second_account(office: Office, sub: str, email: str) -> None:
    office.commit(sign_on.Import(ann := imported(office, "ann", "ann"), "https://old.example.org", sub).command())
    office.commit(SetProfile(ann, email="ann@example.org").command())
    assert code_of(office.sign_on(office.browser(), sub, email=email)) == "sign_on_unavailable"
    assert list(office.state.sign_on.identities) == [ann]


def test_account_is_linked_by_logging_in_to_both(office: Office) -> None:
    """Rocket.Chat#20505"""
    browser = with_password(office, "ann")
    assert "prompt=login" in office.begin(browser, **LINK)
    assert office.sign_on(browser, "1", LINK, preferred_username="alee").status_code == 303
    assert who(browser) == who(office.person("1")) == "ann"
    own = browser.get("/me/sign-on").json()
    assert (own["Linked"], own["HasPassword"], round(own["ExpiresIn"] / HOUR_S)) == (True, True, 24)
    assert office.worker.call(office.state.audit.records)[-1].what == "link sign-on"


def test_only_a_live_login_from_the_own_page_links(office: Office) -> None:
    browser = with_password(office, "ann")
    token = browser.post("/me/tokens", json={}).json()["Token"]
    assert code_of(office.browser().post("/login/oidc", json=LINK)) == "login_required"
    assert code_of(office.browser().post("/login/oidc", json=LINK, headers=bearer(token))) == "api_token"
    foreign = {"Origin": "https://example.org"}
    assert code_of(browser.post("/login/oidc", json=LINK, headers=foreign)) == "origin_forbidden"
    query = office.provider.authorize(office.begin(browser, **LINK), "1")
    browser.post("/logout")
    assert code_of(browser.get("/login/oidc/callback", params=query)) == "sign_on_expired"
    assert not office.state.sign_on.identities


def test_reset_link_links_once_even_after_a_first_sign_on_made_another_account(office: Office) -> None:
    imported(office, "ann")
    early, late = office.person("1", preferred_username="ann"), office.browser()
    query = office.provider.authorize(office.begin(late, **LINK, Code="code"), "2")
    assert who(office.person("1", LINK | {"Code": "code"})) == who(office.person("1")) == "ann"
    assert who(early) is None
    assert office.worker.call(office.state.audit.records)[-1].what == "log in by reset link and move sign-on from ann-2"
    assert code_of(late.get("/login/oidc/callback", params=query)) == "reset_link_invalid"


def test_reset_link_ends_the_old_password_also_if_it_links(new_office: NewOffice) -> None:
    """Else a thief stays in, and whoever gets an administrator to open their own link becomes one."""
    office = new_office(oidc_admin_group="admins")
    eve = with_password(office, "eve")
    office.commit(create_link(who(eve, "ID"), "code", 1 << 60, ROOT))
    assert who(office.person("1", LINK | {"Code": "code"}, groups=["admins"]), "Role") == "admin"
    assert eve.post("/login", json={"User": "eve", "Password": PASSWORD}).status_code == 401


def test_disabled_person_stays_out_also_with_a_link_to_another_account(office: Office) -> None:
    office.commit(accounts.disable(who(office.person("1"), "ID"), ROOT))
    imported(office, "ann")
    for body in ({}, LINK | {"Code": "code"}):
        assert code_of(office.sign_on(office.browser(), "1", body)) == "account_disabled"


@pytest.mark.slow
def test_unlinked_or_deleted_account_is_not_found_again(office: Office) -> None:
    root = member(office.worker, "root", Role="admin")
    ann, bob = office.person("1", preferred_username="ann"), office.person("2", preferred_username="bob")
    old_id = who(bob, "ID")
    assert code_of(bob.delete("/users/ann/sign-on")) == "admin_only"
    for path in ("/users/ann/sign-on", "/users/bob"):
        assert office.worker.client.delete(path, headers=bearer(root)).status_code == 204
    assert (who(ann), who(office.person("1", preferred_username="ann"))) == (None, "ann-2")
    assert who(office.person("2"), "ID") > old_id


@pytest.mark.slow
def test_administrators_group_counts_at_each_login(new_office: NewOffice, caplog: pytest.LogCaptureFixture) -> None:
    """Rocket.Chat#15225, #17466"""
    office = new_office(oidc_admin_group="admins")
    ann, bob = office.person("1", groups=["admins"]), office.person("2", groups=["admins-not"])
    assert (who(ann, "Role"), who(bob, "Role")) == ("admin", "member")
    office.person("1", groups=[])
    assert who(ann, "Role") == "admin"
    assert "The last administrator is not in --oidc-admin-group" in caplog.text
    link = ann.post(f"/users/{who(bob)}/reset-link").json()["URL"]
    office.person("2", user_info={"groups": "admins"})
    office.sign_on(ann, "1", RENEW)
    assert (who(ann, "Role"), who(bob, "Role")) == ("member", "admin")
    assert code_of(ann.post("/login/reset/check", json={"Code": link[-32:]})) == "reset_link_invalid"


def test_roles_stay_without_an_administrators_group(office: Office) -> None:
    member(office.worker, "root", Role="admin")
    office.commit(accounts.set_role(who(office.person("1"), "ID"), Role.ADMIN, ROOT))
    assert who(office.person("1", groups=[]), "Role") == "admin"


def test_claims_come_from_the_token_and_user_info_together(new_office: NewOffice) -> None:
    office = new_office(auth="required", oidc_allowed_groups=["staff"])
    profile = {"preferred_username": "ann", "name": "Ann Lee", "email": "ann@example.org", "email_verified": False}
    ann = office.person("1", user_info=profile, groups=["staff"])
    assert (who(ann), office.state.profiles.of(who(ann, "ID")).display_name) == ("ann", "Ann Lee")
    assert code_of(office.sign_on(office.browser(), "1", groups=["former staff"])) == "sign_on_not_admitted"


DOMAIN = Config(oidc_allowed_domains=["Example.org"])
AT_GOOGLE = Config(oidc_allowed_domains=["example.org"], oidc_issuer=GOOGLE)
ROLES = Config(oidc_allowed_groups=["chat"], oidc_groups_claim="realm_access.roles")
VERIFIED = {"email": "ann@EXAMPLE.org", "email_verified": True}


@pytest.mark.parametrize(
    ("config", "id_token", "user_info", "refusal"),
    [
        (DOMAIN, {}, VERIFIED, ""),
        (DOMAIN, VERIFIED | {"email_verified": "false"}, {}, "email_verified is not true"),
        (DOMAIN, {"email": "ann@example.org"}, VERIFIED | {"email": "ann@example.com"}, "email_verified is not true"),
        (DOMAIN, VERIFIED | {"email": "ann@notexample.org"}, {}, "no allowed domain"),
        (DOMAIN, VERIFIED | {"email": "ann@example.org@example.com"}, {}, "no allowed domain"),
        (AT_GOOGLE, VERIFIED | {"hd": "example.org"}, {}, ""),
        (AT_GOOGLE, VERIFIED, {}, "private Google account"),
        (ROLES, {"realm_access": {"roles": ["chat"]}}, {}, ""),
        (ROLES, {"_claim_names": {"groups": "src1"}}, {}, "too many groups"),
    ],
)
def test_who_is_admitted(config: Config, id_token: dict[str, Any], user_info: dict[str, Any], refusal: str) -> None:
    person = Person(Claims({"sub": "1"} | id_token, user_info), config)
    if refusal:
        with pytest.raises(Failed) as failed:
            person.require_admitted()
        assert refusal in failed.value.reason
    else:
        person.require_admitted()


@pytest.mark.parametrize(
    ("claims", "name"),
    [
        ({"preferred_username": "ann.lee@example.org"}, "ann.lee"),
        ({"preferred_username": "аnn", "email": "lee@example.org"}, "lee"),
        ({"preferred_username": 7, "given_name": "Ann\u202e", "family_name": "Lee"}, "Ann Lee"),
        ({"preferred_username": "x" * 100_000}, "x" * 40),
        ({"preferred_username": "..", "name": "\ud800"}, "person"),
    ],
)
def test_any_claims_give_a_valid_account_name(claims: dict[str, Any], name: str) -> None:
    assert next(Person(Claims({"sub": "1"} | claims, {}), Config()).account_names()) == name


@pytest.mark.slow
def test_login_is_renewed_in_place_and_a_leaver_is_out_within_a_day(new_office: NewOffice) -> None:
    """keycloak#37981: the provider tells nobody that it has disabled a person."""
    office = new_office(oidc_allowed_groups=["staff"])
    ann, leaver = (office.person(sub, preferred_username=sub, groups=["staff"]) for sub in ("ann", "leaver"))
    session = who(ann, "Session")["ID"]
    assert round(ann.get("/me/sign-on").json()["RenewIn"] / HOUR_S) == 12
    office.wait(13 * HOUR_S)
    assert ann.get("/me/sign-on").json()["RenewIn"] == 0
    assert "prompt=none" in office.begin(ann, **RENEW)
    assert office.sign_on(ann, "ann", RENEW, groups=["staff"]).headers["location"] == "../../#/ops"
    assert office.sign_on(leaver, "leaver", RENEW, groups=[]).headers["location"] == "../../#/ops"
    office.wait(12 * HOUR_S)
    office.person("somebody", groups=["staff"])  # Expired sessions are dropped.
    assert (who(ann, "Session")["ID"], who(leaver)) == (session, None)
    office.wait(13 * HOUR_S)
    assert who(ann) is None
    office.sign_on(ann, "ann", RENEW, groups=["staff"])
    assert who(ann) == "ann"


def test_renewal_neither_changes_nor_creates_an_account(office: Office) -> None:
    ann, guest = office.person("1", preferred_username="ann"), office.browser()
    office.person("2", preferred_username="bob")
    for browser, sub in ((ann, "2"), (ann, "3"), (guest, "3")):
        office.sign_on(browser, sub, RENEW)
    assert (who(ann), who(guest), len(office.state.accounts)) == ("ann", None, 2)


def test_provider_that_is_down_ends_no_login(office: Office) -> None:
    ann = office.person("1", preferred_username="ann")
    office.provider.faults[DISCOVERY] = lambda handler: answer(handler, 503, b"")
    office.wait(13 * HOUR_S)
    assert code_of(ann.post("/login/oidc", json=RENEW)) == "sign_on_unavailable"
    assert who(ann) == "ann"


def test_passwords_can_be_turned_off_except_for_administrators(new_office: NewOffice) -> None:
    office = new_office(oidc_only=True)
    root = with_password(office, "root", Setup="setup")
    office.commit(accounts.register("bob", office.state.accounts.by_id[who(root, "ID")].password_hash))
    invite, link = root.post("/invites", json={}).json()["URL"][-32:], root.post("/users/bob/reset-link").json()["URL"]
    guest = office.browser()
    for refused in (
        guest.post("/login", json={"User": "bob", "Password": PASSWORD}),
        guest.post("/login/reset", json={"Code": link[-32:], "Password": PASSWORD}),
        register(office.worker, "eve"),
        register(office.worker, "eve", Invite=invite),
    ):
        assert code_of(refused) == "passwords_off"
    assert code_of(register(office.worker, "eve", Role="admin")) == "login_required"
    assert code_of(guest.post("/login", json={"User": "bob", "Password": "a wrong one"})) == "login_failed"
    assert who(office.person("1", LINK | {"Code": link[-32:]})) == "bob"
    assert guest.get("/web/settings.json").json()["SignOn"] == {"Label": "", "Only": True}


def test_roles_may_be_the_keys_of_an_object(new_office: NewOffice) -> None:
    """As Zitadel sends them."""
    claim = "urn:zitadel:iam:org:project:roles"
    office = new_office(oidc_groups_claim=claim, oidc_admin_group="admins")
    assert who(office.person("1", user_info={claim: {"admins": {"2019": "example.org"}}}), "Role") == "admin"
    assert who(office.person("2", user_info={claim: {"admins": False}}), "Role") == "member"


def test_renamed_account_keeps_its_sign_on_and_nobody_else_gets_its_former_name(office: Office) -> None:
    claims = {"preferred_username": "ann", "email": "ann@example.org", "email_verified": True}
    before = office.person("1", **claims)
    office.commit(rename(who(before, "ID"), "noor", ROOT))
    assert [who(before), who(office.person("1", **claims))] == ["noor", "noor"]
    assert who(office.person("2", **claims | {"email": "other@example.org"})) == "ann-2"


def test_sign_on_creates_no_second_account_under_a_renamed_accounts_former_name(office: Office) -> None:
    office.commit(rename(who(with_password(office, "bob"), "ID"), "robert", ROOT))
    assert code_of(office.sign_on(office.browser(), "1", preferred_username="bob")) == "sign_on_has_account"
