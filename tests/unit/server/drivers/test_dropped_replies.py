"""A reply whose parent is gone goes to the room with a warning, or is refused if it has `RequireThread`."""

import json
from itertools import product

import pytest

from raftchat.chat.feature_level import KNOWN, raise_level
from tests.support.bots import make_bot
from tests.support.rest import bearer
from tests.support.server.people import FAST, member
from tests.support.server.worker import running
from tests.unit.server.forum import Forum


def outcome_of(response):
    if response.status_code != 201:
        return response.json()["code"]
    return response.headers.get("x-reply", "posted")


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
    return frame["Error"]["code"] if "Error" in frame else "dropped" if frame.get("ReplyDropped") else "posted"


EACH_WAY = pytest.mark.parametrize("post", [as_json, as_form, as_poll, as_growing_answer, as_frame])


@pytest.fixture
def forum(tmp_path):
    with running(tmp_path, config=FAST) as worker:
        root = member(worker, "root", Role="admin")
        forum = Forum(worker)
        forum.commit(raise_level(KNOWN))
        forum.bot = make_bot(worker.client, token=root).token
        yield forum


@EACH_WAY
def test_reply_that_goes_to_the_room_because_its_parent_is_gone_gets_a_warning(forum, post):
    kept, gone = forum.write(forum.zoe, "kept"), forum.write(forum.zoe, "gone")
    forum.delete(gone)
    assert [post(forum, {"ReplyTo": parent}) for parent in (gone, kept, None)] == ["dropped", "posted", "posted"]
    assert [each.get("Thread") for each in forum.page().json()[-3:]] == [None, kept, None]


@EACH_WAY
def test_reply_with_require_thread_is_refused_if_its_parent_is_gone(forum, post):
    root = forum.write(forum.zoe, "root")
    forum.reply(forum.zoe, root)
    forum.delete(root, gone := forum.reply(forum.zoe, root))
    before = forum.page().json()
    assert post(forum, {"ReplyTo": gone, "RequireThread": True}) == "message_not_found"
    assert forum.page().json() == before
    assert post(forum, {"ReplyTo": root, "RequireThread": True}) == "posted"
    assert forum.page().json()[-1]["Thread"] == root


@pytest.mark.parametrize("post", [as_json, as_form, as_frame])
def test_reply_to_that_is_no_id_gets_a_warning_or_is_refused_with_require_thread(forum, post):
    reply = {"ReplyTo": str(forum.write(forum.zoe, "kept"))}
    assert [post(forum, reply), post(forum, reply | {"RequireThread": True})] == ["dropped", "message_not_found"]


@pytest.mark.parametrize(
    ("given", "outcome"),
    [*product(("True", "1", "on"), ["message_not_found"]), *product(("False", "0", ""), ["dropped"])],
)
def test_a_form_requires_the_thread_unless_its_field_is_empty_false_or_zero(forum, given, outcome):
    parts = {"Message": (None, "m"), "ReplyTo": (None, "999"), "RequireThread": (None, given)}
    assert outcome_of(forum.worker.client.post("/rooms/a", files=parts, headers=bearer(forum.yan))) == outcome


@pytest.mark.parametrize(("path", "body"), [("", {"Message": "m"}), ("/answers", {"Text": "m"})])
def test_a_repeated_request_gets_no_warning_because_it_posts_nothing(forum, path, body):
    forum.worker.call(forum.worker.raft.know_keys)
    forum.write(forum.zoe, "first")
    headers, reply = bearer(forum.bot) | {"Idempotency-Key": "k"}, body | {"ReplyTo": 999}
    answers = [forum.worker.client.post(f"/rooms/a{path}", json=reply, headers=headers) for _ in range(2)]
    assert [*map(outcome_of, answers)] == ["dropped", "posted"]
