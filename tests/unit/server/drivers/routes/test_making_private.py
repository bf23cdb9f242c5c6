"""A public room that becomes private keeps its people."""

import pytest

from raftchat.chat.rooms.access_commands import KEEP_LEVEL
from tests.support.server.company import new_company

__all__ = ["new_company"]


def with_hall(company):
    """bob and cy are in `hall`, and dan has left it. Returns the tokens of cy and dan, and a message's ID."""
    cy, dan = (company.account(name, company.ada) for name in ("cy", "dan"))
    company.must("PUT", "/rooms/hall", company.bob, {"Create": True})
    said = company.must("POST", "/rooms/hall", company.bob, {"Message": "hi"})["ID"]
    for token, joined in ((cy, True), (dan, False)):
        company.must("PUT", "/me/rooms/hall", token, {"Joined": joined, "Starred": True})
    return cy, dan, said


def members(company):
    return {each["User"]: each["Role"] for each in company.must("GET", "/rooms/hall/members", company.ada)}


def test_people_of_the_room_stay_with_what_they_had_there(new_company):
    company = new_company()
    cy, dan, said = with_hall(company)
    company.must("PUT", f"/me/saved/hall/{said}", cy)
    assert company.must("PUT", "/rooms/hall", company.ada, {"Private": True})["Kept"] == 2
    assert members(company) == {"ada": "owner", "bob": "owner", "cy": "member"}
    assert [(room["Name"], room["Starred"]) for room in company.must("GET", "/me/rooms", cy)] == [("hall", True)]
    assert len(company.must("GET", "/me/saved", cy)) == 1
    assert company.must("GET", "/rooms/hall", dan) == []


@pytest.mark.parametrize("keep", [[], ["cy"], ["ada", "cy", "dan"]])
def test_keep_names_the_only_people_who_stay(new_company, keep):
    company = new_company()
    with_hall(company)
    company.must("PUT", "/rooms/hall", company.ada, {"Private": True, "Keep": keep})
    assert members(company) == dict.fromkeys(keep, "member") | {"ada": "owner"}


def test_mistyped_name_in_keep_puts_nobody_out(new_company):
    company = new_company()
    with_hall(company)
    assert company.code_of("PUT", "/rooms/hall", company.ada, {"Private": True, "Keep": ["bbo"]}) == "account_not_found"
    assert not company.state.access.rooms


def test_keep_is_refused_where_it_would_put_nobody_out(new_company):
    company = new_company()
    with_hall(company)
    wishes = [{"Create": True, "Keep": []}, *({"Private": True, "Keep": keep} for keep in (["cy"], ["cy"], []))]
    codes = [company.code_of("PUT", "/rooms/hall", company.ada, wish) for wish in wishes]
    assert codes == ["keep_invalid", None, None, "keep_invalid"]


def test_new_private_room_has_only_its_owner(new_company):
    company = new_company()
    assert "Kept" not in company.must("PUT", "/rooms/hall", company.ada, {"Private": True})
    assert members(company) == {"ada": "owner"}


@pytest.mark.slow
def test_room_with_people_stays_public_during_an_upgrade(new_company):
    company = new_company(level=KEEP_LEVEL - 1)
    with_hall(company)
    assert company.code_of("PUT", "/rooms/hall", company.ada, {"Private": True}) == "upgrade_pending"
    company.must("PUT", "/rooms/hall", company.ada, {"Private": True, "Keep": []})
    assert members(company) == {"ada": "owner"}


def test_bot_stays_only_if_it_was_added(new_company):
    company = new_company()
    tokens = {name: company.must("POST", "/team/bots", company.ada, {"Name": name})["Token"] for name in ("log", "ci")}
    with_hall(company)
    company.must("PUT", "/rooms/hall/people/ci", company.ada)
    company.must("PUT", "/rooms/hall", company.ada, {"Private": True})
    assert members(company).keys() == {"ada", "bob", "cy", "ci"}
    assert company.must("GET", "/rooms/hall", tokens["log"]) == []


@pytest.mark.parametrize(("messages", "staying"), [([], {"ada"}), (["hi"], {"ada", "bob"})])
def test_person_who_is_in_it_by_default_stays_unless_the_room_is_empty(new_company, messages, staying):
    company = new_company()
    company.must("PUT", "/rooms/hall", company.ada, {"Create": True})
    for text in messages:
        company.must("POST", "/rooms/hall", company.ada, {"Message": text})
    company.must("PUT", "/rooms/hall", company.ada, {"Private": True})
    assert members(company).keys() == staying
