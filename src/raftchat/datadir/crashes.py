"""The recent crashes of a node's processes, in the file `crashes`.

A service manager starts a crashed node again within seconds, so without this file a crash loop would look healthy.
"""

from __future__ import annotations

import contextlib
import os
import time
from typing import NamedTuple

from raftchat import __version__
from raftchat.datadir import notes

FILE_NAME = "crashes"
_KEPT_MAX = 100
_SUMMARY_MAX_CHARACTERS = 300
_PROGRAM = f"{__version__} {os.path.realpath(__file__)}"


class Crash(NamedTuple):
    time_ms: int
    summary: str
    program: str = _PROGRAM
    """The installation that crashed. The crashes of a failed upgrade do not count against the version that is back."""


def recent(data_dir: str, window_ms: int) -> list[Crash]:
    """This installation's crashes of the last `window_ms`, oldest first."""
    now_ms = time.time_ns() // 1_000_000
    noted = notes.read(data_dir, FILE_NAME, list[Crash]) or ()
    return [each for each in noted if abs(now_ms - each.time_ms) < window_ms and each.program == _PROGRAM]


def note(data_dir: str, window_ms: int, summary: str) -> int:
    """Record a crash if the disk allows it, and return the number of recent ones."""
    summary = summary[:_SUMMARY_MAX_CHARACTERS].encode(errors="replace").decode().rstrip(".")
    crashes = [*recent(data_dir, window_ms), Crash(time.time_ns() // 1_000_000, summary)][-_KEPT_MAX:]
    with contextlib.suppress(OSError):
        notes.write(data_dir, FILE_NAME, crashes)
    return len(crashes)
