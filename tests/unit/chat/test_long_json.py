"""Long JSON processed in slices gives the same result as in one piece."""

from __future__ import annotations

from collections.abc import Iterator
from random import Random
from typing import Any

import orjson
import pytest

from raftchat.chat import long_json
from raftchat.chat.accounts.account_commands import LOOPBACK
from raftchat.chat.apply import apply_runs
from raftchat.chat.commands import delete_message
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.access import Member, PrivateRoom
from raftchat.chat.rooms.access_commands import RoomRole
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog
from tests.unit.chat.edit_entries import say


def lazily(value: Any, random: Random) -> Any:
    """The same, with some lists as generators, wherever that may be."""
    if isinstance(value, dict):
        return {name: lazily(member, random) for name, member in value.items()}
    if type(value) is list:
        elements = [lazily(element, random) for element in value]
        return (element for element in elements) if random.random() < 0.5 else elements
    return value


def some(random: Random, depth: int) -> Any:
    members = [some(random, depth - 1) for _ in range(random.randrange(9))] if depth else []
    return random.choice(
        [{f'"{at}ü': member for at, member in enumerate(members)}, members, members, tuple(members), "a,[]", 7, None]
    )


@pytest.mark.parametrize("seed", range(30))
def test_it_is_what_one_call_gives(seed: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(long_json, "SLICE", 3)
    random = Random(seed)
    for _ in range(20):
        value = some(random, 4)
        plain = orjson.dumps(value)
        if b"(" not in plain:
            assert long_json.dumps(lazily(value, random)) == plain


@pytest.mark.parametrize("rows", [0, 1, long_json.FEW, long_json.FEW + 1, 3 * long_json.SLICE])
def test_an_element_is_the_same_however_much_is_in_it(rows: int) -> None:
    def found() -> Iterator[Any]:
        yield long_json.element("a", ((at, True) for at in range(rows)), 5, rows=rows)

    assert long_json.dumps(found()) == orjson.dumps([["a", [(at, True) for at in range(rows)], 5]])


@pytest.mark.parametrize("count", [0, 1, long_json.SLICE, 2 * long_json.SLICE + 1])
def test_in_order_is_sorted(count: int) -> None:
    keys = [b"%d" % number for number in Random(count).sample(range(count), count)]
    assert list(long_json.in_order(keys)) == sorted(keys)


def large_state(count: int) -> ChatState:
    """Of everything that may be much, much; and in one room."""
    log, state = MemoryLog(), ChatState()
    for number in range(count):
        log.post(b"busy" if number % 2 else b"%d" % number)
    apply_runs(state, count, log.scan(1, count))
    for post in log.posts(b"busy"):
        say(state, delete_message(b"busy", post.index, LOOPBACK))
    state.policies.rooms.update((key, Policy(max_messages=9)) for key in state.rooms)
    members = {account: Member(RoomRole.MEMBER, 5) for account in range(count)}
    state.access._add(b"private", PrivateRoom(1, 5, members))
    return state


def values(given: Any) -> int:
    """How many there are in it."""
    members = given.values() if isinstance(given, dict) else given if isinstance(given, list | tuple) else ()
    return 1 + sum(map(values, members))


@pytest.mark.slow
def test_a_state_is_written_in_slices_and_is_what_one_call_gives(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(long_json, "SLICE", 100)
    state, dumps, sizes = large_state(4000), orjson.dumps, []

    def measured(value: Any) -> bytes:
        sizes.append(values(value))
        return dumps(value)

    monkeypatch.setattr(orjson, "dumps", measured)
    encoded = state.encode()
    assert encoded == dumps(orjson.loads(encoded))
    assert sum(sizes) > 40_000
    assert max(sizes) < 1_000, "others wait for the interpreter during one"
