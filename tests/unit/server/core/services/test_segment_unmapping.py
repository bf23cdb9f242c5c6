"""Segments replaced by compaction are unmapped one per iteration, because each unmap can take as long as a post may
wait."""

from __future__ import annotations

import asyncio
import time
from typing import Any, cast

from raftchat.config import Config
from raftchat.server.core.services.applying import replica
from raftchat.server.core.services.fanout.hub import Hub
from raftchat.server.core.services.link.pending import PendingPosts
from tests.support.server.faults import strict_faults

SEGMENTS = 8


class Mapped:
    """Notes in which iteration of the loop it goes."""

    def __init__(self, went: list[int], iterations: list[int]) -> None:
        self._went, self._iterations = went, iterations

    def __del__(self) -> None:
        self._went.append(self._iterations[0])


def test_replaced_segments_are_unmapped_one_per_iteration() -> None:
    went: list[int] = []
    iterations = [0]

    class Reader:
        def add_segment(self, sequence: int, base_index: int, revision: int = 0) -> list[object]:
            return [Mapped(went, iterations) for _ in range(SEGMENTS)]

        def drop_prefix(self, first_index: int) -> list[object]:
            return [Mapped(went, iterations) for _ in range(SEGMENTS)]

    async def run(what: str, *values: int) -> list[int]:
        loop = asyncio.get_running_loop()

        def no(*_: Any) -> Any:
            raise AssertionError("nothing is loaded or fails")

        copy = replica.Replica(
            Config(), loop, time.monotonic, lambda _: cast("Any", Reader()), no, PendingPosts(),
            cast("Hub", None), strict_faults(), no, lambda: None,
        )  # fmt: skip
        copy.open("log", 1, "c", None)
        went.clear()
        getattr(copy, what)(*values)
        deadline = time.monotonic() + 10
        while len(went) < SEGMENTS and time.monotonic() < deadline:
            iterations[0] += 1
            await asyncio.sleep(0)
        return went

    for call in (("add_segment", 1, 1, 1), ("drop_prefix", 100)):
        seen = asyncio.run(run(*cast("Any", call)))
        assert len(seen) == SEGMENTS, "all go in the end"
        assert len(set(seen)) == SEGMENTS, f"several went in one iteration: {seen}"
