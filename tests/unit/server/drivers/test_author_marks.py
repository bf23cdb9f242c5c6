"""`ByAssistant` and `Bot`: the server sets them, and no client can add or remove them."""

import json

import pytest

from raftchat.chat.messages.message import encode_post, repeatable
from raftchat.client import Message
from raftchat.server.drivers.fast_path import permits
from tests.support.bots import make_bot
from tests.unit.server.drivers.assistants import office_in

MARKS = ("ByAssistant", "Bot")


@pytest.fixture
def office(tmp_path):
    with office_in(tmp_path) as office:
        office.bot = make_bot(office.worker.client, token=office.root).token
        office.say("hall", "welcome")
        yield office


def marks(office):
    """Those of the messages after the first."""
    return [[mark for mark in MARKS if each.get(mark)] for each in office.ask("GET", "/rooms/hall").json()[1:]]


def test_posts_through_mcp_and_by_bots_are_marked_and_no_body_or_edit_changes_that(office):
    ids = [
        (office.zoe, office.call(office.token(office.zoe), "post", RoomName="hall", Message="by token")["ID"]),
        (office.bot, office.post(office.bot, room="hall").json()["ID"]),
    ]
    forged = {"Message": "forged", **dict.fromkeys(MARKS, True)}
    ids.append((office.zoe, office.ask("POST", "/rooms/hall", office.zoe, forged).json()["ID"]))
    assert marks(office) == [["ByAssistant"], ["Bot"], []]
    for (token, id), value in zip(ids, (False, False, True), strict=True):
        edit = {"Message": "edited", **dict.fromkeys(MARKS, value)}
        path = f"/rooms/hall/messages/{id}"
        assert office.ask("PATCH", path, token, edit).json()["code"] == "body_unknown_member"
        office.ask("PATCH", path, token, office.ask("GET", path, token).json() | {"Message": "x"}).raise_for_status()
    assert marks(office) == [["ByAssistant"], ["Bot"], []]
    first, second = office.call(office.yan, "read_room", RoomName="hall")["Messages"][1:3]
    assert first["ByAssistant"] is second["Bot"] is Message.from_json(first).by_assistant is True
    assert Message.from_json(second).to_json()["Bot"] is True


def test_a_bots_post_is_marked_in_frames_and_on_the_fast_path(office, monkeypatch):
    given, permit = [], permits.Permit
    monkeypatch.setattr(permits, "Permit", lambda *args, **more: given.append(more) or permit(*args, **more))
    with office.socket(office.yan) as socket:
        office.wait_subscribed(1)
        for text in ("one", "two", "three", "@zoe four"):
            office.post(office.bot, text, "hall")
        assert json.loads(next(frame for frame in socket if '"one"' in frame))["Post"]["Bot"] is True
    assert marks(office) == [["Bot"]] * 4
    assert {each["takes_mentions"] for each in given} == {True}


def test_a_post_that_is_repeated_after_the_upgrade_is_the_same_request():
    assert repeatable(encode_post("a", "hi", dict.fromkeys(MARKS, True))) == repeatable(encode_post("a", "hi"))
