"""Finds the conversations of a whole history in which the most of a query's words come together.

The index proposes conversations with an upper bound of their weight (`_proposals.pyx`). They are read, the heaviest
first, until no further one can be among the best. Only what was read decides, so hidden and removed texts and the state
of the index change the work, but not the result.
"""

from __future__ import annotations

import heapq
from collections.abc import Callable, Generator, Iterator
from typing import NamedTuple

from raftchat.search._passages import Passage
from raftchat.search._proposals import Proposals

BATCH_HITS = 30_000
"""How many hits are gathered before any is read. With more, fewer are read in vain. Each takes about 100 bytes."""
_STEP_READS = 16

type _Hits = list[tuple[int, int]]
"""The entries of a conversation that may have some of the words, each with those words."""
type Read = Callable[[int], list[Passage]]
"""Returns the passage of an entry in a list, which is empty if the entry may not be found."""


class _Combination(NamedTuple):
    weight: int
    root: int
    passages: list[Passage]


class Combinations:
    """Keeps the conversations in which the most words come together.

    Add hits to `proposals` from the newest to the oldest, exhaust `settle` in between, then take `passages`.
    """

    def __init__(self, proposals: Proposals, count: int) -> None:
        """Keeps the best `count` conversations."""
        self.proposals, self._count = proposals, count
        self._best: list[_Combination] = []
        """A heap of the best conversations so far, with the lightest first."""
        self._reads = 0
        self._unsettled_hits = 0
        """The hits that the last `settle` has left, because their conversations begin earlier."""

    @property
    def passages(self) -> list[Passage]:
        return [passage for each in sorted(self._best) for passage in each.passages]

    @property
    def is_open(self) -> bool:
        """Whether an older conversation can still be among the best."""
        words = self.proposals.words
        return self.proposals.is_combination(words) and self._to_beat[0] < 2 * self.proposals.weight_of(words)

    @property
    def is_due(self) -> bool:
        """Whether enough new hits wait for `settle`."""
        return self.proposals.hit_count - self._unsettled_hits >= BATCH_HITS

    @property
    def _to_beat(self) -> tuple[int, int]:
        """The weight and the first message that a conversation must exceed to be among the best."""
        return self._best[0][:2] if len(self._best) == self._count else (0, 0)

    def settle(self, first_root: int, read: Read) -> Iterator[None]:
        """Decide about the conversations that begin at this ID or later. All of their hits must have been added."""
        self.proposals.gather(first_root, self._to_beat[0])
        self._unsettled_hits = self.proposals.hit_count
        while (proposal := self.proposals.pop()) and proposal[:2] > self._to_beat:
            if found := (yield from self._checked(*proposal[1:], read)):
                (heapq.heappushpop if len(self._best) == self._count else heapq.heappush)(self._best, found)

    def _checked(self, root: int, hits: _Hits, read: Read) -> Generator[None, None, _Combination | None]:
        """Read a proposed conversation. Keep each passage that adds a word, or outweighs all passages before it."""
        weight_of, passages, words, best = self.proposals.weight_of, [], 0, 0
        for entry, proposed in hits:
            if proposed & ~words or weight_of(proposed) > best:
                for passage in read(entry):
                    found = passage.words & self.proposals.words
                    if found & ~words or weight_of(found) > best:
                        passages.append(passage)
                        words, best = words | found, max(best, weight_of(found))
                self._reads += 1
                if self._reads % _STEP_READS == 0:
                    yield
        return _Combination(weight_of(words) + best, root, passages) if self.proposals.is_combination(words) else None
