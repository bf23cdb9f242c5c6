"""A reset leaves a thief neither a passkey, a sign-on nor an address, and the owner gets back in."""

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, set_password
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.cluster.join_tokens import CreateToken
from tests.support.server.mail import YAN, ZOE, mailed
from tests.support.server.people import PASSWORD, login
from tests.support.server.sign_on import code_of, who

__all__ = ["mailed"]


@pytest.fixture
def company(new_company):
    return new_company()


def reset(company, name="bob"):
    company.must("PUT", f"/users/{name}/password", company.ada, {"Password": PASSWORD})


def passkey_refusal(company, passkey):
    return company.code_of("POST", "/login/passkey", body={"Credential": company.signed(passkey)})


@pytest.mark.slow
def test_passkey_counts_only_beside_the_new_password_which_confirms_it(company):
    own, thiefs = company.add_passkey(company.bob), company.add_passkey(company.bob)
    reset(company)
    assert [passkey_refusal(company, each) for each in (own, thiefs)] == ["passkey_suspended"] * 2
    assert company.refusal("bob") == "code_required", "the reset has not weakened the account"
    bob = company.login("bob", Passkey=company.signed(own))
    assert [passkey_refusal(company, each) for each in (own, thiefs)] == [None, "passkey_suspended"]
    assert "yours are suspended" in company.alerts(bob)[-1]
    (listed,) = company.must("GET", "/me/grants", bob)
    assert company.code_of("DELETE", f"/team/grants/passkey-{own.added['ID']}", bob) == "admin_only"
    company.must("DELETE", f"/team/grants/{listed['ID']}", bob)
    assert passkey_refusal(company, thiefs) == "passkey_invalid"


def test_reset_link_confirms_the_passkey_that_is_used_with_it(company):
    passkey = company.add_passkey(company.bob)
    body = {"Code": company.reset_code("bob"), "Password": PASSWORD, "Passkey": company.signed(passkey)}
    assert "SuspendedGrants" not in company.must("POST", "/login/reset", body=body)
    assert passkey_refusal(company, passkey) is None


def test_api_token_confirms_nothing_and_a_suspended_hook_names_the_remedy(company):
    company.must("PUT", "/rooms/ops", company.bob, {"Private": True})
    hook = company.must("POST", "/rooms/ops/hooks", company.bob, {})
    reset(company)
    refused = company.ask("POST", "/" + hook["URL"].split("/", 3)[3], body={"text": "alert"}).json()
    assert refused["code"] == "hook_suspended"
    assert f"user confirm hook-{hook['ID']}" in refused["detail"]
    token = company.must("POST", "/me/tokens", company.login("bob"), {})["Token"]
    assert company.code_of("POST", f"/team/grants/hook-{hook['ID']}/confirm", token) == "api_token"
    for id in ("x", "hook-1", "invite-1", "token-"):
        assert company.code_of("POST", f"/team/grants/{id}/confirm", company.ada) == "grant_not_found"


def test_suspended_sign_on_is_refused_until_a_reset_link_connects_it(new_company):
    company = new_company(oidc_allowed_groups=("staff",))
    office = company.office
    office.person("zoe", preferred_username="zoe", groups=["staff"])
    reset(company, "zoe")
    assert code_of(office.sign_on(office.browser(), "zoe", groups=["staff"])) == "sign_on_suspended"
    office.person("zoe", {"Purpose": "link", "Code": company.reset_code("zoe")}, groups=["staff"])
    assert who(office.person("zoe", groups=["staff"])) == "zoe"


def test_reset_ends_the_join_tokens_of_an_administrator(company):
    ada = company.state.accounts.named("ada").id
    company.office.commit(CreateToken("1" * 64, ada).command())
    assert company.state.join_tokens.tokens
    reset(company, "ada")
    assert not company.state.join_tokens.tokens


def reset_by_root(mailed, name):
    id = mailed.account(name)
    hash = mailed.state.accounts.by_id[id].password_hash
    mailed.commit(set_password(id, hash, if_password=None, by=By(LOCAL_ADMIN, "")))


def forget(mailed, name):
    """Return the code of the link that is mailed, if there is one."""
    before = len(mailed.server.mails)
    assert mailed.ask("POST", "/login/forgot", body={"User": name}).status_code == 202
    mailed.settle()
    return [mail.code for mail in mailed.server.mails[before:] if "#//reset/" in mail.text]


@pytest.mark.slow
def test_suspended_address_gets_no_mail_until_it_is_confirmed(mailed):
    reset_by_root(mailed, "yan")
    assert forget(mailed, "yan") == forget(mailed, YAN) == mailed.server.mails == []
    yan = login(mailed.worker, "yan")
    assert mailed.ask("GET", "/me/mail", yan).json()["Confirmed"] == ""
    assert mailed.ask("POST", f"/team/grants/mail-{mailed.account('yan')}/confirm", yan).status_code == 204
    assert len(forget(mailed, "yan")) == 1


@pytest.mark.slow
def test_forgotten_password_spares_the_address_and_the_mail_server_but_a_reset_does_not(mailed):
    mailed.confirm("zoe", ZOE)
    hook = mailed.ask("POST", "/rooms/ops/hooks", mailed.zoe, {}).json()["ID"]
    (code,) = forget(mailed, "zoe")
    mailed.ask("POST", "/login/reset", body={"Code": code, "Password": PASSWORD}).raise_for_status()
    assert [*mailed.state.suspensions.owners] == [(GrantKind.HOOK, hook)]
    reset_by_root(mailed, "zoe")
    mailed.zoe = login(mailed.worker, "zoe")
    assert not mailed.status()["On"]
    mailed.ask("POST", "/team/grants/mail-server-1/confirm", mailed.zoe).raise_for_status()
    assert mailed.status()["On"]
