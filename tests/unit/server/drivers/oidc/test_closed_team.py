"""Without a rule, single sign-on lets only people with an account or an invite into a closed team."""

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.team.commands import set_closed
from tests.support.server.company import new_company
from tests.support.server.sign_on import code_of, opened, who

__all__ = ["new_company"]


def invite(company, token="", **wish):
    return company.must("POST", "/invites", token or company.ada, wish)["URL"].rpartition("/")[2]


@pytest.mark.parametrize("level", [6, 7])
def test_newcomer_needs_an_invite_once(new_company, level, caplog):
    company = new_company(level=level)
    office, code = company.office, invite(company, Uses=1)
    assert code_of(office.sign_on(office.browser(), "zoe")) == "sign_on_invite_required"
    assert "--oidc-allow-everybody" in caplog.text
    assert code_of(office.sign_on(office.browser(), "zoe", {"Invite": "wrong"})) == "invite_invalid"
    office.person("zoe", {"Invite": code}, preferred_username="zoe")
    assert code_of(office.sign_on(office.browser(), "eve", {"Invite": code})) == "invite_used_up"
    assert who(office.person("zoe")) == "zoe"


def test_members_invite_admits_by_sign_on_and_gives_its_private_room(new_company):
    company = new_company()
    company.must("PUT", "/team/member-rights", company.ada, {"Invites": True})
    company.must("PUT", "/rooms/plans", company.bob, {"Private": True})
    zoe = company.office.person("zoe", {"Invite": invite(company, company.bob, Rooms=["plans"])})
    assert zoe.post("/rooms/plans", json={"Message": "hello"}).status_code == 201


def test_invite_for_external_people_makes_no_member(new_company):
    company = new_company()
    office, code = company.office, invite(company, Role="external")
    assert code_of(office.sign_on(office.browser(), "eve", {"Invite": code})) == "sign_on_invite_required"


@pytest.mark.parametrize("settings", [{"oidc_allow_everybody": True}, {"oidc_admin_group": "staff"}])
def test_option_admits_without_an_invite(new_company, settings):
    office = new_company(**settings).office
    assert who(office.person("zoe", preferred_username="zoe", groups=["staff"])) == "zoe"


def test_stranger_gets_no_account_before_the_setup(tmp_path):
    with opened(tmp_path, is_lenient=False) as office:
        assert code_of(office.sign_on(office.browser(), "eve")) == "sign_on_invite_required"
        office.commit(set_closed(By(LOCAL_ADMIN, "root"), closed=False))
        assert who(office.person("eve", preferred_username="eve")) == "eve"
