"""Invites to an address that an account has, and an address that an administrator corrects."""

from __future__ import annotations

from pathlib import Path

import pytest

from raftchat.chat.accounts.account_commands import Role, disable, register
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.mail import quotas
from tests.support.rest import problem
from tests.support.server.mail import BOB, YAN, Mailed, mailed
from tests.support.server.operator import Operator
from tests.support.server.people import PASSWORD
from tests.support.server.team import ADMIN

__all__ = ["mailed"]

ANN, WRONG = "ann@example.org", "wrong@example.org"


def invite(team: Mailed, by: str, *addresses: str):
    return team.ask("POST", "/invites", by, {"Mail": addresses})


def join(team: Mailed, code: str):
    return team.ask("POST", "/users", body={"User": "second", "Password": PASSWORD, "Invite": code})


def correct(team: Mailed, name: str, address: str, by: str = "") -> str | None:
    answer = team.ask("PUT", f"/users/{name}/profile", by or team.zoe, {"Email": address}).raise_for_status().json()
    assert answer.get("Email", "") == address
    return answer.get("Mailed")


def add_imported(team: Mailed, name: str, address: str) -> None:
    team.commit(register(name, "", Role.MEMBER, ADMIN))
    team.commit(set_profile(team.account(name), email=address))


def test_administrator_is_told_whose_address_it_is_and_the_others_are_invited(mailed: Mailed):
    add_imported(mailed, "ida", "ida@bücher.example")
    mailed.commit(set_profile(mailed.account("bob"), email=BOB), disable(mailed.account("bob"), ADMIN))
    known = YAN.upper(), BOB, "ida@bücher.example"
    expected = [
        {"cause": "address_in_use", "name": "yan"},
        {"cause": "address_disabled", "name": "bob"},
        {"cause": "address_waiting", "name": "ida"},
    ]
    for others in ([], [ANN]):
        answer = invite(mailed, mailed.zoe, *known, *others).json()
        assert [each["Values"] for each in answer["Unsent"]] == expected
        assert [each["Mail"] for each in answer["Invites"]] == others
    problem(invite(mailed, mailed.zoe, YAN), 409, "email_taken", retryable=False)
    mailed.settle()
    assert [each.to for each in mailed.server.mails] == [ANN]


def test_administrator_is_told_of_the_enabled_account_if_a_leaver_had_its_address(mailed: Mailed):
    mailed.commit(set_profile(mailed.account("bob"), email=YAN), disable(mailed.account("yan"), ADMIN))
    assert invite(mailed, mailed.zoe, YAN).json()["detail"] == "The address belongs to the account bob."


@pytest.mark.parametrize("has_left", [False, True])
def test_member_is_not_told_of_an_account_and_the_invite_creates_no_second_one(mailed: Mailed, has_left: bool):
    mailed.ask("PUT", "/team/member-rights", mailed.zoe, {"Invites": True}).raise_for_status()
    if has_left:
        mailed.commit(disable(mailed.account("yan"), ADMIN))
    assert [each["Mail"] for each in invite(mailed, mailed.bob, YAN, ANN).json()["Invites"]] == [YAN, ANN]
    problem(refused := join(mailed, mailed.server.take(YAN).code), 403, "invite_has_account", retryable=False)
    assert "If you cannot log in, ask an administrator." in refused.json()["detail"]


def test_invite_creates_no_account_once_its_address_is_confirmed_by_another(mailed: Mailed):
    invite(mailed, mailed.zoe, BOB).raise_for_status()
    code = mailed.server.take(BOB).code
    mailed.ask("POST", "/me/mail/address", mailed.bob, {"Email": BOB, "Password": PASSWORD}).raise_for_status()
    assert mailed.ask("POST", "/team/check", body={"Invite": code}).is_success, "anybody can ask for a confirmation"
    mailed.ask("PUT", "/me/mail/address", mailed.bob, {"Code": mailed.server.take(BOB).code}).raise_for_status()
    problem(mailed.ask("POST", "/team/check", body={"Invite": code}), 403, "invite_has_account", retryable=False)


@pytest.mark.parametrize("in_profile", [YAN, ""])
def test_corrected_address_is_mailed_a_link_and_counts_once_its_owner_has_opened_it(mailed: Mailed, in_profile: str):
    assert correct(mailed, "yan", in_profile) is None
    assert correct(mailed, "yan", ANN) == "confirmation"
    assert correct(mailed, "yan", ANN.upper()) is None
    assert mailed.state.mailboxes.of(mailed.account("yan")).address != ANN
    link = {"Code": mailed.server.take(ANN).code}
    assert mailed.ask("PUT", "/me/mail/address", mailed.yan, link).json()["Confirmed"] == ANN


def test_corrected_address_of_a_leaver_gets_no_mail(mailed: Mailed):
    mailed.commit(disable(mailed.account("bob"), ADMIN))
    assert correct(mailed, "bob", ANN) is None


def test_mailed_personal_link_follows_a_corrected_address_but_not_for_an_api_token(mailed: Mailed):
    add_imported(mailed, "ann", "first@example.org")
    assert correct(mailed, "ann", WRONG) == "not yet", "nobody has been told of the import yet"
    mailed.ask("POST", "/team/mail/links", mailed.zoe).raise_for_status()
    assert correct(mailed, "ann", ANN) == "personal link"
    assert mailed.ask("POST", "/login/reset/check", body={"Code": mailed.server.take(ANN).code}).json()["Mailed"]
    token = mailed.ask("POST", "/me/tokens", mailed.zoe, {}).json()["Token"]
    assert correct(mailed, "ann", "thief@example.org", token) == "failed"
    assert not mailed.state.reset_links


def test_administrator_is_told_if_the_corrected_address_cannot_be_mailed(mailed: Mailed):
    assert correct(mailed, "bob", "bö@example.org") == "failed"
    answers = [correct(mailed, "bob", f"{number}@example.org") for number in range(quotas.CONFIRMATIONS_MAX + 1)]
    assert answers == [*["confirmation"] * quotas.CONFIRMATIONS_MAX, "failed"]


def test_address_of_another_account_is_refused_with_its_owner_unless_it_is_to_be_shared(mailed: Mailed):
    add_imported(mailed, "ida", ANN)
    for address, owner in ((YAN.upper(), "yan"), (ANN, "ida")):
        refused = mailed.ask("PUT", "/users/bob/profile", mailed.zoe, {"Email": address, "Title": "Painter"})
        problem(refused, 409, "email_taken", retryable=False)
        assert refused.json()["values"] == {"cause": "address_of_another", "name": owner}
    assert not any(mailed.state.profiles.of(mailed.account("bob")))
    assert not mailed.state.mail_queue.last_id
    mailed.ask("PUT", "/users/bob/profile?shared=true", mailed.zoe, {"Email": YAN}).raise_for_status()
    for name in ("bob", "yan"):
        assert correct(mailed, name, YAN) is None, "an address that the account has already can be repeated"


def test_command_asks_before_it_shares_an_address(mailed: Mailed, tmp_path: Path):
    (zoe := Operator(mailed.worker, tmp_path)).login("zoe")
    refused = zoe.run("user", "profile", "bob", "--email", YAN)
    assert (refused.exit_code, "account yan" in refused.stderr, "add --yes" in refused.stderr) == (1, True, True)
    assert f"Email        {YAN}" in zoe.done("user", "profile", "bob", "--email", YAN, "--yes")


def test_only_administrators_see_a_confirmed_address(mailed: Mailed, tmp_path: Path):
    listed = {each["User"]: each.get("ConfirmedEmail") for each in mailed.ask("GET", "/users", mailed.zoe).json()}
    assert (listed["yan"], listed["bob"]) == (YAN, None)
    assert all(YAN not in mailed.ask("GET", path, mailed.bob).text for path in ("/users", "/users/yan", "/team/people"))
    (zoe := Operator(mailed.worker, tmp_path)).login("zoe")
    assert f"Confirmed    {YAN}" in zoe.done("user", "profile", "yan")
