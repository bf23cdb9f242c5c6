"""Prints random logs of every operation, each entry with its refusal, and every n-th with the state's hash after it.

`test_released_state.py` runs it on the last release, beside the `full_story.py` that this release had.
"""

from __future__ import annotations

import json
import sys

from raftchat.chat.apply import advance
from tests.support.chat.full_story import FullStory

ENTRIES = 1000

if __name__ == "__main__":
    hash_every, *seeds = map(int, sys.argv[1:])
    for seed in seeds:
        story, rows = FullStory(seed), []
        for index, time_ms, kind, key, value, meta in story.entries(ENTRIES):
            advance(story.state, story.log, index, index)
            state_hash = None if (len(rows) + 1) % hash_every else story.state.state_hash()
            rows.append((kind, key.hex(), value.hex(), meta.hex(), time_ms, story.state.refusal(index), state_hash))
        print(json.dumps(rows))
