"""Which entry is named when applying posts fails."""

import pytest

from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_POST
from raftchat.chat.errors import EntryFailed
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog


def test_a_post_that_cannot_be_counted_in_an_existing_room_is_blamed():
    state, log = ChatState(), MemoryLog()
    for key in (b"a", b"b", b"a", b"b"):
        log.append(KIND_POST, key, b'"Message":"m","User":"u"')
    advance(state, log, 1, 2)
    state.rooms[b"b"].last_id = 100
    with pytest.raises(EntryFailed, match="entry 4 "):
        advance(state, log, 3, 4)
