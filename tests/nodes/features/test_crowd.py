"""A node with a thousand pages is killed under posts, and the other two take them all."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import random
import re
import time
from collections.abc import Sequence
from typing import Any, NamedTuple

import orjson
import pytest
import uvloop

from bench.team.page import Connection, Page, Socket, pause_s
from bench.team.team import TEXT, Team, each, name_of, nodes_with_accounts
from raftchat.client import Client
from tests.support.nodes.cluster import Node

pytestmark = pytest.mark.deep

PAGES, ROOMS, HISTORY = 1000, 100, 10_000
PATIENCE_S = 120
_POST = re.compile(rb'{"RoomName":"[^"]*","Post":{"ID":(\d+)')


class Said(NamedTuple):
    id: int
    author: str
    mentioned: str


class Listening(Socket):
    def __init__(self, page: Visitor) -> None:
        super().__init__(page)
        self.visitor, self.lost = page, asyncio.Event()

    def _take(self, opcode: int, frame: bytes) -> None:
        if post := _POST.match(frame):
            self.visitor.position = int(post[1])
            self.visitor.heard.append(int(post[1]))
        else:
            super()._take(opcode, frame)

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self.lost.set()


class Visitor(Page):
    def __init__(self, page: Page) -> None:
        super().__init__(page.name, page.http.at.geturl(), page.http.token, page.traffic, compact=True)
        self.heard: list[int] = []
        self.listed = b""
        self.read: dict[str, int] = {}

    async def arrive(self, node: Node, after_s: float = 0) -> None:
        """As the web client: the socket resumes, and then the account and the list are read again."""
        self.leave()
        self.http = Connection(node.url, self.http.token, self.traffic)
        await asyncio.sleep(after_s)
        for failures in itertools.count(1):
            loop, at = asyncio.get_running_loop(), self.http.at
            _, self.socket = await loop.create_connection(lambda: Listening(self), at.hostname, at.port)
            if await self.socket.greeted:
                break
            await asyncio.sleep(pause_s(failures))
        await self.http.insist("GET", "/me")
        self.listed = await self.rooms()

    async def fail_over(self, node: Node) -> None:
        assert isinstance(self.socket, Listening)
        await self.socket.lost.wait()
        await self.arrive(node, pause_s(0))

    def check(self, said: dict[str, list[Said]], at_least: dict[str, int]) -> None:
        records = {record["Name"]: record for record in orjson.loads(self.listed)}
        for room, messages in said.items():
            record, read_id = records[room], self.read.get(room, 0)
            unread = [one for one in messages if read_id < one.id <= record["LastID"] and one.author != self.name]
            mentions = sum(one.mentioned == self.name for one in unread)
            assert (record["ReadID"], record["Unread"], record["Mentions"]) == (read_id, len(unread), mentions)
            assert record["LastID"] >= at_least[room]


async def crowd(team: Team, victim: Node, others: Sequence[Node]) -> None:
    chance = random.Random(0)
    await team.log_in()
    await team.gather(PAGES, compact=True)
    team.close()
    team.pages = pages = [Visitor(page) for page in team.pages]
    said: dict[str, list[Said]] = {f"room-{number}": [] for number in range(ROOMS)}

    def next_message() -> tuple[str, str, str]:
        mentioned = name_of(chance.randrange(PAGES)) if chance.random() < 0.2 else ""
        return chance.choice(list(said)), f"@{mentioned} {TEXT}" if mentioned else TEXT, mentioned

    async def write_history(page: Visitor) -> None:
        for _ in range(HISTORY // 40):
            room, text, mentioned = next_message()
            said[room].append(Said(await page.post(room, text), page.name, mentioned))

    async def read_some(page: Visitor) -> None:
        room = chance.choice(list(said))
        page.read[room] = chance.choice(said[room]).id
        await page.http.insist("PUT", f"/me/rooms/{room}", {"ReadID": page.read[room]})

    await each(pages[:40], write_history)
    await each(pages, read_some)

    # The level: what the other two take for these pages when they come a few at a time.
    homes = dict(zip(pages, itertools.cycle(others)))
    await each(pages, lambda page: page.arrive(homes[page]), 4)
    level_bytes = [team.own_bytes(node) for node in others]
    await each(pages, lambda page: page.arrive(victim), 16)

    posted: list[int] = []
    waits_s: list[float] = []

    async def keep_posting(chat: Client) -> None:
        while not returning.done():
            room, text, mentioned = next_message()
            began_s = time.monotonic()
            posted.append((await chat.post(room, text)).id)
            waits_s.append(time.monotonic() - began_s)
            said[room].append(Said(posted[-1], pages[0].name, mentioned))
            await asyncio.sleep(0.05)

    async with Client([node.url for node in (victim, *others)], token=pages[0].http.token) as chat:
        returning = asyncio.ensure_future(each(pages, lambda page: page.fail_over(homes[page])))
        posting = asyncio.ensure_future(keep_posting(chat))
        await asyncio.sleep(1)
        at_least = {room: max(one.id for one in messages) for room, messages in said.items()}
        posted_before, killed_s = len(posted), time.monotonic()
        await asyncio.to_thread(victim.kill)
        await asyncio.wait_for(asyncio.gather(returning, posting), PATIENCE_S)
    back_s = time.monotonic() - killed_s
    assert 0 < posted_before < len(posted)

    async def eventually(probe: Any) -> None:
        with contextlib.suppress(TimeoutError):
            async with asyncio.timeout(30):
                while not probe():  # noqa: ASYNC110
                    await asyncio.sleep(0.2)

    await eventually(lambda: all(page.position >= posted[-1] for page in pages))
    for page in pages:
        assert page.heard == posted
        page.check(said, at_least)

    def open_sockets() -> list[float]:
        return [node.metrics()["raftchat_sockets_open"] for node in others]

    # A resuming socket is counted only once it has caught up with the log, which may be after its last post.
    await eventually(lambda: open_sockets() == [PAGES / 2] * 2)
    assert [page.name for page in pages if page.socket.lost.is_set()] == []
    assert open_sockets() == [PAGES / 2] * 2

    def growth() -> list[float]:
        return [round(team.own_bytes(node) / level, 2) for node, level in zip(others, level_bytes, strict=True)]

    await eventually(lambda: max(growth()) < 1.15)
    print(f"back after {back_s:.1f} s; {len(posted)} posts, the slowest {max(waits_s):.1f} s")
    print(f"memory {growth()} of {[level >> 20 for level in level_bytes]} MiB; {dict(team.traffic.refusals)}")
    assert max(growth()) < 1.15
    assert [node.metrics()["raftchat_reads_waiting"] for node in others] == [0, 0]


def test_the_pages_of_a_killed_leader_are_back_with_right_counts_and_miss_nothing() -> None:
    async def run(team: Team) -> None:
        with contextlib.closing(team):
            # `/raft` is for administrators here.
            leader, *followers = sorted(team.cluster, key=lambda node: -node.metrics()["raftchat_raft_is_leader"])
            await crowd(team, leader, followers)

    with nodes_with_accounts(3, PAGES) as cluster:
        uvloop.run(run(Team(cluster)))
