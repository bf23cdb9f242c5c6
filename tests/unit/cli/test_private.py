"""`raft-chat room private …` and the client's support for private rooms, against a worker."""

from __future__ import annotations

import asyncio
import json

import pytest

from raftchat.client import Client, Refused
from tests.support.server.operator import Operator, operator
from tests.support.server.people import member

__all__ = ["operator"]


@pytest.mark.slow
def test_a_private_room_from_its_beginning_to_its_end(operator: Operator) -> None:
    for name in ("zoe", "bob"):
        member(operator.worker, name)
    assert operator.run("room", "private", "board").exit_code == 1
    operator.login("zoe")
    assert operator.done("room", "private", "board") == "board is private.\n"
    assert operator.done("room", "add-member", "board", "bob", "--owner") == "bob is in board and owns it.\n"
    found = json.loads(operator.done("room", "members", "board", "--json"))
    assert [(one["User"], one["Role"]) for one in found] == [("bob", "owner"), ("zoe", "owner")]
    assert operator.done("room", "remove-member", "board", "bob") == "bob is not in board.\n"
    assert operator.done("room", "members", "board").splitlines()[1].split()[0::2] == ["owner", "zoe"]
    assert operator.run("room", "remove-member", "board", "zoe").exit_code == 1
    assert operator.done("room", "public", "board") == "board is everybody's.\n"
    assert [one["User"] for one in json.loads(operator.done("room", "members", "board", "--json"))] == ["zoe"]


@pytest.mark.slow
def test_a_program_keeps_a_private_room(operator: Operator) -> None:
    zoe, bob = (member(operator.worker, name) for name in ("zoe", "bob"))
    # Until there is one, everybody on this machine administers.
    member(operator.worker, "root", Role="admin")

    async def work() -> None:
        url = operator.environment["RAFTCHAT_URL"]
        async with Client([url], token=zoe) as owner, Client([url], token=bob) as other:
            await owner.set_private("board")
            await owner.post("board", "hello")
            assert (await other.messages("board")).messages == ()
            with pytest.raises(Refused) as refused:
                await other.members("board")
            assert refused.value.problem.code == "room_not_found"
            await owner.add_member("board", "bob")
            assert [message.text for message in (await other.messages("board")).messages] == ["hello"]
            assert [(one.user, one.role) for one in await other.members("board")] == [
                ("bob", "member"),
                ("zoe", "owner"),
            ]
            ((room,), _) = (page := await other.rooms()).rooms, page.more
            assert (room.name, room.private, room.role) == ("board", True, "member")
            await owner.remove_member("board", "bob")
            assert (await other.rooms()).rooms == ()
            with pytest.raises(Refused) as refused:
                await owner.set_private("board", False)
            assert refused.value.problem.code == "room_not_empty"

    asyncio.run(asyncio.wait_for(work(), 15))


CAFE, CAFE_APART = "café", "cafe\u0301"
"""One name to the eye: `é`, and `e` with an accent, as file names of macOS have it."""


@pytest.mark.slow
def test_a_name_that_looks_like_a_rooms_is_told_and_nothing_is_changed_by_a_guess(operator: Operator) -> None:
    for name in ("zoe", "bob"):
        member(operator.worker, name)
    operator.login("zoe")
    operator.done("room", "private", CAFE)
    for command in (
        ["private", CAFE_APART],
        ["public", CAFE_APART],
        ["public", f"{CAFE}\u00a0"],
        ["add-member", CAFE_APART, "bob"],
        ["remove-member", f"{CAFE} ", "zoe"],
    ):
        result = operator.run("room", *command)
        assert result.exit_code == 1, command
        assert CAFE in result.stderr, result.stderr
    said = operator.run("room", "public", CAFE_APART).stderr
    assert "no room $'cafe\\u0301', but one that looks the same: 'café'" in said
    rooms = json.loads(operator.done("room", "list", "--json"))
    assert [(room["Name"], room["Private"]) for room in rooms] == [(CAFE, True)]
    # Looking changes nothing.
    result = operator.run("room", "members", CAFE_APART, "--json")
    assert ([one["User"] for one in json.loads(result.stdout)], result.exit_code) == (["zoe"], 0)
    assert "These are in 'café'" in result.stderr


def test_names_that_differ_in_case_or_are_there_themselves_are_names_of_their_own(operator: Operator) -> None:
    member(operator.worker, "zoe")
    operator.login("zoe")
    for name in ("board", "Board", "q1-q2"):
        operator.done("room", "private", name)
    operator.worker.post("q1–q2", "hello")
    assert operator.done("room", "public", "q1–q2") == "q1–q2 is everybody's.\n"


def test_rooms_that_look_the_same_are_told_apart_in_the_list(operator: Operator) -> None:
    for name in ("board", "board\u00a0", CAFE_APART, "L'été à Nice", "👩‍💻"):
        operator.worker.post(name, "hello")
    lines = operator.done("room", "list").splitlines()[1:]
    assert [line.split("Z  ")[1] for line in lines] == [
        "L'été à Nice",
        "board",
        r"$'board\u00a0'",
        r"$'cafe\u0301'",
        "👩‍💻",
    ]


def test_a_list_that_is_empty_says_what_else_may_be_meant(operator: Operator) -> None:
    operator.worker.post("Café am Eck", "hello")
    for more in ([], ["--json"]):
        result = operator.run("room", "list", "--prefix", CAFE_APART, *more)
        assert (result.exit_code, "Did you mean 'Café am Eck'?" in result.stderr) == (0, True)
    assert operator.run("room", "list", "--prefix", "tea").stderr == ""


def test_accounts_that_may_be_meant_are_named(operator: Operator) -> None:
    member(operator.worker, "O'Neil")
    for command in (["delete", "O’Neil"], ["role", "O’Neil", "member"], ["disable", "O’Neil"]):
        result = operator.run("user", *command)
        assert (result.exit_code, 'Did you mean "O\'Neil"?' in result.stderr) == (1, True), result.stderr
    operator.login("O'Neil")
    operator.done("room", "private", "board")
    member(operator.worker, "Zoë–Ann")
    assert operator.done("room", "add-member", "board", "Zoë-Ann") == "Zoë–Ann is in board.\n"
    assert operator.run("room", "remove-member", "board", "Zoë-Ann").exit_code == 1
    assert operator.run("token", "create", "--room", "board ").exit_code == 1


def test_a_lookalike_is_neither_administered_nor_offered_as_the_one_that_may_be_meant(operator: Operator) -> None:
    """Who copies it from there could not see the difference either."""
    member(operator.worker, "\u0441\u043e\u0441\u043e")
    for command in (["role", "coco", "admin"], ["enable", "coco"], ["delete", "coco"]):
        result = operator.run("user", *command)
        assert (result.exit_code, "There is no such account" in result.stderr) == (1, True), command
        assert "Did you mean" not in result.stderr


def test_a_name_typed_with_a_hash_makes_no_second_room(operator: Operator) -> None:
    member(operator.worker, "zoe", Role="admin")
    operator.login("zoe")
    operator.worker.create_rooms("hr", "#real")
    for command in (
        ["room", "private", "#hr"],
        ["room", "create", "#hr"],
        ["invite", "create", "--room", "#hr"],
        ["token", "create", "--room", "#hr"],
    ):
        result = operator.run(*command)
        assert (result.exit_code, "Write the name without #: hr." in result.stderr) == (1, True), command
    operator.done("room", "private", "#real")
    assert [room["Name"] for room in json.loads(operator.done("room", "list", "--json"))] == ["#real", "hr"]


def test_the_commands_for_members_say_that_a_room_is_public(operator: Operator) -> None:
    member(operator.worker, "zoe")
    operator.login("zoe")
    operator.worker.post("ops", "hello")
    for verb in ("add", "remove"):
        said = operator.run("room", f"{verb}-member", "ops", "zoe").stderr
        assert f"ops is a public room, which has no members. See `raft-chat room {verb}-person --help`" in said
    assert "is a public room" not in operator.run("room", "add-member", "op", "zoe").stderr
