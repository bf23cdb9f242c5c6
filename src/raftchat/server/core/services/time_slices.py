"""Lets a long computation share the event loop."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from raftchat.common.steps import Steps

_SLICE_S = 0.001


class TimeSlices:
    def __init__(self, clock_s: Callable[[], float]) -> None:
        self._clock_s = clock_s
        self._until_s = clock_s() + _SLICE_S

    async def pause_if_due(self) -> None:
        """The state may have changed when this returns."""
        if self._clock_s() >= self._until_s:
            await asyncio.sleep(0)
            self._until_s = self._clock_s() + _SLICE_S

    async def complete[Result](self, steps: Steps[Result]) -> Result:
        """Run the steps and return their result. Other tasks get to run whenever a time slice is used up."""
        try:
            while True:
                next(steps)
                await self.pause_if_due()
        except StopIteration as end:
            result: Result = end.value
            return result
