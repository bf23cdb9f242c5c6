"""Measures what a learner, a socket, a delivery and a read mark cost, and computes the table of docs/admin/sizing.md.

The constants are measured with a tenth of the people. The model is then checked with all of them, on the same three
voters and two learners: `make bench-sizing`. Ten times the people may cost `GROWTH_MAX` times as much.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import itertools
import random
import statistics
import time
from collections.abc import Awaitable, Callable
from typing import NamedTuple

import uvloop

from bench.team.day import PRESENCE_S
from bench.team.page import Page
from bench.team.team import POSTERS, TEXT, Cost, Team, each, nodes_with_accounts
from raftchat.config import Config

POSTS_PER_S = 6 / 3600
"""Of one person, in the busiest hour."""
PUBLIC, PUBLIC_PEOPLE = 0.5, 50
"""The share of the messages that go to public rooms, and the people in each. The others reach ten."""
TYPING = 2
"""Frames before each message. They reach the ten who show its room."""
GROWTH_MAX = 12
READERS = 10
"""Of each message: they mark it as read."""
BUSY = 0.75
"""The share of a core that a worker may take. The rest is for bursts, searches and files."""
WORKERS_PER_NODE = 16
VOTERS, LEARNERS = 3, 2
SECONDS = 10


class Constants(NamedTuple):
    """CPU seconds of one node, unless the name says otherwise."""

    idle: float
    """For each second."""
    post: float
    socket: float
    """For each second."""
    socket_bytes: float
    delivery: float
    own_mark: float
    """A read mark of one of its sockets, beyond `any_mark`."""
    any_mark: float

    def share_of_core(self, people: int, sockets: float) -> float:
        """What a node with one worker takes in the busiest hour."""
        posts, own = people * POSTS_PER_S, sockets / people
        deliveries = posts * own * (PUBLIC * PUBLIC_PEOPLE + (1 - PUBLIC) * 10 + TYPING * 10)
        marks = posts * READERS * (self.any_mark + own * self.own_mark)
        return self.idle + posts * self.post + sockets * self.socket + deliveries * self.delivery + marks

    def workers(self, people: int) -> int | None:
        """How many must run. None: no number is enough, because each of them applies every post and mark."""
        if self.share_of_core(people, 0) >= BUSY:
            return None
        counts = itertools.count(-(-people // Config().sockets_max))
        return next(count for count in counts if self.share_of_core(people, people / count) <= BUSY)


async def paced(per_s: float, seconds: float, work: Callable[[int], Awaitable[object]]) -> None:
    """Each call begins on time, however long the earlier ones take."""
    began_s = time.monotonic()
    async with asyncio.TaskGroup() as calls:
        for number in range(round(per_s * seconds)):
            await asyncio.sleep(began_s + number / per_s - time.monotonic())
            calls.create_task(work(number))


def mean_s(cost: Cost) -> float:
    return statistics.mean(cost.by_node_s.values())


async def post_cost(team: Team, room: str, per_s: float) -> Cost:
    """One post at a time, as people write: each is a batch of its own."""
    posts = paced(per_s, SECONDS, lambda number: team.pages[number].post(room, TEXT))
    return await team.measure(posts, round(per_s * SECONDS))


async def leader_of(team: Team) -> int:
    return int((await team.administrator.json("GET", "/raft"))["Leader"])


async def add_learners(team: Team) -> None:
    """Prints what one costs the leader."""
    leader = await leader_of(team)
    idle, post = await team.measure_idle(SECONDS), await post_cost(team, "general", 20)
    for _ in range(LEARNERS):
        node = team.cluster.new_node()
        await team.administrator.insist("POST", f"/raft/{node.id}?role=learner", team.cluster.peers[-1].encode())
        node.start()
        await asyncio.to_thread(node.wait_ready)
    await asyncio.sleep(3)
    idle_with, post_with = await team.measure_idle(SECONDS), await post_cost(team, "general", 20)
    assert await leader_of(team) == leader, "the leader has changed: measure again"
    for what, without, with_them in ("a second", idle, idle_with), ("a post", post, post_with):
        alone_s = without.by_node_s[leader]
        added_s = (with_them.by_node_s[leader] - alone_s) / LEARNERS
        print(f"{what} costs the leader {alone_s * 1e3:.2f} ms, and {added_s * 1e3:.2f} ms more for each learner")


async def join_public_rooms(team: Team) -> None:
    """Everybody is in `general`, in which nobody talks, and in one room of `PUBLIC_PEOPLE`."""

    async def join(page: Page, room: str) -> None:
        await page.http.insist("PUT", f"/rooms/{room}", {"Create": True})
        await page.http.insist("PUT", f"/me/rooms/{room}", {"Joined": True})
        page.http.close()

    # First, because an account has joined all rooms that are older than its first record.
    await each(team.pages, lambda page: join(page, "general"), 4 * POSTERS)
    await each(enumerate(team.pages), lambda it: join(it[1], f"public-{it[0] // PUBLIC_PEOPLE}"), 4 * POSTERS)


async def open_sockets(team: Team, pages: list[Page]) -> Cost:
    async def arrive() -> None:
        await each(pages, Page.connect, 500)
        await asyncio.sleep(PRESENCE_S)

    return await team.measure(arrive())


async def measure_constants(team: Team, pages: list[Page]) -> Constants:
    nodes, sockets = list(team.cluster), len(pages) / len(team.cluster.nodes)
    idle_s = mean_s(await team.measure_idle(SECONDS))
    post_s = mean_s(await post_cost(team, "general", 20))
    before_bytes = sum(map(team.own_bytes, nodes))
    await open_sockets(team, pages)
    socket_bytes = (sum(map(team.own_bytes, nodes)) - before_bytes) / len(pages)
    socket_s = (mean_s(await team.measure_idle(SECONDS)) - idle_s) / sockets
    delivery_s = (mean_s(await post_cost(team, "general", 5)) - post_s) / sockets

    # Only the first node's pages mark, so the other nodes show what every node pays.
    posted, own = await pages[0].post("general", TEXT), pages[:: len(nodes)]
    await team.measure(asyncio.sleep(0))
    marks = await team.measure(paced(100, len(own) / 100, lambda n: own[n].mark("general", posted)), len(own))
    own_s, *others_s = marks.by_node_s.values()
    any_s = statistics.mean(others_s)
    return Constants(idle_s, post_s, socket_s, socket_bytes, delivery_s, own_s - any_s, any_s)


async def busiest_hour(team: Team, pages: list[Page], seconds: int) -> Cost:
    """Of one second."""
    choose = random.Random(1)

    async def talk(number: int) -> None:
        first = choose.randrange(0, len(pages), 10)
        room = f"public-{first // PUBLIC_PEOPLE}" if number % round(1 / PUBLIC) == 0 else f"team-{first}"
        for page in pages[first : first + TYPING]:
            page.send({"Typing": {"RoomName": f"team-{first}"}})
        posted = await pages[first].post(room, TEXT)
        await each(pages[first : first + READERS], lambda page: page.mark(room, posted))

    cost = await team.measure(paced(len(pages) * POSTS_PER_S, seconds, talk), seconds)
    assert not cost.refusals, cost.refusals
    return cost


def print_table(constants: Constants) -> None:
    print(f"\n{'people':>8}{'workers':>9}{'learners':>10}{'MiB for sockets':>17}   with one node down")
    for people in 1_000, 10_000, 100_000:
        if (workers := constants.workers(people)) is None:
            print(f"{people:8,}   every worker needs {constants.share_of_core(people, 0):.0%} of a core for the log")
            continue
        nodes = max(VOTERS, -(-workers // WORKERS_PER_NODE) + 1)
        per_node = -(-workers // (nodes - 1))
        sockets_mib = people / (nodes - 1) * constants.socket_bytes / 2**20
        busy = constants.share_of_core(people, people / (per_node * (nodes - 1)))
        print(f"{people:8,}{per_node:9}{nodes - VOTERS:10}{sockets_mib:17,.0f}   a worker takes {busy:.0%} of a core")
    print("Workers and memory are those of each node.")


def print_growth(what: str, *costs: Cost) -> None:
    cpu_ms = [mean_s(cost) * 1e3 for cost in costs]
    sent_kb = [cost.size_bytes / 1e3 / len(cost.by_node_s) for cost in costs]
    for unit, (small, large) in ("CPU ms", cpu_ms), ("kB", sent_kb):
        print(f"  {f'{what}, {unit}':38}{small:10,.1f}{large:12,.1f}{large / small:10.1f} ×")


async def run(team: Team, people: int) -> None:
    await team.log_in()
    await team.gather(people, compact=True)
    await join_public_rooms(team)
    await add_learners(team)
    team.spread()
    few = people // 10
    constants = await measure_constants(team, team.pages[:few])
    print(f"\nWhat a node pays, measured with {few:,} sockets:")
    for what, seconds in (
        ("an idle second", constants.idle),
        ("a post", constants.post),
        ("an idle socket, each second", constants.socket),
        ("a delivery", constants.delivery),
        ("anybody's read mark", constants.any_mark),
        ("a read mark of its own socket, besides", constants.own_mark),
    ):
        print(f"  {what:42}{seconds * 1e6:9,.1f} µs")
    print(f"  {'a socket':42}{constants.socket_bytes / 1024:9,.1f} KiB")
    print_table(constants)

    team.spread()
    await asyncio.sleep(PRESENCE_S)
    await team.measure_idle(SECONDS)
    costs = []
    for pages in team.pages[:few], team.pages:
        team.spread()
        await asyncio.sleep(PRESENCE_S)
        costs.append((await open_sockets(team, pages), await busiest_hour(team, pages, 3 * SECONDS)))
    print(f"\nA node, with {few:,} and with {people:,} people. Growth may be {GROWTH_MAX}-fold.")
    print_growth("sockets open", costs[0][0], costs[1][0])
    print_growth("a second of the busiest hour", costs[0][1], costs[1][1])
    measured = mean_s(costs[1][1]) + constants.idle
    computed = constants.share_of_core(people, people / len(team.cluster.nodes))
    print(f"With {people:,} sockets, a node takes {measured:.1%} of a core; the model says {computed:.1%}.")
    print(f"The largest node has {max(map(team.own_bytes, team.cluster)) / 2**20:,.0f} MiB of its own.")


def main() -> None:
    parser = argparse.ArgumentParser("python -m bench.team.sizing", description=__doc__)
    parser.add_argument("--people", type=int, default=10_000, help="for the check; default: 10000")
    people = parser.parse_args().people
    with nodes_with_accounts(VOTERS, people) as cluster:

        async def on_the_loop() -> None:
            with contextlib.closing(Team(cluster)) as team:
                await run(team, people)

        uvloop.run(on_the_loop())


if __name__ == "__main__":
    main()
