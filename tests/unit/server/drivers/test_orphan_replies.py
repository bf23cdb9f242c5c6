"""A reply whose parent is gone or mistyped is refused. It never lands in the room."""

import json
from datetime import UTC, datetime, timedelta

import pytest

from tests.support.bots import make_bot
from tests.support.rest import bearer
from tests.support.server.people import FAST, member
from tests.support.server.worker import running
from tests.unit.server.forum import Forum


def outcome_of(response):
    if response.status_code != 201:
        return response.json()["code"]
    return "posted"


def as_json(forum, reply):
    return outcome_of(forum.ask("POST", "/rooms/a", forum.yan, {"Message": '"ReplyTo":', **reply}))


def as_form(forum, reply):
    parts = {name: (None, json.dumps(value)) for name, value in reply.items()} | {"Message": (None, "m")}
    return outcome_of(forum.worker.client.post("/rooms/a", files=parts, headers=bearer(forum.yan)))


def as_poll(forum, reply):
    return outcome_of(forum.ask("POST", "/rooms/a/polls", forum.yan, {"Question": "?", "Options": ["a", "b"], **reply}))


def as_growing_answer(forum, reply):
    return outcome_of(forum.ask("POST", "/rooms/a/answers", forum.bot, {"Text": "m", **reply}))


def as_frame(forum, reply):
    with forum.socket(forum.yan) as socket:
        socket.send(json.dumps({"RoomName": "a", "Message": "m", **reply}))
        while (frame := json.loads(socket.recv(timeout=20))).keys().isdisjoint(("Ack", "Error")):
            pass
    return frame["Error"]["code"] if "Error" in frame else "posted"


EACH_WAY = pytest.mark.parametrize("post", [as_json, as_form, as_poll, as_growing_answer, as_frame])


@pytest.fixture
def forum(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        forum = Forum(worker)
        forum.bot = make_bot(worker.client, token=root).token
        yield forum


@EACH_WAY
def test_reply_is_refused_if_its_parent_is_gone(forum, post):
    root = forum.write(forum.zoe, "root")
    forum.reply(forum.zoe, root)
    forum.delete(root, gone := forum.reply(forum.zoe, root))
    before = forum.page().json()
    for reply in ({"ReplyTo": gone}, {"ReplyTo": 999, "RequireThread": False}, {"ThreadOnly": True}):
        assert post(forum, reply) == "message_not_found"
    assert forum.page().json() == before
    assert [post(forum, {"ReplyTo": root, "ThreadOnly": True}), post(forum, {"ReplyTo": None})] == ["posted"] * 2
    found = [(each.get("Thread"), each.get("ThreadOnly")) for each in forum.page().json()[-2:]]
    assert found == [(root, True), (None, None)]


@pytest.mark.parametrize("post", [as_json, as_form, as_frame])
def test_reply_to_that_is_no_id_is_refused(forum, post):
    assert post(forum, {"ReplyTo": str(forum.write(forum.zoe, "kept"))}) == "message_not_found"


def test_a_reply_is_not_scheduled_if_its_parent_is_gone(forum):
    body = {"RoomName": "a", "Message": "m", "ReplyTo": 999, "At": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
    assert forum.ask("POST", "/me/scheduled", forum.yan, body).json()["code"] == "message_not_found"


def test_a_hook_refuses_a_reply_whose_parent_is_gone_or_mistyped(forum):
    url = forum.ask("POST", "/rooms/a/hooks", forum.yan, {}).json()["URL"]
    for ts in (999, "1700000000.000100", "deploy-7", {"ts": 1}):
        assert forum.ask("POST", url, body={"text": "m", "thread_ts": ts}).json()["code"] == "message_not_found"
    assert forum.ask("POST", f"{url}/discord?thread_id=999", body={"content": "m"}).status_code == 404
    assert forum.page().json() == []


def test_a_hook_replies_however_the_parent_is_given(forum):
    url, root = forum.ask("POST", "/rooms/a/hooks", forum.yan, {}).json()["URL"], forum.write(forum.zoe, "root")
    for name in ("thread_id", "thread_ts"):
        forum.ask("POST", f"{url}?{name}={root}", body={"text": "m"})
    forum.ask("POST", url, body={"content": "m", "thread_ts": root})
    assert [each.get("ReplyTo") for each in forum.page().json()] == [None, root, root, root]


@pytest.mark.parametrize("query", ["thread_ts=5", "channel=board", "To=zoe"])
def test_a_post_is_refused_if_its_query_names_another_place(forum, query):
    assert outcome_of(forum.ask("POST", f"/rooms/a?{query}", forum.yan, {"Message": "m"})) == "invalid_query"
