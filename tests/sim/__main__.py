"""Command line of the deterministic simulator: `python -m tests.sim`.

--seeds 1000 --jobs 2        run seeds 0 to 999
--seeds 60 --among 2000      run 60 successive seeds below 2000, chosen by the variable SAMPLE
(neither seeds nor seed)     run random seeds for a minute
--seed 17 --trace            run one seed and print its events
--seed 17 --shrink           find the faults that the seed needs to fail
--mutant ack-before-fsync    plant a bug, and stop at the first seed that finds it
--mutants                    count the seeds needed to find each planted bug, from several starting seeds
"""

from __future__ import annotations

import argparse
import multiprocessing
import os
import secrets
import sys
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from tests.support.sample import sample

from .coverage import EXPECTED
from .mutants.planted import MUTANTS
from .mutants.table import RARE, STARTS, WITHIN, print_table
from .run import CHECKERS, FAULTS, OUTSIDE, replay_command, run_seed
from .simulation import Result

COVERAGE_FROM_SEEDS = 2000
"""A run of this many seeds must have reached every branch that is counted. The rarest take hundreds of seeds."""

FAILURES_MAX = 20
"""The run stops after this many failed seeds."""

PROGRESS_INTERVAL_S = 30
"""Progress is shown only on a terminal."""

COUNTERS = Path("test-output/sim.counters.txt")


class Job(NamedTuple):
    seed: int
    mutant: str | None
    outside: bool
    trace: bool
    faults: tuple[str, ...] | None
    """Fault names; None means all faults."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m tests.sim", description=__doc__.partition("\n")[0])
    parser.add_argument("--seeds", type=int, metavar="N", help="run N seeds")
    parser.add_argument(
        "--first", type=int, metavar="SEED", help="the first seed (default: 0 with --seeds, else random)"
    )
    parser.add_argument(
        "--among", type=int, metavar="N", help="with --seeds: the variable SAMPLE chooses them from the first N"
    )
    parser.add_argument("--seconds", type=float, default=60, help="without --seeds: how long to run random seeds")
    parser.add_argument("--jobs", type=int, default=os.cpu_count() or 1, help="number of processes")
    parser.add_argument("--seed", type=int, help="run only this seed")
    parser.add_argument("--trace", action="store_true", help="with --seed: print its events")
    parser.add_argument("--shrink", action="store_true", help="with --seed: find the faults that it needs to fail")
    parser.add_argument("--faults", metavar="A,B", help="allow only these faults")
    parser.add_argument(
        "--mutants", action="store_true", help="count the seeds needed to find each planted bug, or only --mutant"
    )
    parser.add_argument("--starts", type=int, default=STARTS, help="with --mutants: number of starting seeds")
    parser.add_argument("--within", type=int, default=WITHIN, help="with --mutants: maximum seeds from each start")
    parser.add_argument("--mutant", choices=MUTANTS, help="plant this bug")
    parser.add_argument("--outside", action="store_true", help="run only the checkers that ignore disk state")
    parser.add_argument(
        "--counters", type=Path, default=COUNTERS, help=f"where to write how often each case occurred ({COUNTERS})"
    )
    options = parser.parse_args()
    if options.mutants:
        names = [options.mutant] if options.mutant else [name for name in MUTANTS if name not in RARE]
        missed = print_table(names, options.starts, options.within, options.jobs)
        if not options.mutant:
            print(f"skipped, as they may take thousands of seeds (use --mutant NAME): {', '.join(sorted(RARE))}")
        return 1 if missed else 0
    if options.seed is not None:
        return _shrink(options) if options.shrink else _one(options)
    return _many(options)


def _one(options: argparse.Namespace) -> int:
    result = _run(_job(options, options.seed))
    digest = f"{result.hash & (2**64 - 1):016x}"
    print(f"seed {result.seed}: hash {digest}, {result.events} events, {result.committed} committed")
    print(result.violation or "no violation")
    return 1 if result.violation else 0


def _job(options: argparse.Namespace, seed: int) -> Job:
    names = tuple(options.faults.split(",")) if options.faults else None
    return Job(seed, options.mutant, options.outside, options.trace, names)


def _shrink(options: argparse.Namespace) -> int:
    """Each fault draws from a stream of its own, so leaving one out does not change the others."""
    job = _job(options, options.seed)._replace(trace=False)
    result = _run(job)
    if not result.violation:
        print(f"seed {result.seed}: no violation")
        return 1
    names = kept = tuple(fault.name() for fault in FAULTS) if job.faults is None else job.faults
    for name in names:
        fewer = tuple(other for other in kept if other != name)
        tried = _run(job._replace(faults=fewer))
        if tried.checker == result.checker:
            kept, result = fewer, tried
    needed = ",".join(kept) or "none"
    print(f"{result.violation}\n    {replay_command(job.seed, job.mutant)} --faults {needed}")
    return 0


def _first_seed(options: argparse.Namespace) -> int:
    if options.first is not None:
        return options.first
    if options.seeds is None:
        return secrets.randbelow(10**9)
    return sample(range(max(0, (options.among or 0) - options.seeds) + 1), 1, "simulator")[0]


def _many(options: argparse.Namespace) -> int:
    first = _first_seed(options)
    began = time.monotonic()
    reached, seeds, failed = Counter[str](), 0, list[Result]()
    told = began
    for result in _results(options, first):
        seeds += 1
        now = time.monotonic()
        if now - told > PROGRESS_INTERVAL_S and sys.stderr.isatty():
            told = now
            rate = 60 * seeds / (now - began)
            print(f"{seeds} seeds, {rate:.0f} a minute, {len(failed)} failed", file=sys.stderr, flush=True)
        reached.update(result.reached)
        if result.violation:
            failed.append(result)
            print(
                f"seed {result.seed}: {result.violation}\n    {replay_command(result.seed, options.mutant)}", flush=True
            )
            if options.mutant or len(failed) == FAILURES_MAX:
                break
        if options.seeds is None and time.monotonic() - began > options.seconds:
            break
    seconds = time.monotonic() - began
    if options.mutant:
        print(f"{options.mutant}: {'found' if failed else 'not found'} after {seeds} seeds")
        return 0 if failed else 1
    missed = [name for name in EXPECTED if not reached[name]]
    rate = 60 * seeds / seconds
    summary = f"{seeds} seeds from {first} in {seconds:.0f} s, {rate:.0f} a minute; {len(failed)} failed"
    counters = [f"{reached[name]:10,}  {name}" for name in sorted({*reached, *EXPECTED})]
    options.counters.parent.mkdir(parents=True, exist_ok=True)
    options.counters.write_text("\n".join([summary, *counters, ""]))
    print(f"simulator: {summary}\n  counters: {options.counters}")
    if missed and seeds >= COVERAGE_FROM_SEEDS:
        print(f"never reached: {', '.join(missed)}")
        return 1
    return 1 if failed else 0


def _results(options: argparse.Namespace, first: int) -> Iterator[Result]:
    seeds: Iterable[int] = range(first, first + (options.seeds if options.seeds is not None else 10**9))
    work = (_job(options, seed)._replace(trace=False) for seed in seeds)
    if options.jobs <= 1:
        yield from map(_run, work)
        return
    with multiprocessing.get_context("fork").Pool(options.jobs) as pool:
        pending = []
        for job in work:  # A generator of our own, since Pool.imap would draw all of an endless one.
            pending.append(pool.apply_async(_run, (job,)))
            if len(pending) >= 16 * options.jobs:  # A long one keeps nobody waiting.
                yield pending.pop(0).get()
        for one in pending:
            yield one.get()


def _run(job: Job) -> Result:
    checkers = OUTSIDE if job.outside else CHECKERS
    faults = FAULTS if job.faults is None else tuple(fault for fault in FAULTS if fault.name() in job.faults)
    tell = print if job.trace else None
    if job.mutant is None:
        return run_seed(job.seed, tell, checkers, faults)
    with MUTANTS[job.mutant].planted():
        return run_seed(job.seed, tell, checkers, faults)


if __name__ == "__main__":
    sys.exit(main())
