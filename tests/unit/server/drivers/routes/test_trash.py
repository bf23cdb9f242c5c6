"""A room in the trash is gone for everybody, and comes back as it was."""

import json
import re
from dataclasses import replace

import pytest

from raftchat.chat.commands import remove_room
from raftchat.chat.rooms.trash import KEPT_MS, ExpireRoom, RestoreRoom, TrashRoom
from raftchat.chat.state import ChatState
from tests.support.server.clock import time_passes
from tests.support.server.files import archive
from tests.support.server.people import FAST
from tests.support.server.pushes import away
from tests.support.server.replay import administrator
from tests.support.server.team import NAME, Office
from tests.support.server.worker import running
from tests.support.waiting import wait_for

__all__ = ["archive", "away"]

PUBLIC = "hall"
both = pytest.mark.parametrize("room", [PUBLIC, NAME])


class Furnished(Office):
    """ada administers. yan has a mention, a thread, a saved message and a star in a public and a private room."""

    def __init__(self, worker):
        self.ada = administrator(worker, "ada")
        super().__init__(worker)
        self.hooks, self.roots = {}, {}
        for room in (PUBLIC, NAME):
            root = self.roots[room] = self.write(self.yan, "needle", room)
            self.reply(self.zoe, root, "@yan needle", room)
            self.hooks[room] = self.ask("POST", f"/rooms/{room}/hooks", self.zoe, {}).json()["URL"]
            for path, token, body in (
                (f"/me/saved/{room}/{root}", self.yan, None),
                (f"/me/rooms/{room}", self.yan, {"Starred": True, "ReadID": root}),
                (f"/rooms/{room}/messages/{root}/reactions/👍", self.yan, None),
                (f"/rooms/{room}/topic", self.zoe, {"Topic": "needle"}),
                (f"/rooms/{room}/settings", self.ada, {"Title": f"needle {room}"}),
            ):
                assert self.ask("PUT", path, token, body).is_success, path

    def seen(self, room, token):
        """The answers to all the ways in which a person meets a room."""
        root = self.roots[room]
        paths = ["/rooms?details=true", "/me/rooms", "/me/inbox", "/me/saved", "/search?q=needle"]
        paths += [f"/rooms/{room}{tail}" for tail in ("", f"/messages/{root}", "/people", "/topic", "/hooks")]
        paths += [
            f"/me/threads/{room}?ids={root}",
            "/slack/api/conversations.list?types=public_channel,private_channel",
        ]
        return {path: self.ask("GET", path, token).text for path in paths}

    def trash(self, room, token=None):
        return self.ask("POST", f"/rooms/{room}/trash", self.ada if token is None else token)

    def restore(self, room, token=None):
        return self.ask("POST", f"/rooms/{room}/restore", self.ada if token is None else token)

    def trashed(self):
        return self.ask("GET", "/team/trash", self.ada).json()


@pytest.fixture
def team(tmp_path):
    config = replace(FAST, retention_interval_ms=20, store_interval_ms=20, leader_wait_max_ms=100)
    with running(tmp_path, config=config) as worker:
        yield (team := Furnished(worker))
        assert ChatState.decode(encoded := worker.call(team.state.encode)).encode() == encoded


@pytest.mark.slow
@both
def test_it_is_gone_for_everybody_and_comes_back_as_it_was(team, room):
    people = ("", team.yan, team.zoe, team.bob, team.ada)
    assert team.trash(({PUBLIC, NAME} - {room}).pop()).status_code == 204
    before = [team.seen(room, token) for token in people]
    assert sum("needle" in text for text in before[1].values()) >= 8
    assert team.trash(room).status_code == team.trash(room).status_code == 204
    for token in people:
        assert not [path for path, text in team.seen(room, token).items() if "needle" in text]
        assert team.ask("GET", "/rooms", token).json() == []
        assert team.post(token, room=room).json()["code"] == "room_in_trash"
    assert team.ask("POST", team.hooks[room], body={"text": "m"}).json()["code"] == "room_in_trash"
    for answer in (team.create(room, team.bob), team.put(team.bob, room), team.put(team.ada, room, private=False)):
        assert answer.json()["code"] == "room_in_trash"
    assert team.restore(room).status_code == team.restore(room).status_code == 204
    after = [team.seen(room, token) for token in people]
    assert "room_in_trash" in after[2][f"/rooms/{room}/hooks"], "the hook's log tells its owner"
    for seen in after:
        seen[path] = re.sub(r'"Requests":\[.*?\]', '"Requests":[]', seen[path := f"/rooms/{room}/hooks"])
    for seen in (*before, *after):  # The restore leaves a line.
        seen.update({path: re.sub(r',"LinesVersion":\d+', "", text) for path, text in seen.items()})
    assert after == before
    assert team.ask("POST", team.hooks[room], body={"text": "m"}).is_success


@both
def test_sockets_lose_it_and_get_it_again(team, room):
    with team.socket(team.yan, f"?room={room}") as socket:
        team.wait_subscribed(1)
        team.trash(room)
        assert json.loads(socket.recv(10)) == {"RoomName": room, "Role": None}
        team.say(room, "was on its way")
        team.restore(room)
        assert json.loads(socket.recv(10)).items() & {("Private", False), ("Role", "member")}
        team.write(team.zoe, "back", room)
        assert "back" in socket.recv(10)


@pytest.mark.slow
def test_a_room_without_messages_is_hidden_too(team):
    for room in ("a", "b"):
        team.create(room, team.bob)
    team.trash("a")
    assert team.ask("GET", "/rooms?limit=1").json() == ["b"]
    assert team.ask("GET", "/rooms?all=true", team.ada).json().count("a") == 1
    team.restore("a")
    assert team.ask("GET", "/rooms?limit=1").json() == ["a"]


def test_a_public_room_that_retention_removes_leaves_the_trash(team):
    team.trash(PUBLIC)
    team.commit(remove_room(PUBLIC.encode(), team.state.room(PUBLIC.encode()).last_id))
    assert (team.trashed(), team.post(team.bob, room=PUBLIC).status_code) == ([], 201)


@pytest.mark.slow
def test_owners_may_delete_and_only_administrators_restore(team):
    assert [team.trash(NAME, token).status_code for token in ("", team.bob, team.yan)] == [401, 403, 403]
    assert team.trash(PUBLIC, team.zoe).status_code == 403
    assert team.trash(NAME, team.zoe).status_code == team.trash(NAME, team.zoe).status_code == 204
    assert team.restore(NAME, team.zoe).status_code == team.ask("GET", "/team/trash", team.zoe).status_code == 403
    (listed,) = team.trashed()
    assert listed.items() >= {"Name": NAME, "Private": True, "Messages": 3, "DeletedBy": "zoe"}.items()
    team.restore(NAME)
    audit = [(each["By"], each["What"]) for each in team.ask("GET", "/audit", team.ada).json()]
    assert audit[-2:] == [("zoe", "move room to trash"), ("ada", "restore room")]
    direct = team.ask("POST", "/direct", team.ada, {"Users": ["zoe"]}).json()["Name"]
    codes = [answer.json()["code"] for answer in (team.trash(direct), team.trash("none"), team.restore("none"))]
    assert codes == ["room_direct", "room_not_found", "room_not_found"]


@pytest.mark.slow
@pytest.mark.parametrize("end", ["after seven days", "by DELETE"])
def test_it_ends_like_a_room_that_is_removed(team, end):
    for room in (PUBLIC, NAME):
        team.trash(room)
    team.commit(ExpireRoom().command(PUBLIC.encode()))
    assert [each["Name"] for each in team.trashed()] == [NAME, PUBLIC], "a leader with a wrong estimate is early"
    if end == "by DELETE":
        for room in (PUBLIC, NAME):
            assert team.ask("DELETE", f"/rooms/{room}", team.ada).status_code == 204
    else:
        team.worker.raft.time_ms += KEPT_MS
        time_passes(team.worker, KEPT_MS / 1000)
    wait_for("the trash is empty", lambda: team.trashed() == [])
    assert (team.state.rooms.message_count, team.state.hooks.by_id) == (0, {})
    assert team.restore(PUBLIC).status_code == team.restore(NAME).status_code == 404
    assert (team.post(team.bob, room=PUBLIC).status_code, team.post(team.zoe).json()["code"]) == (201, "room_private")
    assert "needle" not in "".join(team.seen(PUBLIC, team.yan).values())


def test_a_deleted_account_does_not_come_back_and_the_last_member_takes_the_room_along(team):
    team.trash(NAME)
    assert team.ask("DELETE", "/users/yan", team.ada).is_success
    team.restore(NAME)
    assert [each["User"] for each in team.ask("GET", f"/rooms/{NAME}/members", team.zoe).json()] == ["zoe"]
    team.trash(NAME)
    assert [each["RoomName"] for each in team.ask("GET", "/users/zoe/sole-rooms", team.ada).json()] == [NAME]
    assert team.ask("DELETE", "/users/zoe?delete_rooms=true", team.ada).is_success
    assert (team.trashed(), team.state.room(NAME.encode())) == ([], None)


def test_its_files_are_gone_with_it(archive):
    digest = archive.uploaded(b"plans")
    assert archive.name({"Hash": digest, "Name": "a.txt"}).status_code == 201
    statuses = []
    for step in (TrashRoom(0), RestoreRoom()):
        archive.commit(step.command(PUBLIC.encode()))
        statuses.append(archive.ask("GET", f"/files/{digest}/a.txt", archive.bob).status_code)
    assert statuses == [404, 200]


@pytest.mark.slow
def test_an_assistant_does_not_find_it(team):
    def answers():
        calls = {"list_rooms": {}, "inbox": {}, "read_room": {"RoomName": PUBLIC}, "search": {"Query": "needle"}}
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call"}
        bodies = [call | {"params": {"name": name, "arguments": given}} for name, given in calls.items()]
        return [team.ask("POST", "/mcp", team.yan, body).text for body in bodies]

    assert all("needle" in text for text in answers())
    for room in (PUBLIC, NAME):
        team.trash(room)
    assert not [text for text in answers() if "needle" in text]


def test_a_push_that_waits_is_not_sent(away):
    with away.following():
        away.write(away.zoe, "@yan needle", PUBLIC)
        away.commit(TrashRoom(0).command(PUBLIC.encode()))
    assert away.texts_until_last() == []
