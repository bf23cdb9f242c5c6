"""Measures a team's day beside the released program: `make bench-team`."""

from __future__ import annotations

import argparse
import contextlib
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import uvloop

from bench.team import attention, day
from bench.team.team import POSTERS, Cost, Team, nodes_with_accounts
from tests.support import released
from tests.support.certificates import Authority

EXAMPLES = """examples:
  make bench-team
  make bench-team TEAM_ARGS="--people 2000 --nodes 1 --alone"
  make bench-team TEAM_ARGS="--people 2000 --only inbox"
"""
SMALL, LARGE = 200, 2000
GROWTH_MAX = 15
INBOX_GROWTH_MAX = 1.5

Costs = dict[str, Cost]


class Aim(NamedTuple):
    what: str
    figure: float
    at_most: float

    def __str__(self) -> str:
        missed = "  MISSED" if self.figure > self.at_most else ""
        return f"{self.what:52}{self.figure:9,.2f}  of {self.at_most:<6g}{missed}"


async def measure(team: Team, people: int, rows: Callable[[Team], day.Rows], *, old: bool) -> Costs:
    await team.log_in()
    await team.gather(people, compact=not old)
    costs: Costs = {}
    async for name, cost in rows(team):
        costs[name] = cost
        print(f"{name:40}{cost.cpu_s * 1e3:12,.3f}{cost.size_bytes / 1e3:12,.1f}{cost.frames:12,.0f}", flush=True)
        remarks = [cost.remark, *(f"{count:,} × {code}" for code, count in cost.refusals.items())]
        if any(remarks):
            print(f"    {'; '.join(filter(None, remarks))}", flush=True)
    return costs


def run(people: int, nodes: int, rows: Callable[[Team], day.Rows], *, old: bool, **environment: str) -> Costs:
    program = released.LATEST.version if old else "this version"
    print(f"\n{f'{program}: {people:,} people, nodes: {nodes}':40}{'CPU ms':>12}{'kB':>12}{'frames':>12}")
    with nodes_with_accounts(nodes, people, old=old, **environment) as cluster:

        async def on_the_loop() -> Costs:
            with contextlib.closing(Team(cluster)) as team:
                return await measure(team, people, rows, old=old)

        return uvloop.run(on_the_loop())


def aims(ours: Costs, theirs: Costs | None) -> Iterator[Aim]:
    """For 2,000 people."""
    yield Aim("a client's post, × a plain one", ours[day.CLIENT_POST].cpu_s / ours[day.PLAIN_POST].cpu_s, 1.11)
    yield Aim("a reply, × a client's post", ours[day.REPLY].cpu_s / ours[day.CLIENT_POST].cpu_s, 1.5)
    yield Aim("a list with unread, × one without", ours[day.LIST_UNREAD].cpu_s / ours[day.LIST_READ].cpu_s, 3)
    yield Aim("pages return, CPU s", ours[day.RETURN].cpu_s, 25)
    if theirs is not None:
        share = ours[day.SOCKETS_OPEN].size_bytes / theirs[day.SOCKETS_OPEN].size_bytes
        yield Aim("sockets open, share of the release's bytes", share, 0.33)
    yield Aim("reactions, CPU s", ours[day.REACTIONS].cpu_s, 1.5)
    yield Aim("reactions, MB", ours[day.REACTIONS].size_bytes / 1e6, 20)
    yield Aim("a message that all mark, CPU ms", ours[day.MESSAGE_READ].cpu_s * 1e3, 250)
    yield Aim("@all, × a message that all mark", ours[day.AT_ALL].cpu_s / ours[day.MESSAGE_READ].cpu_s, 1.5)
    yield Aim("@all, refusals", ours[day.AT_ALL].refusals.total(), 0)


def growth(small: Costs, large: Costs) -> Iterator[Aim]:
    """Reactions are left out: ten times as many people get ten times as many."""
    for name, cost in large.items():
        if name not in (day.REACTIONS, day.REACTIONS_WATCHED) and name in small:
            yield Aim(f"{name}, × {SMALL} people", cost.cpu_s / small[name].cpu_s, GROWTH_MAX)


def report_day(sizes: list[int], nodes: int, *, alone: bool) -> None:
    ours, theirs = {}, {}
    for people in sizes:
        ours[people] = run(people, nodes, day.day, old=False)
        theirs[people] = None if alone else run(people, nodes, day.day, old=True)
    if LARGE in ours:
        print(f"\nAims for {LARGE:,} people, nodes: {nodes}. CPU time is that of all nodes together.")
        print(*aims(ours[LARGE], theirs[LARGE]), sep="\n")
    if {SMALL, LARGE} <= ours.keys():
        print(*growth(ours[SMALL], ours[LARGE]), sep="\n")


def report_inbox(people: int, nodes: int) -> None:
    """The released program has neither an inbox nor pushes."""
    with tempfile.TemporaryDirectory() as folder:
        issued = Authority(Path(folder)).issue()
        costs = run(people, nodes, lambda team: attention.attention(team, issued), old=False, SSL_CERT_FILE=issued.ca)
    print(f"\nAims for {people:,} people, nodes: {nodes}. CPU time is that of all nodes together.")
    for name in attention.INBOX_PAGE, attention.INBOX_COUNT:
        times = costs[name].cpu_s / costs[name + attention.TENTH].cpu_s
        print(Aim(f"{name}, × a tenth of the history", times, INBOX_GROWTH_MAX))
    print(Aim(f"{attention.PUSHES}, CPU s", costs[attention.PUSHES].cpu_s, 10))


def main() -> None:
    parser = argparse.ArgumentParser(
        "python -m bench.team", description=__doc__, epilog=EXAMPLES, formatter_class=argparse.RawTextHelpFormatter
    )
    parser.add_argument("--people", type=int, nargs="+", default=[SMALL, LARGE], help="default: 200 2000")
    parser.add_argument("--nodes", type=int, nargs="+", default=[1, 3], help="default: 1 3")
    parser.add_argument("--alone", action="store_true", help="do not run the released program")
    parser.add_argument("--only", choices=["day", "inbox"], help="inbox: also pushes, for the most people only")
    given = parser.parse_args()
    if min(given.people) < POSTERS + day.READERS:
        parser.error(f"the load needs at least {POSTERS + day.READERS} people")
    for nodes in given.nodes:
        if given.only != "inbox":
            report_day(given.people, nodes, alone=given.alone)
        if given.only != "day":
            report_inbox(max(given.people), nodes)


if __name__ == "__main__":
    main()
