"""Long computations written as generators, so that a caller can run them either at once or with pauses."""

from __future__ import annotations

from collections.abc import Generator

type Steps[Result] = Generator[None, None, Result]
"""A generator that yields wherever its computation may be paused, and returns the result."""


def at_once[Result](steps: Steps[Result]) -> Result:
    try:
        while True:
            next(steps)
    except StopIteration as end:
        result: Result = end.value
        return result
