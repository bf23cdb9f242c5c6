"""Posts that open and reopen tasks give the same state, however a node has batched them."""

from __future__ import annotations

from itertools import permutations

import pytest

from raftchat.chat.apply import advance
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import KIND_POST
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import ImportTask
from tests.support.chat.memory_log import MemoryLog


@pytest.mark.slow
def test_a_batch_of_replies_and_new_tasks_gives_the_state_of_single_entries() -> None:
    # A room's first reply or task gives it its number in the table, so their order is part of the state.
    for order in permutations(range(5)):
        log = MemoryLog()
        log.append(*raise_level(KNOWN, closed=False))
        plain, _, done, archived = (log.post(key) for key in (b"plain", b"new", b"old", b"archive"))
        log.append(*ImportTask(done, "done").command(b"old"))
        log.append(*ChangeSettings(archived=True).command(b"archive"))
        for key in (b"new", b"old"):
            log.append(*ChangeSettings.of({"TaskPerThread": True}).command(key))
        posts = (
            (b"plain", {"ReplyTo": plain, "Thread": plain}),
            (b"new", {}),
            (b"old", {"ReplyTo": done, "Thread": done, "Hook": {"ID": 0, "Mail": {"From": "ann@example.org"}}}),
            (b"old", {}),
            (b"archive", {"ReplyTo": archived, "Thread": archived}),
        )
        for key, members in map(posts.__getitem__, order):
            log.append(KIND_POST, key, encode_post("ann", "hello", members))

        single, batched = ChatState(), ChatState()
        for index in range(1, log.last_index + 1):
            advance(single, log, index, index)
        advance(batched, log, 1, log.last_index)
        assert batched.state_hash() == single.state_hash(), order
        assert (batched.tasks.open_in(b"new"), batched.tasks.open_in(b"old")) == (1, 2)
        assert not batched.conversation.replies(b"archive", archived), "a refused reply joins no thread"
