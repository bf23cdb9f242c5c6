"""This version writes the commands of the last release byte for byte, and the same log gives the same state."""

from __future__ import annotations

import json
import os
import subprocess
import sys
from itertools import pairwise
from pathlib import Path

import pytest

from raftchat.chat.apply import advance
from raftchat.chat.state import COMMANDS, ChatState
from tests.support.chat.memory_log import MemoryLog
from tests.support.chat.random_story import stories
from tests.support.released import LATEST, ROOT

RENAMED = {"raftchat.chat.cluster.feature_level": "raftchat.chat.feature_level"}
"""What the stories import by another name than in the release."""


def printed_by_the_release(file, arguments, directory):
    """The output of a file below `tests/`, with the release's source and the release's other test helpers."""
    archive = subprocess.check_output(["git", "archive", LATEST.commit, "tests/support"], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    (directory / "tests/__init__.py").touch()
    source = (ROOT / "tests" / file).read_text()
    for name, released_name in RENAMED.items():
        source = source.replace(name, released_name)
    (directory / "tests" / Path(file).name).write_text(source)
    command = [sys.executable, "-m", f"tests.{Path(file).stem}", *map(str, arguments)]
    environment = os.environ | {"PYTHONPATH": str(LATEST.build())}
    return subprocess.check_output(command, cwd=directory, env=environment, text=True).rstrip("\n").split("\n")


def in_batches(*ends):
    """Run a test with the seeds up to each end, so that no run nears the timeout. All but the first are deep."""
    deep = [pytest.param(range(*bounds), marks=pytest.mark.deep) for bounds in pairwise(ends)]
    return pytest.mark.parametrize("seeds", [range(ends[0]), *deep], ids=map(str, ends))


@in_batches(3, 25, 50, 75, 100)
def test_each_entry_gives_the_released_bytes_refusal_and_hash(seeds, tmp_path):
    for line, theirs in zip(
        stories(seeds), printed_by_the_release("support/chat/random_story.py", seeds, tmp_path), strict=True
    ):
        assert line == theirs


@in_batches(15, 30, 45)
@pytest.mark.parametrize("hash_every", [20, pytest.param(1, marks=pytest.mark.deep)])
def test_replaying_the_last_releases_log_gives_the_same_refusals_and_state_hashes(seeds, hash_every, tmp_path):
    """Hashes are compared only every `hash_every` entries: they are slow, and most differences last that long."""
    applied, lines = set(), printed_by_the_release("nodes/releases/print_story.py", [hash_every, *seeds], tmp_path)
    for seed, line in zip(seeds, lines, strict=True):
        log, state = MemoryLog(), ChatState()
        for kind, key, value, meta, time_ms, refusal, state_hash in json.loads(line):
            index = log.append(kind, bytes.fromhex(key), bytes.fromhex(value), time_ms, bytes.fromhex(meta))
            advance(state, log, index, index)
            assert state.refusal(index) == refusal, f"seed {seed}: {log.all[-1]}"
            assert state_hash is None or state.state_hash() == state_hash, f"seed {seed}: {log.all[-1]}"
            if refusal is None:
                applied.add(kind)
    # The release's own stories choose the kinds, and a rare one is missing from some batches. CI's batch has all.
    if 0 in seeds:
        assert applied >= {kind for kind, row in COMMANDS.items() if row.since_level <= LATEST.feature_level}
