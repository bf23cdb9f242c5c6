"""The lines of private rooms and of accounts: what leaves one, who sees which names, and what cannot remove one."""

import pytest
from websockets.sync.client import connect

from raftchat.chat.commands import remove_room
from tests.support.rest import bearer
from tests.support.server.company import company, new_company
from tests.support.server.people import PASSWORD
from tests.support.server.sockets import frames

__all__ = ["company", "new_company"]
pytestmark = pytest.mark.slow


@pytest.fixture
def team(company):
    """bob owns the private room den, and cat is a member."""
    company.cat = company.account("cat", company.ada)
    company.must("PUT", "/rooms/den", company.bob, {"Private": True})
    company.must("PUT", "/rooms/den/members/cat", company.bob)
    return company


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
    entered = team.must("GET", "/me/lines", team.bob)[0]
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
