"""A long computation as a generator, so that one caller can run it at once and another with pauses."""

from __future__ import annotations

from collections.abc import Generator

type Steps[Result] = Generator[None, None, Result]
"""It yields wherever it may be paused, and returns its result."""


def at_once[Result](steps: Steps[Result]) -> Result:
    try:
        while True:
            next(steps)
    except StopIteration as end:
        result: Result = end.value
        return result
