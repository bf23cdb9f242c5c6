"""Random logs of all commands: applying them never raises, and neither snapshots nor batches change the result."""

from __future__ import annotations

import secrets
from random import Random
from unittest.mock import patch

import pytest

from raftchat.chat import apply, vacuum
from raftchat.chat.apply import advance
from raftchat.chat.migrations import rules
from raftchat.chat.rooms._posts import apply_plain_posts
from raftchat.chat.state import ChatState
from tests.support.chat.full_story import OPERATIONS, FullStory, operation
from tests.support.fresh import FRESH
from tests.support.storage.table import file_of
from tests.sweeps.state_memory import memory_of

ENTRIES = 1000
LIKELY = (53, 74, 93, 81, 33, 61, 0, 55, 54, 22, 9, 64)
"""Seeds to try first, because they had the rarest operations. If they no longer do, the test only takes longer."""


@pytest.fixture(autouse=True)
def removals_leave_dead_rows(monkeypatch):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 3)


def content(state):
    """Without the index and the time, which every entry changes."""
    return state.encode().partition(b'"AppliedTime":')[2].lstrip(b"0123456789")


def restarted(state, random):
    """As a process loads it from a snapshot, perhaps after the table was flushed and some of its files were merged."""
    if random.random() < 0.2:
        return ChatState.decode(state.encode())
    if rules.ROWS_IN_TABLE.holds(state) and random.random() < 0.5:
        table, index = state.table, state.applied_index
        kept = random.randint(0, min(4, len(table.runs)))
        table.adopt([*table.runs[:kept], file_of(table, kept, len(table.runs) + 1, index)], index)
    return state.copy()


def refusals(state, indexes):
    return {index: state.refusal(index) or state.refused_writes.get(index) for index in indexes}


def check_seed(seed):
    story, random = FullStory(seed), Random(seed)
    log, state, batched, reloaded = story.log, story.state, ChatState(), ChatState()
    try:
        for entry in story.entries(ENTRIES):
            # As in a worker. The other two states go without that shortcut.
            if not apply_plain_posts(state, log.scan(entry.index, entry.index), entry.index):
                advance(state, log, entry.index, entry.index)
            if random.random() < 0.04 or entry.index == ENTRIES:
                batch = range(batched.applied_index + 1, entry.index + 1)
                for name, other in (("batches", batched), ("snapshots", reloaded)):
                    with patch.object(apply, "apply_plain_posts", return_value=False):
                        advance(other, log, batch[0], batch[-1])
                    assert refusals(other, batch) == refusals(state, batch), f"{name} change a refusal in {batch}"
                    assert other.state_hash() == state.state_hash(), f"{name} change the hash in {batch}"
                reloaded = restarted(reloaded, random)
                loaded = memory_of(reloaded)
                for path, value in memory_of(state).items():
                    assert loaded.get(path) == value, f"a snapshot changes {path} after {batch}"
    except Exception as error:
        error.add_note(f"To repeat it: check_seed({seed}). The last entry: {log.all[-1:]}")
        raise


def remove_effective_operations(seed, unseen):
    story = FullStory(seed)
    state = story.state
    for entry in story.entries(ENTRIES):
        before = content(state) if operation(entry) in unseen else None
        advance(state, story.log, entry.index, entry.index)
        # Many commands have no effect although they are not refused.
        if before and state.refusal(entry.index) is None and content(state) != before:
            unseen.remove(operation(entry))


def test_every_operation_takes_effect():
    unseen = set(OPERATIONS)
    for seed in dict.fromkeys((*LIKELY, *range(50))):
        # Any change of a part changes the stories, and then a rare operation may need some more seeds.
        if unseen:
            remove_effective_operations(seed, unseen)
    assert not unseen, "`full_story.py` makes no command of this kind and Act that changes the state"


@pytest.mark.sampled(3)
@pytest.mark.parametrize("seed", range(35))
def test_replicas_agree(seed):
    check_seed(seed)


@pytest.mark.deep
@pytest.mark.parametrize("first", range(100, 400, 20))
def test_replicas_agree_on_many_seeds(first):
    first = secrets.randbelow(10**9) if FRESH else first
    for seed in range(first, first + 20):
        check_seed(seed)
