"""Prints a table of how many seeds it takes to find each planted bug, from several starting seeds."""

from __future__ import annotations

import multiprocessing
from collections.abc import Sequence

from ..run import run_seed
from .planted import MUTANTS

WITHIN = 2000
"""Seeds from each start; who is not found by then counts as missed."""
START_STEP = 1_000_000
STARTS = 5
RARE = frozenset({"forwards-numbered-alike-in-each-life"})
"""Those that may take thousands of seeds: looked for when named."""


def seeds_to_find(job: tuple[str, int, int]) -> int:
    """(mutant, first seed, at most so many) → how many seeds it took; 0: it was not found."""
    name, first, within = job
    with MUTANTS[name].planted():
        for number in range(1, within + 1):
            if run_seed(first + number - 1).violation:
                return number
    return 0


def print_table(names: Sequence[str], starts: int = STARTS, within: int = WITHIN, jobs: int = 1) -> list[str]:
    """The names of those that were missed from any start. Each row is printed when it is complete."""
    firsts = [number * START_STEP for number in range(starts)]
    print(f"{'planted bug':45}" + "".join(f"{f'from {first:,}':>16}" for first in firsts))
    missed = []
    with multiprocessing.get_context("fork").Pool(jobs) as pool:
        work = [(name, first, within) for name in names for first in firsts]
        found = pool.imap(seeds_to_find, work)
        for name in names:
            row = [next(found) for _ in firsts]
            print(f"{name:45}" + "".join(f"{count or 'missed':>16}" for count in row), flush=True)
            if not all(row):
                missed.append(name)
    print(f"{len(names) - len(missed)} of {len(names)} found within {within:,} seeds from each start")
    return missed
