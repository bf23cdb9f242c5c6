"""A reply that is sent again under its key gets the first answer, although its parent has been deleted since."""

import json
from unittest.mock import AsyncMock

import pytest
from websockets.sync.client import connect

from raftchat.ipc.file_requests import Holding
from raftchat.server.core.services.link.raft_link import RaftLink
from tests.support.rest import bearer
from tests.support.server.closed_team import founded
from tests.support.server.mcp import request as rpc


def ask(team, path, token=None, **request):
    answer = team.worker.client.post(path, headers=bearer(token or team.ada) | {"Idempotency-Key": "k"}, **request)
    return answer.text if answer.is_success else answer.json()["code"]


def by_json(team, parent, text, path="/rooms/hall"):
    return ask(team, path, json={"Message": text, "ReplyTo": parent, "ThreadOnly": True})


def by_json_with_query(team, parent, text):
    """The fast path takes no request with a query."""
    return by_json(team, parent, text, "/rooms/hall?source=cron")


def by_form(team, parent, text):
    return ask(team, "/rooms/hall", files={"Message": (None, text), "ReplyTo": (None, str(parent))})


def by_form_with_file(team, parent, text):
    parts = {"Message": (None, text), "ReplyTo": (None, str(parent)), "Files": ("report.txt", b"all green")}
    return ask(team, "/rooms/hall", files=parts)


def by_hook(team, parent, text):
    return ask(team, f"{team.hook}?thread_id={parent}", json={"text": text})


def by_poll(team, parent, text):
    return ask(team, "/rooms/hall/polls", json={"Question": text, "Options": ["a", "b"], "ReplyTo": parent})


def by_streamed_answer(team, parent, text):
    return ask(team, "/rooms/hall/answers", team.robot, json={"Text": text, "ReplyTo": parent})


def by_socket(team, parent, text):
    with connect(f"ws://127.0.0.1:{team.worker.port}/ws?room=quiet", additional_headers=bearer(team.ada)) as socket:
        socket.send(json.dumps({"RoomName": "hall", "Message": text, "ReplyTo": parent, "Key": "k"}))
        answer = json.loads(socket.recv(30))
    return answer["Error"]["code"] if "Error" in answer else answer["ID"]


def by_assistant(team, parent, text):
    arguments = {"RoomName": "hall", "Message": text, "ReplyTo": parent, "Key": "k"}
    result = team.must("POST /mcp", rpc("tools/call", name="post", arguments=arguments))["result"]
    return "message_not_found" if result.get("isError") else result["structuredContent"]["ID"]


WAYS = (
    *(by_json, by_json_with_query, by_form, by_form_with_file),
    *(by_hook, by_poll, by_streamed_answer, by_socket, by_assistant),
)


@pytest.fixture
def team(tmp_path, monkeypatch):
    monkeypatch.setattr(RaftLink, "files", AsyncMock(return_value=(Holding.STORED, b"")))
    with founded(tmp_path) as team:
        team.worker.call(team.worker.raft.know_keys)
        yield team


def new_reply(team):
    return team.must("POST /rooms/hall", {"Message": "question", "ReplyTo": team.message})["ID"]


@pytest.mark.parametrize("send", WAYS)
def test_retried_reply_gets_the_first_answer_and_a_new_one_is_refused(team, send):
    parent, gone = new_reply(team), new_reply(team)
    team.must(f"DELETE /rooms/hall/messages/{gone}")
    assert send(team, gone, "answer") == "message_not_found"
    first = send(team, parent, "answer")
    assert team.must("GET /rooms/hall")[-1]["ReplyTo"] == parent
    team.must(f"DELETE /rooms/hall/messages/{parent}")
    with team.unchanged():
        assert send(team, parent, "answer") == first
        assert send(team, parent, "another") == "message_not_found"


def test_retried_reply_that_was_removed_with_its_room_is_not_posted_again(team):
    by_json(team, team.message, "answer")
    team.must("DELETE /rooms/hall")
    team.must("PUT /rooms/hall", {"Create": True})
    with team.unchanged():
        assert by_json(team, team.message, "answer") == "message_not_found"
