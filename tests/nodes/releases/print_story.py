"""Prints random logs of every operation, each entry with its refusal and the state's hash after it.

`test_released_state.py` runs it on the last release, beside the `full_story.py` that this release had.
"""

from __future__ import annotations

import json
import sys

from raftchat.chat.apply import advance
from tests.support.chat.full_story import FullStory

ENTRIES = 1000

if __name__ == "__main__":
    for seed in map(int, sys.argv[1:]):
        story, rows = FullStory(seed), []
        for index, time_ms, kind, key, value in story.entries(ENTRIES):
            advance(story.state, story.log, index, index)
            rows.append((kind, key.hex(), value.hex(), time_ms, story.state.refusal(index), story.state.state_hash()))
        print(json.dumps(rows))
