"""Every driver gives a post the same answer, and the actions work without any driver."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Coroutine, Iterator
from contextlib import ExitStack
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from raftchat.chat.rooms.my_rooms import CreateRoom
from raftchat.server.core.access.caller import Caller, Place
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.credential_checks import SecondFactor
from raftchat.server.core.actions.editing import delete, edit
from raftchat.server.core.actions.login import log_in
from raftchat.server.core.actions.new_post import Draft, NewPost
from raftchat.server.core.actions.reacting import pin, react
from raftchat.server.core.actions.read_access import find_message, reach_message, reach_room
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.fast_path import permits
from tests.support.server.people import FAST, PASSWORD
from tests.support.server.team import NAME, Team
from tests.support.server.worker import running
from tests.unit.server.core.all_drivers import POSTED, code_of, drivers


@pytest.fixture
def team(tmp_path: Path) -> Iterator[Team]:
    with running(tmp_path, config=FAST) as worker:
        team = Team(worker)
        yield team


@pytest.fixture
def taken_in_c(monkeypatch: pytest.MonkeyPatch) -> list[bool]:
    """What the C fast path was told about the posts that it could encode."""
    answers: list[bool] = []

    permit = permits.permit

    def noted(*arguments: Any) -> Any:
        given = permit(*arguments)
        answers.append(given is not None)
        return given

    monkeypatch.setattr(permits, "permit", noted)
    return answers


@pytest.mark.slow
def test_every_driver_refuses_a_post_for_the_same_first_fault(taken_in_c: list[bool], team: Team) -> None:
    """The order is: the room's name, the right to the room, the text, the form of the name, and whose name it is."""
    limited = team.ask("POST", "/me/tokens", team.bob, {"Rooms": ["hall"]}).json()["Token"]
    # The token, its own name, and the faults of posting to `porch`, to the private room, and as zoe.
    callers = [
        ("", "guest", None, "room_private", "name_registered"),
        (team.bob, "bob", None, "room_private", "user_not_yours"),
        (team.yan, "yan", None, None, "user_not_yours"),
        (limited, "bob", "room_forbidden", "room_forbidden", "user_not_yours"),
    ]
    # A mention makes a post wait for the leader, which is another way through each driver.
    texts = {"hello": None, "@zoe": None, " ": "message_empty", "@zoe \0": "message_nul"}
    for token, own_name, in_porch, in_private, as_zoe in callers:
        rooms = {"porch": in_porch, NAME: in_private, "x" * 300: "room_too_long"}
        names = {own_name: None, "": "user_empty", "zoe": as_zoe}
        with ExitStack() as stack:
            ways = drivers(team, token, stack)
            for room, text, name in product(rooms, texts, names):
                expected = rooms[room] or texts[text] or names[name] or POSTED
                codes = {way: send(room, {"Message": text, "User": name}) for way, send in ways.items()}
                assert codes == dict.fromkeys(ways, expected), (own_name, room, text, name)
    assert set(taken_in_c) == {True, False}


@pytest.mark.slow
def test_every_driver_refuses_a_malformed_body_only_after_the_right_to_the_room(team: Team) -> None:
    """The clients ask with an empty body whether `#board` is a private room, before they take it to mean `board`."""
    bodies = [
        ({}, "message_missing"),
        ({"User": "guest", "Message": 1}, "message_wrong_type"),
        ({"User": ["guest"], "Message": "hello"}, "user_wrong_type"),
        ({"User": "guest", "Message": "hello", "ReplyTo": "seven"}, "message_not_found"),
        ({"User": "guest", "Message": "hello", "ThreadOnly": True}, "message_not_found"),
        ({"User": "guest", "Message": "hello", "private": True}, "body_unknown_member"),
        ({"Message": "hello"}, "user_missing"),
    ]
    with ExitStack() as stack:
        ways = {way: send for way, send in drivers(team, "", stack).items() if way != "form"}  # A form has only text.
        for body, expected in bodies:
            for room, code in (("porch", expected), (NAME, "room_private")):
                assert {way: send(room, body) for way, send in ways.items()} == dict.fromkeys(ways, code), body


def test_a_hook_refuses_a_post_for_its_key_then_its_secret_then_its_text(team: Team) -> None:
    """A hook has no faults of room or name: its secret is its right, and it mends the name."""
    url = team.ask("POST", f"/rooms/{NAME}/hooks", team.yan, {}).json()["URL"]
    keys, urls = {"a b": "invalid_key", "a": None}, {url + "0": "hook_not_found", url: None}
    texts = {" ": "message_empty", "hello": None}
    for key, to, text in product(keys, urls, texts):
        answer = team.ask("POST", to, body={"text": text, "username": "zoe"}, **{"Idempotency-Key": key})
        code = POSTED if answer.content == b"ok" else code_of(answer.content)
        assert code == (keys[key] or urls[to] or texts[text] or POSTED)


def play(team: Team, scenario: Callable[[Services], Coroutine[Any, Any, None]]) -> None:
    worker = team.worker
    asyncio.run_coroutine_threadsafe(scenario(worker.server._services), worker.call(asyncio.get_running_loop)).result(
        30
    )


async def logged_in(services: Services, name: str) -> Caller:
    return Caller((await log_in(services, Caller(None), name, PASSWORD, "test", SecondFactor())).session)


async def refusal(action: Coroutine[Any, Any, Any]) -> str:
    with pytest.raises(Problem) as raised:
        await action
    return raised.value.code


def test_a_message_is_posted_edited_marked_and_deleted_without_a_request(team: Team) -> None:
    async def new_text() -> Draft:
        return Draft("better")

    async def scenario(services: Services) -> None:
        yan, room = admit(services, await logged_in(services, "yan")), NAME.encode()
        posted = await posting.post(services, yan, room, NewPost(Draft("good")))
        await edit(services, yan, room, posted.id, new_text)
        await react(services, yan, room, posted.id, "👍", on=True)
        await pin(services, yan, room, posted.id, on=True)
        (shown,) = json.loads(services.replica.messages(room, [posted.id]))
        assert (shown["Message"], shown["Pinned"], shown["Reactions"][0]["Users"]) == ("better", True, ["yan"])
        await delete(services, yan, room, posted.id)
        assert await find_message(services, yan, room, posted.id) is None

    play(team, scenario)


def test_a_hidden_room_and_its_messages_are_reached_like_missing_ones(team: Team) -> None:
    async def scenario(services: Services) -> None:
        yan, bob, room = await logged_in(services, "yan"), await logged_in(services, "bob"), NAME.encode()
        assert (await reach_room(services, yan, room)).name == NAME
        assert (await reach_message(services, yan, room, team.message)).user == "zoe"
        for caller, key in ((bob, room), (Caller(None), room), (yan, b"nowhere")):
            assert await refusal(reach_room(services, caller, key)) == "room_not_found"
            assert await refusal(reach_message(services, caller, key, team.message)) == "message_not_found"

    play(team, scenario)


def test_a_caller_is_the_operator_only_if_its_driver_says_so(team: Team) -> None:
    async def scenario(services: Services) -> None:
        room, address = NAME.encode(), ("127.0.0.1", 1)
        visitor, operator = admit(services, Caller(None, address)), admit(services, Caller(None, address, Place.LOCAL))
        assert await refusal(delete(services, visitor, room, team.message)) == "loopback_only"
        await delete(services, operator, room, team.message)

    play(team, scenario)
    assert team.ask("GET", f"/rooms/{NAME}", team.zoe).json() == []


def test_a_command_that_no_node_could_parse_is_never_proposed(tmp_path: Path) -> None:
    with running(tmp_path, config=FAST) as worker:
        before = worker.server._services.replica.applied_index
        committing = commit_change(worker.server._services, CreateRoom().command(key=b""))
        with pytest.raises(ValueError, match="room"):
            asyncio.run_coroutine_threadsafe(committing, worker.call(asyncio.get_running_loop)).result(10)
        assert worker.server._services.replica.applied_index == before
