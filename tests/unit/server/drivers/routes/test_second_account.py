"""An external person gets no second account, as a member, by single sign-on."""

import pytest

from tests.support.server.people import PASSWORD
from tests.support.server.sign_on import code_of, who


@pytest.fixture
def company(new_company):
    company = new_company(oidc_allow_everybody=True)
    company.eve = company.account("eve", company.ada, Role="external")
    return company


def browser_of_eve(company):
    (browser := company.office.browser()).post("/login", json={"User": "eve", "Password": PASSWORD})
    return browser


def refusal(company, sub, browser=None, **claims):
    before = len(company.state.accounts.by_id)
    code = code_of(company.office.sign_on(browser or company.office.browser(), sub, **claims))
    assert len(company.state.accounts.by_id) == before
    return code


@pytest.mark.parametrize("is_disabled", [False, True])
def test_first_sign_on_with_the_name_or_email_of_an_external_account_is_refused(company, is_disabled):
    company.must("PUT", "/users/eve/profile", company.ada, {"Email": "e.adams@example.org"})
    if is_disabled:
        company.must("POST", "/users/eve/disable", company.ada)
    for claims in ({"preferred_username": "Eve"}, {"email": "eve@example.org"}, {"email": "E.Adams@example.org"}):
        assert refusal(company, "1234", **claims) == "sign_on_external"


def test_a_browser_that_is_logged_in_as_an_external_person_gets_no_new_account(company):
    assert refusal(company, "1234", browser_of_eve(company)) == "sign_on_other_person"


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/users/eve/sign-on", "/users/eve"], ids=["unlinked", "deleted"])
def test_sign_on_identity_of_an_unlinked_or_deleted_external_account_cannot_sign_up(company, path):
    company.office.sign_on(browser_of_eve(company), "1234", {"Purpose": "link"})
    company.alerts(company.eve)
    company.must("DELETE", path, company.ada)
    assert refusal(company, "1234") == "sign_on_external"
    assert who(company.office.person("1234", {"Purpose": "link", "Code": company.reset_code("bob")})) == "bob"
    assert not company.state.sign_on.barred


def test_a_colleague_with_the_name_of_a_connected_external_person_gets_an_account(company):
    company.office.sign_on(browser_of_eve(company), "1234", {"Purpose": "link"})
    assert who(company.office.person("5678", preferred_username="eve")) == "eve-2"
    assert company.alerts(company.ada) == []


@pytest.mark.slow
@pytest.mark.parametrize("is_barred", [False, True])
def test_only_a_member_invite_lets_a_suspected_external_person_sign_up(company, is_barred):
    if is_barred:
        company.office.sign_on(browser_of_eve(company), "1234", {"Purpose": "link"})
        company.alerts(company.eve)
        company.must("DELETE", "/users/eve/sign-on", company.ada)
    external, member = (
        company.must("POST", "/invites", company.ada, {"Role": role, "Uses": 1})["URL"][-32:]
        for role in ("external", "member")
    )
    company.must("PUT", "/team/member-rights", company.ada, {"Invites": True})
    of_colleague = company.must("POST", "/invites", company.bob, {})["URL"][-32:]
    for code in (external, of_colleague, "0" * 32):
        assert refusal(company, "1234", body={"Invite": code}, preferred_username="eve") == "sign_on_external"
    assert who(company.office.person("1234", {"Invite": member}, preferred_username="eve")) == "eve-2"
    assert "account @eve-2" in company.alerts(company.ada)[-1]
    assert refusal(company, "5678", body={"Invite": member}, preferred_username="eve") == "invite_used_up"


@pytest.mark.slow
def test_administrators_are_told_of_a_sign_up_unless_an_allowed_group_is_required(company):
    company.office.person("1234", preferred_username="stranger")
    (told,) = company.alerts(company.ada)
    assert "member's account @stranger" in told
    object.__setattr__(company.worker.config, "oidc_allowed_groups", ("staff",))
    company.office.person("5678", groups=["staff"])
    assert company.alerts(company.ada) == [told]
    invite = {"Invite": company.must("POST", "/invites", company.ada, {"Role": "member"})["URL"][-32:]}
    company.office.person("9012", invite, groups=["staff"], preferred_username="eve")
    assert "account @eve-2" in company.alerts(company.ada)[-1]
