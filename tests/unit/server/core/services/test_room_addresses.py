"""`@bob` never becomes a public room by mistake, and `#general` is the room `general`."""

import json
from urllib.parse import quote

import pytest

from raftchat.chat.hooks.commands import create_hook
from raftchat.server.core.access.identity import digest_of
from tests.support.server.people import FAST
from tests.support.server.team import NAME, TEXT, Team
from tests.support.server.worker import running
from tests.unit.server.core.all_drivers import OTHER_WAYS, POSTED, codes


@pytest.fixture
def team(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        yield team


def rooms(team):
    return team.ask("GET", "/rooms", team.zoe).json()


@pytest.mark.parametrize("room", ["@bob", "@Bob", "@misspelt", " @bob", "\N{FULLWIDTH COMMERCIAL AT}bob", "#@bob"])
def test_no_driver_creates_a_room_for_a_post_to_a_person(team, room):
    assert codes(team, team.zoe, room) | codes(team, "", room) == {"room_is_person"}
    assert rooms(team) == [NAME]


def test_the_refusal_of_a_post_to_a_person_names_the_direct_route(team):
    answer = team.post(team.zoe, room="@bob")
    assert answer.status_code == 422
    assert 'POST /direct with {"Users":["bob"]}' in answer.json()["detail"]


@pytest.mark.parametrize("way", OTHER_WAYS)
def test_nothing_that_posts_later_takes_a_person_for_a_room(team, way):
    path, body = OTHER_WAYS[way]("@bob")
    assert team.ask("POST", path, team.zoe, body).json()["code"] == "room_is_person"


def test_a_room_that_begins_with_an_at_sign_still_takes_posts(team):
    team.say("@bob", "from an earlier release")
    assert team.create("@alerts").status_code == 201
    assert codes(team, team.zoe, "@bob") | codes(team, "", "@alerts") | codes(team, "", "a@b") == {POSTED}
    assert team.create("@bob", team.zoe).status_code == 200


@pytest.mark.parametrize("room", [f"#{NAME}", "#missing"])
def test_nobody_creates_the_room_that_would_catch_the_messages_for_a_private_room(team, room):
    for answer in (team.create(quote(room), team.yan), team.put(team.yan, quote(room))):
        assert answer.json()["code"] == "room_lookalike"
    answer = team.ask("POST", "/api/conversations.create", team.yan, {"name": room})
    assert answer.json()["error"] == "invalid_name_specials"
    assert rooms(team) == [NAME]


def test_nobody_creates_the_room_that_would_catch_the_messages_for_an_account(team):
    assert team.create("@bob", team.yan).json()["code"] == "room_is_person"
    assert team.put(team.yan, "@BOB").json()["code"] == "room_is_person"
    for is_private in (False, True):
        answer = team.ask("POST", "/api/conversations.create", team.yan, {"name": "@bob", "is_private": is_private})
        assert answer.json()["error"] == "invalid_name_specials"
    assert rooms(team) == [NAME]


@pytest.mark.parametrize(("room", "status"), [("@bob", 422), ("@alerts", 200)])
def test_an_older_hook_creates_its_room_unless_that_names_an_account(team, room, status):
    team.commit(create_hook(room.encode(), team.account("zoe"), "old", digest_of(b"secret").hex(), "", ""))
    (hook,) = team.state.hooks.by_id
    assert team.ask("POST", f"/hooks/{hook}/secret", body={"text": "hello"}).status_code == status


def test_a_post_to_a_room_with_its_hash_sign_stays_in_that_private_room(team):
    assert codes(team, team.yan, f"#{NAME}") == {POSTED}
    assert codes(team, team.bob, f"#{NAME}") == {"room_private"}
    assert rooms(team) == [NAME]
    assert team.texts(team.zoe) == team.texts(team.zoe, f"%23{NAME}") == [TEXT] + ["hello"] * 5
    assert team.texts(team.bob, f"%23{NAME}") == []


def test_a_stream_of_an_address_gets_what_is_posted_to_it_if_its_account_may_read_that(team):
    team.say("hall", "first")
    query = f"?room=%23{NAME}&room=%23hall"
    with team.socket(team.yan, query) as member, team.socket(team.bob, query) as other:
        team.wait_subscribed(2)
        team.post(team.zoe, "private", f"%23{NAME}")
        team.post(team.zoe, "public", "%23hall")
        assert [json.loads(each.recv(5))["Post"]["Message"] for each in (member, other)] == ["private", "public"]


def test_a_pin_is_listed_under_the_address_that_pinned_it(team):
    id = team.post(team.zoe, "new", f"%23{NAME}").json()["ID"]
    assert team.ask("PUT", f"/rooms/%23{NAME}/pins/{id}", team.zoe).status_code == 204
    assert [each["ID"] for each in team.ask("GET", f"/rooms/%23{NAME}/pins", team.zoe).json()] == [id]


def test_routes_that_read_or_mark_messages_answer_alike_with_a_hash_sign(team):
    team.ask("PUT", f"/me/saved/{NAME}/{team.message}", team.yan)
    for method, path, body in (
        ("GET", "/rooms/{}/at?time=2020-01-01T00:00:00Z", None),
        ("GET", "/me/saved/{}", None),
        ("PUT", "/me/rooms/{}", {"Starred": True}),
    ):
        # To bob, the private room must look like one that does not exist.
        for token, other in ((team.yan, NAME), (team.bob, "%23missing")):
            marked, alike = (team.ask(method, path.format(room), token, body) for room in (f"%23{NAME}", other))
            assert (marked.status_code, marked.text) == (alike.status_code, alike.text.replace("missing", NAME)), path


@pytest.mark.slow
@pytest.mark.parametrize("room", [NAME.title(), f"#{NAME.upper()}", f"{NAME} "])
def test_a_misspelt_private_room_becomes_public_only_if_it_is_created_first(team, room):
    assert codes(team, team.yan, room) == {"room_lookalike"}
    assert rooms(team) == [NAME]
    assert team.create(quote(room.lstrip("#")), team.yan).status_code == 201
    assert codes(team, team.yan, room) == {POSTED}


def test_a_stranger_to_a_private_room_does_not_learn_its_spelling(team):
    assert team.post(team.bob, room=NAME.title()).status_code == 201


def test_a_message_is_found_under_the_address_that_posted_it(team):
    posted = team.post(team.zoe, "new", f"%23{NAME}")
    path = f"/rooms/%23{NAME}/messages/{posted.json()['ID']}"
    assert team.ask("PATCH", path, team.zoe, {"Message": "edited"}).status_code == 200
    assert [each["Message"] for each in team.ask("GET", posted.headers["location"], team.zoe).json()] == ["edited"]


@pytest.mark.parametrize("way", OTHER_WAYS)
def test_what_posts_later_to_a_room_with_its_hash_sign_needs_the_right_to_that_room(team, way):
    path, body = OTHER_WAYS[way](f"#{NAME}")
    assert team.ask("POST", path, team.bob, body).status_code in (403, 404)
    assert team.ask("POST", path, team.zoe, body).status_code == 201
    assert rooms(team) == [NAME]


@pytest.mark.parametrize("way", ["hook", "reminder"])
def test_a_hook_or_reminder_is_listed_and_deleted_under_the_address_that_created_it(team, way):
    path, body = OTHER_WAYS[way](f"#{NAME}")
    id = team.ask("POST", path, team.zoe, body).json()["ID"]
    assert [each["ID"] for each in team.ask("GET", path, team.zoe).json()] == [id]
    assert team.ask("GET", path, team.bob).json() == team.ask("GET", path.replace("%23", ""), team.bob).json()
    assert team.ask("DELETE", f"{path}/{id}", team.zoe).status_code == 204
    assert team.ask("GET", path.replace("%23", ""), team.zoe).json() == []


def test_a_scheduled_message_is_moved_by_the_same_addresses(team):
    path, body = OTHER_WAYS["scheduled"]("hall")
    path += f"/{team.ask('POST', path, team.bob, body).json()['ID']}"
    found = [team.ask("PATCH", path, team.bob, {"RoomName": room}).json()["code"] for room in ("@zoe", f"#{NAME}")]
    assert found == ["room_is_person", "room_private"]


def test_a_token_for_one_room_reads_no_other_by_a_hash_sign(team):
    token = team.ask("POST", "/me/tokens", team.zoe, {"Rooms": ["#hall"]}).json()["Token"]
    team.say("hall", "not for that token")
    assert team.texts(token, "%23hall") == []


def test_a_hash_sign_is_part_of_the_name_if_that_room_exists_or_neither_does(team):
    assert codes(team, team.zoe, "#new") == {POSTED}
    team.say("new", "another room")
    assert codes(team, team.zoe, "#new") == {POSTED}
    assert (team.texts(room="%23new"), team.texts(room="new")) == (["hello"] * 10, ["another room"])


def test_deleting_a_room_takes_its_name_literally(team):
    team.ask("DELETE", f"/rooms/%23{NAME}", team.zoe)
    assert team.texts(team.zoe) == [TEXT]
