"""The file `found-damage`, by which a backup or `verify` has the running node check files before its scrub would.

A process that an unreadable page has ended leaves the name of its file there too (`log/bus_errors.pyx`).
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterable

from raftchat.datadir import freshness, notes

FILE_NAME = "found-damage"


def report(data_dir: str, paths: Iterable[str]) -> bool:
    """Only the names of the paths count, so they may be those of a copy. False: no running node was told."""
    names = sorted({scrubbed_with(os.path.basename(path)) for path in paths})
    with contextlib.suppress(OSError):
        if names and freshness.has_node(data_dir):
            notes.write(data_dir, FILE_NAME, names)
            return True
    return False


def scrubbed_with(name: str) -> str:
    """Return the segment's name for one of its indexes, and any other name as it is."""
    return f"{name.partition('.')[0]}.log" if name.endswith(".idx") else name


def take(data_dir: str) -> frozenset[str]:
    """The names that were reported since the last call."""
    if (names := notes.read(data_dir, FILE_NAME, frozenset[str])) is not None:
        with contextlib.suppress(OSError):
            os.unlink(os.path.join(data_dir, FILE_NAME))
            return names
    return frozenset()
