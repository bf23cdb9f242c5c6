"""Turns on step recording in nodes (`sitecustomize.py`), and reads the recorded events."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from tests.support.nodes.cluster import Cluster


class Event(NamedTuple):
    """One recorded step. `first` and `last` identify the entries or the batch. For a timed step, `last` is its ns."""

    ns: int
    first: int
    last: int


Events = dict[str, list[Event]]


@contextlib.contextmanager
def recorded(cluster: Cluster) -> Iterator[Callable[[int], Events]]:
    """For nodes that are started in this block. Gives a function from a process's pid to its events so far."""
    with tempfile.TemporaryDirectory() as directory:
        for node in cluster:
            node.environment = {
                "PYTHONPATH": f"{Path(__file__).parent}{os.pathsep}{os.environ.get('PYTHONPATH', '')}",
                "RAFTCHAT_TRACE": directory,
            }
        yield lambda pid: _read(Path(directory, str(pid)))


def _read(path: Path) -> Events:
    events: Events = defaultdict(list)
    for line in path.read_text().split("\n")[:-1]:  # The last line may be cut off.
        ns, step, first, last = line.split()
        events[step].append(Event(int(ns), int(first), int(last)))
    return events
