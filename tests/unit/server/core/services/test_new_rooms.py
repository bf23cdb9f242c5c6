"""In a closed team, creating a room is a step of its own. In no team does a wrong name publish private text."""

from dataclasses import replace

import pytest

from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import remove_room
from tests.support.server.people import FAST, member
from tests.support.server.team import NAME, Team
from tests.support.server.worker import running
from tests.unit.server.core.all_drivers import OTHER_WAYS, POSTED, codes


@pytest.fixture
def worker_of_level_6(tmp_path):
    with running(tmp_path, config=FAST, level=6) as worker:
        yield worker


def open_team(worker):
    ada = member(worker, "ada", Role="admin")
    team = Team(worker)
    team.ada = ada
    return team


@pytest.fixture
def team(worker):
    return open_team(worker)


def close(team):
    team.ask("PUT", "/team/profile", team.ada, {"Closed": True}).raise_for_status()
    return team


@pytest.fixture
def closed(team):
    return close(team)


def rooms(team):
    return team.ask("GET", "/rooms", team.zoe).json()


def expire(team, room):
    team.commit(remove_room(room.encode(), if_last_id=team.say(room, "long ago")))
    assert room not in rooms(team)


def test_no_driver_creates_a_room_in_a_closed_team(closed):
    assert codes(closed, closed.zoe, "valut") == {"room_not_found"}
    assert rooms(closed) == [NAME]
    detail = closed.post(closed.zoe, room="new room").json()["detail"]
    assert "`raft-chat room create 'new room'`" in detail
    assert 'PUT /rooms/new%20room with {"Create":true}' in detail
    assert closed.create("valut", closed.zoe).status_code == 201
    assert codes(closed, closed.zoe, "valut") == {POSTED}


@pytest.mark.parametrize("way", OTHER_WAYS)
def test_nothing_that_posts_later_takes_a_missing_room_in_a_closed_team(closed, way):
    path, body = OTHER_WAYS[way]("valut")
    assert closed.ask("POST", path, closed.zoe, body).json()["code"] == "room_not_found"


def test_an_invite_takes_no_missing_room_in_a_closed_team(closed):
    assert closed.ask("POST", "/invites", closed.ada, {"Rooms": ["valut"]}).json()["code"] == "room_not_found"
    assert closed.ask("POST", "/invites", closed.ada, {"Rooms": ["general"]}).status_code == 201


def test_slack_mcp_and_a_topic_create_no_room_and_name_the_step_that_does(closed):
    tool = {"name": "post", "arguments": {"RoomName": "valut", "Message": "secret"}}
    for method, path, body in (
        ("POST", "/api/chat.postMessage", {"channel": "#valut", "text": "secret"}),
        ("POST", "/mcp", {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": tool}),
        ("PUT", "/rooms/valut/topic", {"Topic": "secret"}),
    ):
        assert "raft-chat room create" in closed.ask(method, path, closed.zoe, body).text, path
    assert rooms(closed) == [NAME]


def test_a_scheduled_message_is_not_moved_to_a_missing_room(closed):
    path, body = OTHER_WAYS["scheduled"](NAME)
    path += f"/{closed.ask('POST', path, closed.zoe, body).json()['ID']}"
    assert closed.ask("PATCH", path, closed.zoe, {"RoomName": "valut"}).json()["code"] == "room_not_found"


def test_a_post_creates_no_room_but_general_if_the_node_requires_a_login(tmp_path):
    with running(tmp_path, config=replace(FAST, auth="required")) as worker:
        headers = {"Authorization": f"Bearer {member(worker, 'ada', Role='admin')}"}
        for room, status in (("ops", 404), ("general", 201)):
            assert worker.client.post(f"/rooms/{room}", json={"Message": "hi"}, headers=headers).status_code == status


def test_a_post_to_the_name_of_an_account_creates_no_room_in_an_open_team(team):
    assert codes(team, team.zoe, "bob") | codes(team, "", "Bob") == {"room_is_person"}
    assert team.ask("POST", "/rooms/bob/hooks", team.zoe, {}).json()["code"] == "room_is_person"
    assert rooms(team) == [NAME]


def test_a_post_to_the_title_of_a_private_room_creates_no_room_in_an_open_team(team):
    team.ask("PUT", f"/rooms/{NAME}/settings", team.zoe, {"Title": "The Board"}).raise_for_status()
    assert codes(team, team.yan, "the board") == {"posted"}
    assert codes(team, "", "The Board") == {"room_not_found"}
    assert rooms(team) == [NAME]


@pytest.mark.parametrize("room", ["The Board", NAME.title()])
def test_the_refusal_tells_an_outsider_nothing_about_a_private_room(closed, room):
    closed.ask("PUT", f"/rooms/{NAME}/settings", closed.zoe, {"Title": "The Board"}).raise_for_status()
    answer, other = (closed.post(closed.bob, room=name).text for name in (room, "x" + room))
    assert answer == other.replace("x" + room[:3], room[:3])


def test_a_post_brings_back_a_room_that_retention_removed_but_not_a_deleted_one(closed):
    expire(closed, "ops")
    closed.worker.check_snapshot()
    assert closed.post(closed.zoe, room="ops").status_code == 201
    expire(closed, "ops")
    assert closed.ask("DELETE", "/rooms/ops", closed.ada).status_code == 204
    assert closed.post(closed.zoe, room="ops").status_code == 404


def test_hooks_reminders_and_tokens_keep_a_room_that_retention_removed_before_the_upgrade(worker_of_level_6):
    team = open_team(worker_of_level_6)
    team.ask("PUT", "/retention", team.ada, {"MaxAge": 86400}).raise_for_status()
    hook = team.ask("POST", "/rooms/alerts/hooks", team.zoe, {}).json()["URL"]
    path, body = OTHER_WAYS["reminder"]("standup")
    reminder = team.ask("POST", path, team.zoe, body).json()["ID"]
    token = team.ask("POST", "/me/tokens", team.zoe, {"Rooms": ["deploys"]}).json()["Token"]
    for room in ("alerts", "standup", "deploys"):
        expire(team, room)
    assert b"ExpiredRooms" not in team.worker.call(team.state.encode)
    close(team).commit(raise_level(KNOWN))
    assert team.ask("POST", hook, body={"text": "disk full"}).text == "ok"
    assert team.ask("PATCH", f"/me/scheduled/{reminder}", team.zoe, {"Message": "now"}).status_code == 204
    assert team.post(token, room="deploys").status_code == 201


def test_an_empty_private_room_that_is_made_public_stays_in_a_closed_team(closed):
    closed.put(closed.zoe, "plans")
    assert closed.put(closed.zoe, "plans", private=False).status_code == 200
    assert closed.post(closed.bob, room="plans").status_code == 201


def post_behind(team, room, command):
    """Post to a room, with a command in the log before it that the worker has not applied when it checks the post."""
    raft = team.worker.raft
    team.worker.call(lambda: raft.append(team.worker.server._services.pack(*command)))
    return team.post(team.zoe, room=room)


def test_a_post_that_races_the_removal_of_its_room_does_not_bring_it_back_in_a_closed_team(team):
    team.post(team.zoe, room="ops").raise_for_status()
    answer = post_behind(close(team), "ops", remove_room(b"ops"))
    assert (answer.status_code, answer.json().get("code")) == (404, "room_not_found")
    assert "ops" not in rooms(team)
    team.worker.check_snapshot()


def test_a_post_that_races_retention_brings_its_room_back_in_a_closed_team(team):
    last_id = team.post(team.zoe, room="ops").json()["ID"]
    assert post_behind(close(team), "ops", remove_room(b"ops", if_last_id=last_id)).status_code == 201


def test_a_post_that_races_the_removal_of_its_room_replays_as_it_did_below_level_7(worker_of_level_6):
    team = open_team(worker_of_level_6)
    team.post(team.zoe, room="ops").raise_for_status()
    assert post_behind(close(team), "ops", remove_room(b"ops")).status_code == 201
