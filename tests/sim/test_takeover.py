"""Simulates `raft-chat recover`: no acknowledged post is lost before the entry that it announces, or afterwards."""

from __future__ import annotations

from collections import Counter

import pytest

from .checkers.messages import Messages
from .faults.moves import Moves
from .faults.rot import Rot
from .run import CHECKERS, FAULTS, run_seed
from .takeover import LostMajority


def reached_by(seeds: range) -> Counter[str]:
    reached = Counter[str]()
    # The editor's checker cannot forget lost edits. Moves and repairs need the members that are lost here.
    checkers = tuple(each for each in CHECKERS if each is not Messages)
    faults = tuple(each for each in FAULTS if each not in (Moves, Rot))
    for seed in seeds:
        result = run_seed(seed, checkers=checkers, faults=faults, kind=LostMajority)
        assert not result.violation, f"seed {seed}: {result.violation}"
        reached.update(result.reached)
    return reached


def test_takeover_keeps_what_it_announces() -> None:
    assert reached_by(range(3))["takeover"]


@pytest.mark.deep
def test_takeover_keeps_what_it_announces_in_many_seeds() -> None:
    reached = reached_by(range(3, 60))
    for event in ("refused", "interrupted", "lost an acknowledged post", "kept entries beyond its commit index"):
        assert reached[f"takeover {event}"], event
