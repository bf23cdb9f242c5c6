"""The role `external`: how it is given, how it holds at once, and how it ends."""

import json
import time
from datetime import UTC, datetime

import pytest
from websockets.sync.client import connect

from raftchat.chat.accounts.account_commands import Role, set_role
from raftchat.chat.accounts.externals import AddToRoom
from raftchat.chat.team.commands import set_closed
from tests.support.command_line import invoke
from tests.support.rest import bearer
from tests.support.server.people import PASSWORD
from tests.support.server.pushes import away
from tests.support.server.sign_on import who
from tests.support.server.sockets import frames, frames_until_closed
from tests.support.server.team import ADMIN
from tests.support.waiting import wait_for

__all__ = ["away"]

EXTERNAL = {"Role": "external"}


def in_seconds(seconds):
    return datetime.fromtimestamp(int(time.time()) + seconds, UTC).isoformat()


def socket(company, token, query=""):
    return connect(f"ws://127.0.0.1:{company.worker.port}/ws?{query}", additional_headers=bearer(token))


def say(company, room, text="hello", token=""):
    if not company.state.is_listed(room.encode()):
        company.worker.create_rooms(room)
    return company.must("POST", f"/rooms/{room}", token or company.ada, {"Message": text})["ID"]


def test_the_role_needs_a_closed_team_and_keeps_it_closed(company):
    ada, opening = company.ada, ("PUT", "/team/profile", company.ada, {"Closed": False})
    invite = company.must("POST", "/invites", ada, EXTERNAL)
    assert company.code_of(*opening) == "externals_exist"
    company.must("DELETE", f"/invites/{invite['ID']}", ada)
    company.must("PUT", "/users/bob/role", ada, EXTERNAL)
    assert company.code_of(*opening) == "externals_exist"
    company.must("POST", "/users/bob/disable", ada)
    company.must(*opening)
    company.account("zoe")
    assert {
        company.code_of("POST", "/users/bob/enable", ada),
        company.code_of("PUT", "/users/zoe/role", ada, EXTERNAL),
        company.code_of("POST", "/invites", ada, EXTERNAL),
        company.code_of("POST", "/users", ada, {"User": "eve", "Password": PASSWORD, **EXTERNAL}),
    } == {"team_not_closed"}


@pytest.mark.parametrize(
    ("body", "code"),
    [
        ({"Role": "member", "Until": "2035-01-01T00:00Z"}, "until_invalid"),
        (EXTERNAL | {"Until": "2001-01-01T00:00Z"}, "time_in_past"),
        (EXTERNAL | {"Until": "soon"}, "time_invalid"),
        (EXTERNAL | {"Untill": "2035-01-01T00:00Z"}, "body_unknown_member"),
    ],
)
def test_a_wrong_end_is_refused(company, body, code):
    assert company.code_of("PUT", "/users/bob/role", company.ada, body) == code
    assert company.code_of("POST", "/invites", company.ada, body) == code


def test_external_person_sees_the_retention_limits_of_her_rooms_only(company):
    say(company, "launch"), say(company, "other")
    company.must("PUT", "/retention", company.ada, {"MaxAge": "30d", "MaxRooms": 12})
    company.must("PUT", "/rooms/other/retention", company.ada, {"MaxMessages": 5})
    invite = company.must("POST", "/invites", company.ada, EXTERNAL | {"Rooms": ["launch"]})
    (room,) = company.must("GET", "/me/rooms", company.account("eve", Invite=invite["URL"][-32:]))
    assert room["Retention"] == {"MaxAge": 30 * 86_400, "Shared": ["rooms"]}


def test_an_invite_gives_the_role_its_rooms_and_its_end(company):
    say(company, "launch"), say(company, "other")
    invite = company.must("POST", "/invites", company.ada, EXTERNAL | {"Rooms": ["launch"], "Until": in_seconds(600)})
    assert invite["ExpiresAt"] == invite["Until"], "the link does not outlast the access"
    assert company.must("POST", "/team/check", body={"Invite": invite["URL"][-32:]})["External"] is True
    eve = company.account("eve", Invite=invite["URL"][-32:], Role="member")
    me = company.must("GET", "/me", eve)
    assert (me["Role"], me["Until"], company.must("GET", "/rooms", eve)) == ("external", invite["Until"], ["launch"])
    assert company.must("GET", "/users/eve", company.ada)["Rooms"] == ["launch"]
    with socket(company, eve) as stream:
        company.office.wait(601)
        assert frames_until_closed(stream)[1] == "1008 token_invalid"
    wait_for("the account is disabled", lambda: company.state.accounts.named("eve").disabled)
    assert company.refusal("eve") == "account_disabled"
    assert company.must("GET", "/audit", company.ada)[-1]["What"] == "disable at end of access"
    assert company.code_of("POST", "/users/eve/enable", company.ada) == "access_ended"
    company.must("PUT", "/rooms/other/people/eve", company.ada)
    company.must("PUT", "/users/eve/role", company.ada, EXTERNAL | {"Until": None})
    company.must("POST", "/users/eve/enable", company.ada)
    assert company.must("GET", "/rooms", company.login("eve")) == ["launch", "other"]


def test_they_create_no_rooms_invites_or_hooks_but_talk_with_their_people(company):
    ada, bob = company.ada, company.bob
    company.must("PUT", "/rooms/own", bob, {"Private": True})
    company.must("PUT", "/rooms/own/members/ada", bob, {})
    hook = company.must("POST", "/rooms/own/hooks", bob, {})["URL"]
    company.must("PUT", "/users/bob/role", ada, EXTERNAL)
    assert company.code_of("POST", hook, body={"text": "hello"}) == "account_disabled"
    assert [
        company.code_of("PUT", "/rooms/new", bob, {"Create": True}),
        company.code_of("PUT", "/rooms/new", bob, {"Private": True}),
        company.code_of("PUT", "/rooms/own", bob, {"Private": False}),
        company.code_of("POST", "/rooms/own/hooks", bob, {}),
        company.code_of("POST", "/rooms/new", bob, {"Message": "hello"}),
        company.code_of("POST", "/invites", bob, {}),
    ] == [*["not_for_externals"] * 4, "room_private", "admin_only"]
    say(company, company.must("POST", "/direct", bob, {"Users": ["ada"]})["Name"], token=bob)


@pytest.mark.slow
@pytest.mark.parametrize("query", ["", "focus=true&compact=true", "room=hall&room=own"])
def test_the_role_holds_at_once_on_open_sockets_and_for_cached_rights(company, query):
    ada, bob, zoe = company.ada, company.bob, company.account("zoe", company.ada)
    company.must("PUT", "/rooms/own", bob, {"Private": True})
    for _ in range(3):
        say(company, "hall", token=bob), company.must("GET", "/rooms/hall", bob)
    with socket(company, bob, f"me=true&people=true&presence=true&pictures=true&{query}") as stream:
        frames(stream, 0.1)
        company.must("PUT", "/users/bob/role", ada, EXTERNAL)
        assert company.must("GET", "/rooms/hall", bob) == []
        assert company.code_of("POST", "/rooms/hall", bob, {"Message": "hello"}) == "room_private"
        say(company, "hall", "unheard @bob")
        company.must("PUT", "/me/profile", zoe, {"Status": "unheard"})
        with socket(company, zoe, "presence=true"):
            say(company, "own", "heard", bob)
            heard = frames(stream, 1.3)
        since = heard[next(at for at, frame in enumerate(heard) if "All" in frame.get("People", {})) :]
        assert not any(word in json.dumps(since) for word in ("unheard", "zoe"))
        assert [frame["Post"]["Message"] for frame in heard if "Post" in frame] == ["heard"]
        assert [frame["Account"]["Role"] for frame in heard if "Account" in frame] == ["external"]
        company.must("PUT", "/users/bob/role", ada, {"Role": "member"})
        say(company, "hall", "heard again")
        heard = json.dumps(frames(stream))
        assert all(word in heard for word in ("heard again", "zoe"))


def test_the_role_holds_at_once_for_pushes(away):
    away.commit(set_closed(ADMIN, closed=True))
    away.worker.create_rooms("last", "hall")
    away.write(away.zoe, "first", "last")
    with away.following():
        away.write(away.zoe, "@yan waiting", "hall")
        yan = away.account("yan")
        away.commit(set_role(yan, Role.EXTERNAL, ADMIN), AddToRoom(yan, *ADMIN).command(b"last"))
    away.write(away.zoe, "@all @yan later", "hall")
    assert away.texts_until_last() == []


@pytest.mark.slow
def test_adding_an_external_person_to_a_public_room_needs_a_right_and_updates_sockets(company):
    ada, bob = company.ada, company.bob
    eve = company.account("eve", ada, **EXTERNAL)
    say(company, "hall")
    assert company.code_of("PUT", "/rooms/hall/people/eve", bob) == "admin_only"
    assert company.code_of("DELETE", "/rooms/hall/people/bob", ada) == "not_external"
    assert company.must("GET", "/rooms/hall/people", bob)["Users"] == ["ada", "bob"]
    company.must("PUT", "/me/rooms/hall", ada, {"Joined": True})
    company.must("PUT", "/rooms/hall/people/bob", ada)
    with socket(company, bob, "me=true") as of_bob, socket(company, eve, "people=true") as of_eve:
        assert [row["User"] for row in frames(of_eve, 0.1)[0]["People"]["All"]] == ["eve"]
        company.must("PUT", "/rooms/hall/people/eve", ada)
        assert frames(of_bob)[-1]["MyRoom"]["External"] is True
        gained, people = frames(of_eve, 1.3)
        assert gained == {"RoomName": "hall", "Private": False}
        assert [row["User"] for row in people["People"]["Changed"]] == ["ada", "bob"]
        assert people["People"]["Version"] == company.must("GET", "/team/people", eve)["Version"]
        company.must("PUT", "/me/rooms/hall", bob, {"Joined": False})
        assert frames(of_eve, 1.3)[0]["People"]["Removed"] == ["bob"]
        company.must("DELETE", "/rooms/hall/people/eve", ada)
        say(company, "hall")
        assert "External" not in frames(of_bob)[-2]["MyRoom"]
        assert [frame for frame in frames(of_eve) if "RoomName" in frame] == [{"RoomName": "hall", "Role": None}]
    assert [act["What"] for act in company.must("GET", "/audit?contains=hall", ada)] == [
        *("add external to room", "remove from room")
    ]


@pytest.mark.parametrize("loss", ["left", "private", "removed", "trashed"])
def test_a_public_room_is_lost_with_each_of_its_ends(company, loss):
    ada, eve = company.ada, company.account("eve", company.ada, **EXTERNAL)
    say(company, "hall")
    company.must("PUT", "/rooms/hall/people/eve", ada)
    assert company.must("GET", "/rooms", eve) == ["hall"]
    request = {
        "left": ("PUT", "/me/rooms/hall", eve, {"Joined": False}),
        "private": ("PUT", "/rooms/hall", ada, {"Private": True, "Keep": []}),
        "removed": ("DELETE", "/rooms/hall", ada),
        "trashed": ("POST", "/rooms/hall/trash", ada),
    }[loss]
    with socket(company, eve) as stream:
        wait_for("subscribed", lambda: company.worker.call(lambda: len(company.worker.server._hub)))
        company.must(*request)
        company.ask("POST", "/rooms/hall", ada, {"Message": "unheard"})
        assert frames(stream) == [{"RoomName": "hall", "Role": None}]
    assert (company.must("GET", "/rooms", eve), company.must("GET", "/me/people", eve)[0]["User"]) == ([], "eve")
    company.ask("POST", "/rooms/hall/restore", ada)
    assert company.must("GET", "/rooms", eve) == ["hall"] * (loss == "trashed")


def test_a_provider_does_not_make_an_external_person_a_member(new_company):
    company = new_company(oidc_admin_group="admins", oidc_allow_everybody=True)
    name = who(company.office.person("e7e"))
    company.must("PUT", f"/users/{name}/role", company.ada, EXTERNAL)
    assert {who(company.office.person("e7e", groups=groups), "Role") for groups in ([], ["admins"])} == {"external"}


@pytest.mark.slow
def test_an_external_person_cannot_free_their_identity_for_a_new_account(company):
    office, browser, link = company.office, company.office.browser(), {"Purpose": "link"}
    browser.post("/login", json={"User": "bob", "Password": PASSWORD})
    office.sign_on(browser, "b0b", link)
    (grant,) = company.must("GET", "/me/grants", company.bob)
    company.must("PUT", "/users/bob/role", company.ada, EXTERNAL)
    assert company.code_of("DELETE", f"/team/grants/{grant['ID']}", company.bob) == "admin_only"
    office.sign_on(browser, "another", link)
    company.account("eve", company.ada, **EXTERNAL)
    (second := office.browser()).post("/login", json={"User": "eve", "Password": PASSWORD})
    office.sign_on(second, "b0b", link)
    assert who(office.person("b0b")) == "bob"


def test_their_display_name_does_not_tell_whether_somebody_else_has_it(company):
    eve = company.account("eve", company.ada, **EXTERNAL)
    marks = {company.must("PUT", "/me/profile", eve, {"DisplayName": name}).get("Ambiguous") for name in ("bob", "bib")}
    assert len(marks) == 1


def test_they_have_passwords_where_members_must_sign_on(company, monkeypatch):
    invites = [company.must("POST", "/invites", company.ada, role)["URL"][-32:] for role in (EXTERNAL, {})]
    object.__setattr__(company.worker.config, "oidc_only", True)
    assert company.must("GET", "/me", company.account("eve", Invite=invites[0]))["Role"] == "external"
    assert (
        company.code_of("POST", "/users", body={"User": "zoe", "Password": PASSWORD, "Invite": invites[1]})
        == "passwords_off"
    )


def test_the_command_line(company, monkeypatch):
    monkeypatch.setenv("RAFTCHAT_TOKEN", company.ada)
    say(company, "hall")
    for command in (
        "user role bob external --until 2035-03-31",
        "room add-person hall bob",
        "invite create --external --room hall --until 2035-03-31T12:00Z",
    ):
        assert invoke(*command.split(), "--url", company.origin).exit_code == 0
    bob = company.must("GET", "/users/bob", company.ada)
    assert (datetime.fromisoformat(bob["Until"]), bob["Rooms"]) == (datetime(2035, 4, 1).astimezone(), ["hall"])
    assert "bob, until 2035-03-31\n" in invoke("user", "list", "--url", company.origin).output
    assert [
        invoke("invite", "create", "--external", *rooms, "--url", company.origin).exit_code
        for rooms in ([], ["--room", "hlal"])
    ] == [2, 1]
    assert "hall (external, until 2035-0" in invoke("invite", "list", "--url", company.origin).output
    assert invoke("invite", "create", "--until", "2035-03-31", "--url", company.origin).exit_code == 2
