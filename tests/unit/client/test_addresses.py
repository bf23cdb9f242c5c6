"""Every call of both clients that takes a room resolves `#general`, or is listed as taking it literally."""

from __future__ import annotations

import contextlib
import inspect
import json
import re
import subprocess

import httpx2
import pytest

from raftchat.client import Refused, SyncClient, Unreachable
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT
from tests.unit.client.calls import CALLS, ways_to_call
from tests.unit.client.support import Clock, Rest, client, created, problem, run

LITERAL = {
    *("create_room", "delete_room", "trash_room", "restore_room", "set_private", "topic", "set_topic"),
    *("room_settings", "set_room_settings", "room_people", "add_person", "add_people", "remove_person"),
    *("members", "member", "add_member", "remove_member", "create_hook", "list_hooks", "delete_hook", "retry_hook"),
    *("merge_room", "free_title", "set_hook_urgency", "retention", "set_retention", "delete_retention"),
}
WITH_A_ROOM = sorted(name for name in CALLS if "room" in inspect.signature(getattr(SyncClient, name)).parameters)
OPTIONAL = {"remind", "change_scheduled", "use_shortcut", "retention", "set_retention", "delete_retention"}
IN_JAVASCRIPT = """
import { RaftChat } from "./web/raftchat.js";
let last;
const fetch = async (url, { method, body }) => {
  last = `${decodeURIComponent(url.pathname)} ${body}`;
  if (url.pathname === "/rooms/general/topic") return Response.json({ Topic: "" });
  return Response.json({ code: "room_not_found" }, { status: 404 });
};
const chat = new RaftChat({ nodes: "http://a:1", io: { fetch } });
const BY_POSITION = `messages messageAt pins setMyRoom roomReminders startCall commands savedIn markDone myThreads
  roomFiles createRoom deleteRoom trashRoom restoreRoom setPrivate topic setTopic roomSettings setRoomSettings
  roomPeople members listHooks roomCall roomTasks`.split(/[^a-z]+/i);
const call = async (name, room) => {
  if (name === "setRetention") return chat[name]({}, { room });
  const second = { messageAt: new Date(), myThreads: [1] }[name] ?? {};
  const named = { room, id: 1, user: "u", bot: "b", ...{ freeTitle: { title: "t" }, mergeRoom: { into: "i" } }[name] };
  return BY_POSITION.includes(name) ? chat[name](room, second) : chat[name](named);
};
const found = {};
for (const name of process.argv.slice(1)) {
  await call(name, "#general").catch(() => {});
  found[name] = [last, await call(name).catch((error) => error.message)];
}
console.log(JSON.stringify(found));
"""


def rooms_in(request: str) -> list[str]:
    return re.findall("#?general", request)


@pytest.mark.slow
def test_only_python_calls_that_manage_a_room_take_its_name_literally() -> None:
    requests = []

    def answer(request: httpx2.Request) -> httpx2.Response:
        requests.append(f"{request.url.path} {request.content.decode()}")
        if request.url.path == "/rooms/general/topic":
            return httpx2.Response(200, json={"Topic": ""})
        return problem(404, "room_not_found", retryable=False)

    with SyncClient("http://a:1", transport=httpx2.MockTransport(answer)) as chat:
        for name in WITH_A_ROOM:
            with contextlib.suppress(Refused):
                list(getattr(chat, name)(**next(ways_to_call(getattr(chat, name))) | {"room": "#general"}))
            assert rooms_in(requests[-1]) == ["#general" if name in LITERAL else "general"], name


@pytest.mark.slow
def test_javascript_takes_the_same_names_literally_and_refuses_a_forgotten_room() -> None:
    names = {re.sub("_(.)", lambda found: found[1].upper(), name): name for name in WITH_A_ROOM}
    del names["history"], names["typing"]
    command = NODEJS, "--input-type=module", "-e", IN_JAVASCRIPT, *names
    for name, (request, without_room) in json.loads(subprocess.check_output(command, cwd=ROOT)).items():
        assert rooms_in(request) == ["#general" if names[name] in LITERAL else "general"], name
        assert ("needs the name of a room" in without_room) == (names[name] not in OPTIONAL), name


def test_a_plain_name_costs_no_further_request() -> None:
    rest = Rest(created(1))
    run(client(rest, Clock()).post("general", "hello"))
    assert len(rest.requests) == 1


def test_a_lost_answer_about_the_direct_room_does_not_say_that_the_message_may_be_posted() -> None:
    rest = Rest(problem(404, "room_not_found", retryable=False), *[httpx2.ReadError("reset")] * 50)
    with pytest.raises(Unreachable):
        run(client(rest, Clock(), patience_s=1).post("@bob", "secret"))
    assert {request.url.path for request in rest.requests} == {"/rooms/@bob/topic", "/direct"}
