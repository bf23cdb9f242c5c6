"""The cluster's feature level: applied like any command, remembered by snapshots, never lower."""

from __future__ import annotations

import orjson
import pytest

from raftchat._log import Entry
from raftchat.chat.apply import apply_command
from raftchat.chat.cluster.feature_level import FIRST, KIND_LEVEL, KNOWN, raise_level
from raftchat.chat.errors import BadCommand, NewerState
from raftchat.chat.state import VERSION, ChatState


def command(state: ChatState, key: bytes, value: bytes) -> None:
    apply_command(state, Entry(state.applied_index + 1, 1, 1000, KIND_LEVEL, key, b"", value))


def test_a_level_holds_once_it_is_applied_and_in_snapshots() -> None:
    state = ChatState()
    assert state.level == FIRST
    command(state, *raise_level(KNOWN)[1:])
    assert state.level == KNOWN
    assert ChatState.decode(state.encode()).level == KNOWN


def test_a_cluster_that_never_raised_it_writes_what_the_first_release_reads() -> None:
    document = orjson.loads(ChatState().encode())
    assert "Level" not in document
    assert document["Version"] < VERSION


def test_a_state_of_a_higher_level_is_refused() -> None:
    state = ChatState()
    command(state, *raise_level(KNOWN)[1:])
    document = orjson.loads(state.encode())
    with pytest.raises(ValueError, match="feature level"):
        ChatState.decode(orjson.dumps(document | {"Level": KNOWN + 1}))
    with pytest.raises(NewerState):
        ChatState.decode(orjson.dumps(document | {"Version": VERSION + 1}))


@pytest.mark.parametrize(
    ("key", "value"),
    [
        (b"", b'{"Level":%d}' % (KNOWN + 1)),
        (b"", b'{"Level":1}'),
        (b"", b'{"Level":"2"}'),
        (b"", b"[]"),
        (b"room", b'{"Level":2}'),
    ],
)
def test_a_level_that_is_not_understood_halts_the_node(key: bytes, value: bytes) -> None:
    state = ChatState()
    with pytest.raises(BadCommand, match="Install that version"):
        command(state, key, value)
    assert state.applied_index == 0
