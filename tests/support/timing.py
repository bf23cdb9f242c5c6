"""Timeouts in tests, and how long a test with real processes waits for what is promised within a time.

The promise itself is asserted in simulated time, and measured by `make bench`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from raftchat.config import Config

SLOWDOWN = 3

Span = tuple[float, float]
"""When something began and ended, by `time.monotonic`."""


def on_a_slow_machine(promised_s: float) -> float:
    return SLOWDOWN * promised_s


def longest_s(spans: Iterable[Span]) -> float:
    return max(ended - began for began, ended in spans)


@contextmanager
def limits(config: Config, **values: int) -> Iterator[None]:
    """Change a configuration that is in use, so that a timeout is short only for the step that must run into it.

    It misses a value that was copied at the start, such as the timeout of posts.
    """
    before = {name: getattr(config, name) for name in values}
    try:
        for name, value in values.items():
            object.__setattr__(config, name, value)
        yield
    finally:
        for name, value in before.items():
            object.__setattr__(config, name, value)
