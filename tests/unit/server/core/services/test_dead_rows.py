"""Routes and streams show nothing of a removal whose rows still wait for the vacuum."""

from __future__ import annotations

import json
from hashlib import sha256

import pytest

from raftchat.chat import vacuum
from raftchat.chat.accounts import account_commands
from raftchat.chat.commands import KIND_POST, Command, remove_room
from raftchat.chat.files.attachments import attachment
from raftchat.chat.messages.message import encode_post
from raftchat.chat.vacuum import VacuumStep
from tests.support.server.people import FAST
from tests.support.server.team import ADMIN, Office
from tests.support.server.worker import running


@pytest.fixture
def office(tmp_path, monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    with running(tmp_path, config=FAST) as worker:
        office = Office(worker)
        yield office
        assert office.state.dead


def test_a_new_room_of_the_same_name_shows_nothing_of_the_old_one(office):
    file = attachment(digest := sha256(b"a").hexdigest(), "a.txt", 1)
    office.commit(Command(KIND_POST, b"a", encode_post("zoe", "old", {"Files": [file]})))
    (root,) = (message["ID"] for message in office.ask("GET", "/rooms/a/files").json())
    reply = office.reply(office.yan, root)
    for method, path, body in (
        ("PATCH", f"/rooms/a/messages/{root}", {"Message": "old, edited"}),
        ("PUT", f"/rooms/a/messages/{root}/reactions/👍", None),
        ("PUT", f"/rooms/a/pins/{root}", None),
        ("PUT", f"/me/saved/a/{root}", None),
        ("DELETE", f"/rooms/a/messages/{office.write(office.zoe, 'old, deleted')}", None),
    ):
        assert office.ask(method, path, office.zoe, body).is_success, path
    assert office.inbox(office.zoe) == [(reply, "reply", False)]

    office.commit(remove_room(b"a"))
    new = office.write(office.yan, "new")
    for path in ("/rooms/a/files", "/rooms/a/pins", "/me/saved", "/me/saved/a", "/me/inbox", f"/rooms/a?thread={root}"):
        assert office.ask("GET", path, office.zoe).json() == [], path
    assert office.ask("GET", f"/files/{digest}/a.txt", office.yan).status_code == 404
    assert office.ask("PUT", f"/rooms/a/messages/{root}/reactions/👍", office.zoe).status_code == 404
    assert office.mine("Messages")["a"] == 1
    with office.socket(office.zoe, f"?room=a&conversation=true&since={root - 1}") as stream:
        frames = []
        while not frames or frames[-1].get("Post", {}).get("ID") != new:
            frames.append(json.loads(stream.recv(timeout=20)))
    assert [frame for frame in frames[:-1] if "RoomName" in frame] == []


def test_the_reactions_of_a_deleted_account_vanish_at_once_and_streams_are_told_later(office):
    root = office.write(office.zoe, "hello")
    for token, emoji in ((office.yan, "🎉"), (office.yan, "👍"), (office.bob, "👍")):
        office.ask("PUT", f"/rooms/a/messages/{root}/reactions/{emoji}", token)
    assert len(office.ask("GET", "/rooms/a").json()[0]["Reactions"]) == 2
    with office.socket(office.zoe, "?room=a&conversation=true") as stream:
        office.wait_subscribed(1)
        office.commit(account_commands.delete(office.account("yan"), ADMIN))
        left = [{"Emoji": "👍", "Count": 1, "Users": ["bob"]}]
        assert office.ask("GET", "/rooms/a").json()[0]["Reactions"] == left
        office.commit(VacuumStep(2).command())
        while "Changed" not in (frame := json.loads(stream.recv(timeout=20))):
            pass
    assert frame["Changed"]["Reactions"] == left
