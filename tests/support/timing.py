"""How long a test with real processes waits for what is promised within a time.

The promise itself is asserted in simulated time, and measured by `make bench`.
"""

from __future__ import annotations

from collections.abc import Iterable

SLOWDOWN = 3

Span = tuple[float, float]
"""When something began and ended, by `time.monotonic`."""


def on_a_slow_machine(promised_s: float) -> float:
    return SLOWDOWN * promised_s


def longest_s(spans: Iterable[Span]) -> float:
    return max(ended - began for began, ended in spans)
