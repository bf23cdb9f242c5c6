"""Model test of missing segments: after any history a store and its copy open, but never without the oldest message."""

from __future__ import annotations

import shutil
from pathlib import Path
from random import Random

import pytest

from raftchat import _log
from raftchat.chat.commands import Command, delete_message, edit_message, remove_room, set_retention
from raftchat.chat.retention.policy import Policy
from raftchat.config import Config
from raftchat.console.exits import CORRUPT, NodeFailed
from raftchat.datadir import incarnation, segment_files, snapshot
from raftchat.node.missing_segments import first_message
from raftchat.node.open_directory import open_directory
from tests.support.storage.data_dir import flip
from tests.support.storage.store import Store, open_store, small_config

ROOMS = ("a", "b", "c")


def something_happens(store: Store, rng: Random, ids: list[tuple[bytes, int]]) -> None:
    key = rng.choice(ROOMS).encode()
    policy = Policy(max_messages=rng.choice([None, 1, 30]), max_age_ms=rng.choice([None, 1000, 20_000]))
    commands: list[Command] = [
        remove_room(key, rng.choice([None, store.owner.commit_index + 1])),
        set_retention(rng.choice([key, b""]), policy),
        *store.owner.proposed[-1:],  # Once more: void.
    ]
    if ids:
        changed, number = rng.choice(ids)
        commands += [
            delete_message(changed, number, 0),
            edit_message(changed, number, 0, "u", "new", store.config),
        ]
    if rng.random() < 0.6:
        ids += [(key, number) for number in store.post(key.decode(), rng.choice([1, 20, 60]))]
    else:
        store.owner.append(_log.pack(*rng.choice(commands)))
    store.rounds(2, ms=rng.choice([0, 1000, 20_000]))


def copied(store: Store, target: Path, why: str) -> Path:
    store.opened.hard_state_file.write(1, 0, store.owner.commit_index)
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(store.path, target)
    incarnation.begin(str(target), why)
    return target


def last_index(path: Path) -> int:
    opened = open_directory(Config(), str(path))
    opened.log.close()
    return opened.log.last_index


def lose_the_oldest_segment(store: Store, path: Path) -> bool:
    """With what it was made of. False: there is no other one, or no message in it."""
    segments = store.opened.log.segments()
    if len(segments) < 2 or not 0 < first_message(store.state) < segments[1].base_index:
        return False
    for file in (path / "log").glob("*.log"):
        if segment_files.read_header(str(file)).base_index < segments[1].base_index:
            file.unlink()
    return True


@pytest.mark.deep
@pytest.mark.parametrize("seed", range(4))
def test_only_a_log_that_lost_a_message_is_refused(tmp_path: Path, seed: int) -> None:
    rng, ids = Random(seed), list[tuple[bytes, int]]()
    store = open_store(tmp_path / "node", small_config())
    refused = 0
    for number in range(60):
        something_happens(store, rng, ids)
        if number % 4:
            continue
        if rng.random() < 0.3:
            store.abandon()
            store = open_store(store.path, store.config, store.clock)
            store.owner.commit_index = store.opened.log.last_index
        store.owner.takes_proposals = False  # So that its state is that after the last entry.
        store.rounds(1)
        store.owner.takes_proposals = True
        there = store.opened.log.last_index
        copy = copied(store, tmp_path / "copy", rng.choice([incarnation.NOT_RECOVERING, incarnation.COPIED]))
        paths = snapshot.paths(str(copy / "snapshots"))
        if len(paths) > 1 and rng.random() < 0.5:
            flip(paths[0], 100)
        assert last_index(copy) == there
        copy = copied(store, copy, incarnation.NOT_RECOVERING)
        if lose_the_oldest_segment(store, copy):
            with pytest.raises(NodeFailed) as failure:
                last_index(copy)
            assert failure.value.code == CORRUPT
            refused += 1
    store.abandon()
    assert refused
