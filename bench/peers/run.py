"""Compares three nodes with PostgreSQL, etcd and NATS JetStream, in one run.

  make bench-peers
  make bench-peers PEERS_ARGS="--only replies --connections 1,64 --rounds 2"

The nodes have a cluster key, and the team has an administrator. Workloads:

  posts    as our clients send them, by 20 accounts in 20 rooms, to the leader
  replies  the same in 200 threads, which have one reply when a round begins
  threads  the same, but the round also has the first reply of each thread
  mixed    half posts, a quarter each replies and reactions; and beside them
           100 read marks a second on WebSockets, which the rate leaves out
  spread   posts to all three nodes
  plain    posts with a token but no key, with the same text and room each time
  guest    a guest's posts, for which the leader confirms that the team is open

PostgreSQL gets a bare, prepared INSERT, and etcd a put by gRPC. Beside replies
and the mixed load, PostgreSQL also does their own work: it keeps threads,
followers and reactions, but checks no rights and serves no HTTP. Like
raft-chat, both answer once two of three nodes have flushed, and have one
request in flight on each connection. JetStream flushes every two minutes, and
gets 64 publishes in flight on one connection. "The floor" is what the disk and
loopback allow. Rounds alternate, the servers and the disk are idle before
each, and medians are reported. build/posts.svg gets the plot for docs/.

The others are Debian's optimized builds, so use a Python that was configured
with --enable-optimizations, as those of uv and conda-forge are.
"""

from __future__ import annotations

import argparse
import statistics
import sys
from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import NamedTuple

from bench.peers import debian, plot, postgres
from bench.peers.rounds import Round
from bench.peers.systems import ETCD, FLOOR, NATS, OURS, POSTGRES, Load, Systems
from bench.report import table, tell_missed

BUSY = 64
WORKS = {
    "posts": (1, 8, BUSY, 512),
    "replies": (1, 8, BUSY, 512),
    "threads": (1, BUSY),
    "mixed": (1, BUSY),
    "spread": (BUSY,),
    "plain": (BUSY,),
    "guest": (BUSY,),
}
"""The default numbers of connections for each workload."""
OTHERS = {"postgres": POSTGRES, "etcd": ETCD, "nats": NATS, "floor": FLOOR}
AIMS: dict[tuple[str, str], dict[int, float]] = {
    ("posts", POSTGRES): {1: 1, BUSY: 3},
    ("replies", POSTGRES): {1: 0.8, BUSY: 1.5},
    ("mixed", POSTGRES): {1: 0.6, BUSY: 1.3},
    ("posts", ETCD): {1: 1.2, 8: 2, BUSY: 3.5},
}
"""By the number of connections: the multiple of the other system's rate that we aim at."""
FLOORS = {("posts", ETCD): 1, ("spread", ETCD): 1, ("plain", ETCD): 1}
PLOT = debian.UNPACKED.with_name("posts.svg")

Plan = dict[Load, list[Load]]
"""Each of our loads, and those that it is compared with."""
Results = dict[Load, list[Round]]


class Pair(NamedTuple):
    """Rates of alternating rounds. `floor` and `aim` are multiples of the other system's rate; 0: none."""

    work: str
    other: str
    ours: list[float]
    theirs: list[float]
    floor: float = 0
    aim: float = 0

    @property
    def ratio(self) -> float:
        return statistics.median(a / b for a, b in zip(self.ours, self.theirs, strict=True))


def parse(arguments: Sequence[str]) -> argparse.Namespace:
    def positive(text: str) -> int:
        if not text.isdecimal() or int(text) < 1:
            raise argparse.ArgumentTypeError(f"expected a whole number from 1 up, not {text!r}")
        return int(text)

    def some_of(known: Collection[str]) -> Callable[[str], list[str]]:
        def names(text: str) -> list[str]:
            if not set(text.split(",")) <= set(known):
                raise argparse.ArgumentTypeError(f"expected some of {','.join(known)}")
            return text.split(",")

        return names

    parser = argparse.ArgumentParser(
        "python -m bench.peers.run", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    add = parser.add_argument
    add("--only", type=some_of(WORKS), metavar="WORK,…", help="default: all")
    beside = f"{', '.join(OTHERS)} or none (default: all; with --only, postgres)"
    add("--beside", type=some_of([*OTHERS, "none"]), metavar="NAME,…", help=beside)
    add(
        "--connections", type=lambda text: [*map(positive, text.split(","))], metavar="N,…", help="default: by the work"
    )
    add("--rounds", type=positive, default=5, metavar="N", help="default: 5")
    add("--seconds", type=positive, default=3, metavar="N", help="of each load in a round (default: 3)")
    add("--brief", action="store_true", help="one round of one second, to see that it works")
    add("--program", type=Path, metavar="PATH", help="measure another build's bin/raft-chat")
    add("--strict", action="store_true", help="exit code 1 if a ratio is below its floor")
    options = parser.parse_args(arguments)
    if options.brief:
        options.rounds = options.seconds = 1
    if not plan_of(options):
        parser.error("spread needs at least 3 connections")
    return options


def plan_of(options: argparse.Namespace) -> Plan:
    beside = {OTHERS.get(name) for name in options.beside or (["postgres"] if options.only else OTHERS)}
    return {
        Load(OURS, work, count): [load for load in _comparable(work, count) if load.system in beside]
        for work in options.only or WORKS
        for count in options.connections or WORKS[work]
        if work != "spread" or count >= 3
    }


def _comparable(work: str, count: int) -> Iterator[Load]:
    if count <= postgres.CONNECTIONS_MAX:
        yield Load(POSTGRES, "inserts", count)
        if work in postgres.WORKS:
            yield Load(POSTGRES, work, count)
    yield Load(ETCD, "spread" if work == "spread" else "puts", count)
    if (work, count) == ("posts", BUSY):
        yield Load(NATS, "publishes", count)
    if (work, count) == ("posts", 1):
        yield Load(FLOOR, "flushes", count)


def main(arguments: Sequence[str]) -> int:
    options = parse(arguments)
    plan = plan_of(options)
    # The machine's speed drifts, so loads that are compared run close together.
    loads = sorted((load for ours in plan for load in (ours, *plan[ours])), key=lambda load: load.connections)
    results: Results = {load: [] for load in loads}
    with ExitStack() as stack:
        systems = Systems(stack, options.program and [str(options.program.absolute())])
        for name in dict.fromkeys(load.system for load in loads):
            systems.start(name)
        if any(load.work == "mixed" for load in plan):
            systems.measure(Load(OURS, "mixed", 8), 1)  # A worker's first reaction loads the table of emoji.
        print("; ".join(["3 nodes with a key", *systems.versions]))
        print(f"{len(results)} loads, each {options.rounds} × {options.seconds} s\n", flush=True)
        for _ in range(options.rounds):
            for load, rounds in results.items():
                rounds.append(systems.measure(load, options.seconds))
    pairs = pairs_of(plan, results)
    exit_code = report(pairs, strict=options.strict) if pairs else 0
    print(f"\n{details(results)}\n\nCPU µs for a request, with the work it leaves (L: leader, F: follower)")
    print(cpu_by_process({load: results[load] for load in plan}))
    share = max(each.others_share for rounds in results.values() for each in rounds)
    print(f"\nDuring a load, the other systems used at most {share * 100:.0f} % of a core.")
    if floors := results.get(Load(FLOOR, "flushes", 1)):
        flushes_ms, trip_ms = _median_ms(floors, "flushes"), _median_ms(floors, "round trip")
        print(f"The floor: two flushes side by side take {flushes_ms:.3f} ms, a round trip {trip_ms:.3f} ms.")
    PLOT.parent.mkdir(exist_ok=True)
    PLOT.write_text(plot.svg({load: statistics.median(_rates(rounds)) for load, rounds in results.items()}))
    return exit_code


def _rates(rounds: list[Round]) -> list[float]:
    return [each.rate.per_s for each in rounds]


def _median_ms(rounds: list[Round], name: str) -> float:
    return statistics.median(each.rate.latency_ms[name] for each in rounds)


def _cpu_us(rounds: list[Round]) -> dict[str, float]:
    """Return the CPU time per request by role: the mean, because only some rounds have background work."""
    return {role: statistics.fmean(each.cpu_us[role] for each in rounds) for role in rounds[0].cpu_us}


def pairs_of(plan: Plan, results: Results) -> list[Pair]:
    return [
        Pair(
            f"{ours.work}, {ours.connections}",
            f"{system}, same work" if is_same else system,
            _rates(results[ours]),
            _rates(results[other]),
            FLOORS.get((ours.work, system), 0),
            0 if is_same else AIMS.get((ours.work, system), {}).get(ours.connections, 0),
        )
        for system in OTHERS.values()
        for ours, others in plan.items()
        for other in others
        if other.system == system
        for is_same in [(system, other.work) == (POSTGRES, ours.work)]
    ]


def details(results: Results) -> str:
    """A table of each load's lowest and highest rate, its latency, and all servers' CPU time for a request."""
    rows: list[tuple[str, ...]] = [("load, connections", "lowest/s", "highest/s", "median ms", "99 % ms", "CPU µs")]
    for (system, work, count), rounds in results.items():
        if system not in (NATS, FLOOR):
            rates = (f"{pick(_rates(rounds)):,.0f}" for pick in (min, max))
            times = (f"{_median_ms(rounds, share):.2f}" for share in ("50", "99"))
            rows.append((f"{system} {work}, {count}", *rates, *times, f"{sum(_cpu_us(rounds).values()):,.0f}"))
    return table(rows)


def cpu_by_process(results: Results) -> str:
    times = {f"{load.work}, {load.connections}": _cpu_us(rounds) for load, rounds in results.items()}
    rows = [(name, *(f"{cpu_us:,.1f}" for cpu_us in by_role.values())) for name, by_role in times.items()]
    return table([("work", *next(iter(times.values()))), *rows])


def report(pairs: list[Pair], *, strict: bool = False) -> int:
    """Print the table of rates, and return the exit code."""
    rows: list[tuple[str, ...]] = [("work, connections", "per second", "beside", "its rate", "ratio", "floor", "aim")]
    for pair in pairs:
        ours, theirs = (f"{statistics.median(rates):,.0f}" for rates in (pair.ours, pair.theirs))
        bounds = (f"{bound} ×" if bound else "" for bound in (pair.floor, pair.aim))
        rows.append((pair.work, ours, pair.other, theirs, f"{pair.ratio:.2f} ×", *bounds))
    print(table(rows))
    return tell_missed((pair.work for pair in pairs if pair.ratio < pair.floor), strict=strict)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
