"""This version writes the commands of the last release byte for byte, and the same log gives the same state."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from raftchat.chat.state import COMMANDS
from tests.chat.random_story import stories
from tests.released import LATEST, ROOT

pytestmark = pytest.mark.process

# The release has the modules of these packages directly in `chat/`.
FLAT_IN_THE_RELEASE = re.compile(r"raftchat\.chat\.(accounts|bots|messages|retention)\b")


@pytest.mark.parametrize("seeds", [15, pytest.param(100, marks=pytest.mark.deep)])
def test_each_entry_gives_the_released_bytes_refusal_and_hash(seeds: int, tmp_path: Path) -> None:
    for path in (ROOT / "tests/chat/random_story.py", ROOT / "tests/support/chat/memory_log.py"):
        source = path.read_text().replace("from tests.support.chat.", "from ")
        (tmp_path / path.name).write_text(FLAT_IN_THE_RELEASE.sub("raftchat.chat", source))
    command = [sys.executable, "random_story.py", str(seeds)]
    environment = os.environ | {"PYTHONPATH": str(LATEST.build())}
    released = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=True)
    ours = stories(seeds)
    for line, theirs in zip(ours, released.stdout.rstrip("\n").split("\n"), strict=True):
        assert line == theirs
    applied = {int(line.split()[0]) for line in ours if line.split()[-2] == "None"}
    assert applied >= {kind for kind, row in COMMANDS.items() if row.since_level <= LATEST.feature_level}
