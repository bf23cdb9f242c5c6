"""The lines of private rooms and of accounts: what leaves one, who sees which names, and what cannot remove one."""

import pytest
from websockets.sync.client import connect

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import remove_room
from tests.support.rest import bearer
from tests.support.server.company import Company, company, new_company
from tests.support.server.people import PASSWORD
from tests.support.server.sign_on import opened
from tests.support.server.sockets import frames

__all__ = ["company", "new_company"]
pytestmark = pytest.mark.slow


@pytest.fixture
def team(company):
    """bob owns the private room den, and cat is a member. Both have replaced the passwords that ada chose."""
    company.cat = company.account("cat", company.ada)
    for token in (company.bob, company.cat):
        change_password(company, token)
    company.must("PUT", "/rooms/den", company.bob, {"Private": True})
    company.must("PUT", "/rooms/den/members/cat", company.bob)
    return company


def change_password(team, token):
    team.must("PUT", "/me/password", token, {"Password": PASSWORD, "NewPassword": PASSWORD})


def direct_lines(team, user):
    """The lines of a new direct room of bob and this user."""
    return told(team, team.bob, f"/rooms/{team.must('POST', '/direct', team.bob, {'Users': [user]})['Name']}/lines")


def told(team, token, path="/rooms/den/lines"):
    """Each line as its kind, who did it, a mark for an administrator's right, and its people. Oldest first."""
    return [
        " ".join(map(str, (line["Kind"], line.get("By"), *"!" * ("AsAdmin" in line), *line.get("Users", ()))))
        for line in reversed(team.must("GET", path, token))
    ]


def test_each_change_of_members_leaves_a_line_and_a_change_of_role_none(team):
    team.must("PUT", "/rooms/den/members/cat", team.bob, {"Role": "owner"})
    team.must("PUT", "/rooms/den/members/ada", team.ada)
    team.must("DELETE", "/rooms/den/members/cat", team.ada)
    team.must("DELETE", "/rooms/den/members/ada", team.ada)
    assert told(team, team.bob) == ["added bob cat", "entered ada !", "removed ada ! cat", "left ada"]
    assert [team.code_of("GET", "/rooms/den/lines", each) for each in (team.ada, team.cat)] == ["room_not_found"] * 2


def test_the_trash_and_a_change_of_privacy_leave_lines(team):
    team.must("POST", "/rooms/den/trash", team.bob)
    team.must("PUT", "/rooms/den/members/ada", team.ada)
    team.must("POST", "/rooms/den/restore", team.ada)
    team.must("PUT", "/rooms/den", team.bob, {"Private": False})
    team.must("PUT", "/rooms/den", team.ada, {"Private": True, "Keep": ["bob"]})
    assert told(team, team.bob)[1:] == ["entered ada !", "restored ada !", "made_public bob", "made_private ada !"]


def test_the_owner_is_told_of_an_entering_administrator_also_if_the_room_is_then_removed(team):
    team.must("PUT", "/rooms/den/members/ada", team.ada)
    assert team.must("GET", "/me/lines", team.bob)[0]["Target"] == "den"
    assert ["ada entered your private room #den" in text for text in team.alerts(team.bob)] == [True]
    assert not team.alerts(team.cat)
    team.must("DELETE", "/rooms/den", team.ada)
    team.must("PUT", "/rooms/den", team.bob, {"Private": True})
    _, entered, _ = team.must("GET", "/me/lines", team.bob)
    assert (entered["Kind"], entered["By"], entered.get("Target"), told(team, team.bob)) == ("entered", "ada", None, [])


def test_an_outgoing_hook_leaves_a_line_also_if_a_merge_or_a_change_of_privacy_brings_it(team):
    target = team.office.provider.issuer
    team.must("PUT", "/hooks/outgoing", team.ada, {"Enabled": False, "Allowed": [target]})
    for room in ("hall", "yard"):
        team.must("PUT", f"/rooms/{room}", team.bob, {"Create": True})
        team.must("POST", f"/rooms/{room}/hooks", team.bob, {"Target": target})
    team.must("POST", "/rooms/hall/merge", team.bob, {"Into": "den", "ShowToMore": True})
    team.must("PUT", "/rooms/yard", team.ada, {"Private": True, "Keep": ["bob"]})
    assert told(team, team.bob)[-1] == told(team, team.bob, "/rooms/yard/lines")[-1] == "hook bob"


def test_lines_stay_when_retention_takes_all_messages_and_finds_the_room_empty(team):
    id = team.must("POST", "/rooms/den", team.bob, {"Message": "old"})["ID"]
    team.office.commit(remove_room(b"den", if_last_id=id))
    assert (team.must("GET", "/rooms/den", team.bob), told(team, team.bob)) == ([], ["added bob cat"])


def test_a_line_outlasts_its_account_and_does_not_name_a_namesake(team):
    team.must("DELETE", "/users/cat", team.ada)
    team.account("cat", team.ada)
    assert told(team, team.bob) == ["added bob None"]


def test_lines_show_an_external_person_only_the_names_of_people_in_their_rooms(team):
    team.must("DELETE", "/rooms/den/members/cat", team.bob)
    invite = team.must("POST", "/invites", team.ada, {"Role": "external", "Rooms": ["den"]})["URL"][-32:]
    eve = team.account("eve", Invite=invite)
    assert told(team, eve) == ["added bob None", "removed bob None", "invited None ! eve"]
    assert told(team, team.bob)[-1] == "invited ada ! eve"


def test_a_token_leaves_a_line_in_each_room_that_it_reads_also_in_later_ones(team):
    team.must("POST", "/users/cat/tokens", team.ada, {"Rooms": ["hall"]})
    team.must("POST", "/me/tokens", team.cat, {})
    assert told(team, team.bob) == ["added bob cat"]
    team.must("POST", "/users/cat/tokens", team.ada, {})
    direct = team.must("POST", "/direct", team.bob, {"Users": ["cat"]})["Name"]
    team.must("POST", "/direct", team.cat, {"Users": ["bob"]})
    assert told(team, team.bob)[1:] == told(team, team.bob, f"/rooms/{direct}/lines") == ["token ada ! cat"]
    assert told(team, team.cat, "/me/lines") == ["password ada !", "token ada !", "token ada !"]
    assert ["ada made an API token" in text for text in team.alerts(team.cat)] == [True, True]


def test_a_password_that_an_administrator_chose_leaves_one_line_in_each_later_room_until_it_is_changed(team):
    dan = team.account("dan", team.ada)
    team.must("PUT", "/rooms/den/members/dan", team.bob)
    team.login("dan")
    assert told(team, team.bob)[1:] == ["added bob dan", "known_password ada ! dan"]
    change_password(team, dan)
    assert direct_lines(team, "dan") == []
    team.must("PUT", "/users/cat/password", team.ada, {"Password": PASSWORD})
    assert direct_lines(team, "cat") == ["known_password ada ! cat"]


def test_a_person_is_told_that_an_administrator_chose_their_password_until_they_change_it(team):
    dan = team.account("dan", team.ada)
    team.must("POST", "/me/tokens", dan, {})
    assert team.must("GET", "/me", dan)["PasswordKnown"] is True
    change_password(team, dan)
    assert "PasswordKnown" not in team.must("GET", "/me", dan)


@pytest.mark.parametrize("kept", ["token", "passkey"])
def test_a_way_in_that_was_made_with_an_administrators_password_outlasts_its_change_and_leaves_a_line(team, kept):
    dan = team.account("dan", team.ada)
    id = team.must("POST", "/me/tokens", dan, {})["ID"] if kept == "token" else team.add_passkey(dan).added["ID"]
    change_password(team, dan)
    team.must("POST", "/me/tokens", dan, {})
    team.must("PUT", "/rooms/den/members/dan", team.bob)
    assert told(team, team.bob)[-1] == "known_password ada ! dan"
    team.must("DELETE", f"/team/grants/{kept}-{id}", team.ada)
    assert direct_lines(team, "dan") == []


def test_a_room_names_each_administrator_who_had_a_way_in_before_also_a_deleted_one(team):
    ida = team.account("ida", team.ada, Role="admin")
    for admin, user in ((team.ada, "dan"), (ida, "eve")):
        team.account(user, admin)
    team.must("POST", "/team/bots", team.ada, {"Name": "bot"})
    team.must("DELETE", "/users/ida", team.ada)
    team.must("POST", "/rooms/den/people", team.bob, {"Users": ["dan", "eve", "bot"]})
    assert set(told(team, team.bob)[2:]) == {"known_password ada ! dan", "known_password None ! eve", "bot ada ! bot"}


def test_the_upgrade_leaves_lines_for_the_ways_in_that_were_there_before(tmp_path):
    with opened(tmp_path, level=6) as office:
        team = Company(office)
        change_password(team, team.account("cat", team.ada))
        team.must("PUT", "/rooms/den", team.bob, {"Private": True})
        team.must("PUT", "/rooms/den/members/cat", team.bob)
        team.must("POST", "/users/cat/tokens", team.ada, {})
        office.commit(raise_level(7))
        assert told(team, team.bob) == ["token ada ! cat", "known_password ada ! bob"]


@pytest.mark.parametrize(
    "act",
    [
        ("DELETE", "/rooms/den"),
        ("POST", "/rooms/den/trash"),
        ("DELETE", "/rooms/den/members/cat"),
        ("PUT", "/rooms/den", {"Private": False}),
    ],
)
def test_whoever_loses_a_room_with_an_administrators_recent_line_gets_an_own_line(team, act):
    method, path, *body = act
    team.must("POST", "/users/bob/tokens", team.ada, {})
    team.must(method, path, team.ada, *body)
    assert told(team, team.cat, "/me/lines")[1:] == ["room_lost ada !"]


def test_losing_a_room_leaves_no_own_line_if_its_lines_are_old_or_only_about_the_loser(team):
    team.must("POST", "/users/bob/tokens", team.ada, {})
    team.office.wait(31 * 86_400)
    ada, dan = team.login("ada"), team.account("dan", team.login("ada"))
    for method, user in (("DELETE", "cat"), ("PUT", "dan"), ("DELETE", "dan")):
        team.must(method, f"/rooms/den/members/{user}", ada)
    assert [told(team, each, "/me/lines") for each in (team.login("cat"), dan)] == [["password ada !"]] * 2


def test_reset_link_is_announced_to_every_login_except_the_one_that_used_it(team):
    def news(token):
        with connect(
            f"ws://127.0.0.1:{team.worker.port}/ws?own_lines=true", additional_headers=bearer(token)
        ) as stream:
            return [line["Kind"] for frame in frames(stream) for line in frame.get("OwnLines", ())]

    assert news(team.cat) == []
    code = team.reset_code("cat")
    assert (news(team.cat), told(team, team.bob)) == (["reset_link"], ["added bob cat"])
    assert "ada made a reset link" in team.alerts(team.cat)[0]
    user = team.must("POST", "/login/reset", body={"Code": code, "Password": PASSWORD})["Token"]
    assert (news(user), news(team.login("cat"))) == ([], ["reset", "reset_link"])
    assert told(team, team.bob)[-1] == "reset ada ! cat"


def test_pages_of_lines_have_each_line_once(team):
    for method in ("DELETE", "PUT", "DELETE"):
        team.must(method, "/rooms/den/members/cat", team.bob)
    first = team.must("GET", "/rooms/den/lines?limit=3", team.bob)
    second = team.must("GET", f"/rooms/den/lines?before={first[-1]['ID']}", team.bob)
    assert (len(first), first + second) == (3, team.must("GET", "/rooms/den/lines", team.bob))


def test_a_resumed_stream_hears_of_the_lines_that_it_missed_in_its_own_rooms(team):
    since = team.state.applied_index
    team.must("PUT", "/rooms/den/members/ada", team.bob)
    version = next(each for each in team.must("GET", "/me/rooms", team.cat) if each["Name"] == "den")["LinesVersion"]
    team.must("DELETE", "/rooms/den/members/ada", team.ada)
    for token, expected in ((team.cat, [True]), (team.ada, [])):
        address = f"ws://127.0.0.1:{team.worker.port}/ws?lines=true&since={since}"
        with connect(address, additional_headers=bearer(token)) as stream:
            assert [each["LinesVersion"] > version for each in frames(stream) if "LinesVersion" in each] == expected
