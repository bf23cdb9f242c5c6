"""Nobody returns by an invite that was meant for one person, or by which they came before they were disabled."""

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.team import commands


@pytest.fixture
def level():
    return 7


@pytest.fixture
def company(new_company, level):
    company = new_company(level=level)
    company.must("PUT", "/rooms/plans", company.ada, {"Private": True})
    return company


def refusal(company, code):
    return company.code_of("POST", "/team/check", body={"Invite": code})


def test_invite_for_external_people_or_a_private_room_works_once_unless_more_is_asked_for(company):
    wishes = [{"Rooms": ["plans"]}, {"Role": "external", "Uses": None}, {"Rooms": ["plans"], "Uses": 3}, {}]
    assert [company.must("POST", "/invites", company.ada, each)["Uses"] for each in wishes] == [1, 1, 3, None]


@pytest.mark.parametrize(("method", "path"), [("POST", "/users/eve/disable"), ("DELETE", "/users/eve")])
def test_invite_ends_with_an_account_that_came_by_it(company, method, path):
    used, other = (company.must("POST", "/invites", company.ada, {})["URL"].rpartition("/")[2] for _ in range(2))
    company.account("eve", Invite=used)
    company.must(method, path, company.ada)
    assert [refusal(company, code) for code in (used, other)] == ["invite_used_up", None]


@pytest.mark.slow
@pytest.mark.parametrize("level", [6])
def test_upgrade_applies_the_rules_to_older_invites(company):
    def commit(command):
        company.office.commit(command, company.worker.raft.time_ms)

    rooms = {"unused": ["plans"], "private": ["plans"], "leaver": [], "stayer": []}
    for code in rooms:
        commit(commands.invite(code, 86_400_000, 0, rooms[code], By(LOCAL_ADMIN, "")))
        if code != "unused":
            company.account(code, Invite=code)
    company.must("POST", "/users/leaver/disable", company.ada)
    assert [refusal(company, code) for code in rooms] == [None] * 4
    commit(raise_level(7))
    assert [refusal(company, code) for code in rooms] == [None, "invite_used_up", "invite_used_up", None]
    company.account("newcomer", Invite="unused")
    company.must("POST", "/users/stayer/disable", company.ada)
    assert [refusal(company, code) for code in rooms] == ["invite_used_up"] * 4


@pytest.mark.parametrize("level", [pytest.param(6, marks=pytest.mark.slow), 7])
def test_list_of_invites_names_the_accounts_that_came_by_each(company, level):
    for name, uses in (("eve", 1), ("fay", 2), ("", 1)):
        code = company.must("POST", "/invites", company.ada, {"Uses": uses})["URL"].rpartition("/")[2]
        if name:
            company.account(name, Invite=code)
    if level == 6:
        company.office.commit(raise_level(7), company.worker.raft.time_ms)
    listed = company.must("GET", "/invites", company.ada)
    assert [each.get("Users") for each in listed[:3]] == [None, ["fay"], ["eve"]]
