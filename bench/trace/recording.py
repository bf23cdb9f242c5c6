"""Makes nodes write down their steps (`sitecustomize.py`), and reads what they wrote."""

from __future__ import annotations

import contextlib
import os
import tempfile
from collections import defaultdict
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from tests.faults.cluster import Cluster


class Event(NamedTuple):
    """`first` and `last` say which entries, or which batch. For a step that has a duration, `last` is that, in ns."""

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
