"""Direct rooms are found by their people, and a large team's take little memory in each process."""

from __future__ import annotations

import tracemalloc
from itertools import combinations
from random import Random

import orjson
import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.rooms.direct import new_key, open_direct
from raftchat.chat.state import ChatState
from tests.support.chat.conversation import Chat


def chat_with_all_pairs() -> tuple[Chat, dict[tuple[int, ...], bytes]]:
    chat, random = Chat(), Random(1)
    pairs = list(combinations(chat.people, 2))
    keys = {pair: new_key(random.randbytes) for pair in random.sample(pairs, len(pairs))}
    for pair, key in keys.items():
        chat.do(open_direct(key, pair))
    return chat, keys


def test_a_direct_room_is_found_by_exactly_its_people_also_after_a_snapshot() -> None:
    chat, keys = chat_with_all_pairs()
    for state in chat.state, chat.state.copy():
        assert {pair: state.directs.key_of(reversed(pair)) for pair in keys} == keys
        for others in chat.people[:1], chat.people[:3], chat.people[-1:]:
            assert state.directs.key_of(others) is None


def test_a_snapshot_with_two_direct_rooms_of_the_same_people_is_refused() -> None:
    document = orjson.loads(chat_with_all_pairs()[0].state.encode())
    document["Direct"][-1][2] = document["Direct"][0][2]
    with pytest.raises(ValueError, match="two direct rooms have the same people"):
        ChatState.decode(orjson.dumps(document))


def test_loading_a_snapshot_with_many_rooms_needs_little_extra_memory() -> None:
    chat = Chat()
    chat.do(raise_level(3))
    chat.state.my_rooms.appeared = {b"dm-%024d" % number: 1000 + number for number in range(5000)}
    encoded = chat.state.encode()
    tracemalloc.start()
    try:
        state = ChatState.decode(encoded)
        held_bytes, peak_bytes = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert state.my_rooms.appeared == chat.state.my_rooms.appeared
    assert peak_bytes - held_bytes < 60 * 5000
