"""Builds chat states from a log in memory."""

from __future__ import annotations

from raftchat.chat.apply import advance
from raftchat.chat.state import ChatState
from tests.support.chat.memory_log import MemoryLog


def applied(log):
    state = ChatState()
    advance(state, log, 1, log.last_index)
    return state


def state_with_many_rooms():
    log = MemoryLog()
    for number in range(100_000):
        log.post(b"a room with a name of some length, number %d" % number)
    return applied(log)
