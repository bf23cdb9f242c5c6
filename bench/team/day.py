"""The work of a team's day, row by row: posts, lists of rooms, sockets, read marks, reactions, and a restart."""

from __future__ import annotations

import asyncio
import time
from collections.abc import AsyncIterator
from typing import Any

import orjson

from bench.team.page import Connection, Page
from bench.team.team import POSTERS, TEXT, Cost, Team, each, name_of
from raftchat.server.core.services.fanout.reaction_frames import UNSHOWN_MAX_S

ROOMS = 200
UNREAD = 500
"""In each room, when lists are measured. At the restart there are twice as many."""
POSTS = 10_000
READERS = 20
INDEXING_S = 3
RETURN_MAX_S = 60
PRESENCE_S = 6
"""Everybody is told within this time who has come or gone."""

PLAIN_POST = "a plain post"
CLIENT_POST = "a post as clients send it"
REPLY = "a reply, four in each thread"
LIST_UNREAD = f"a list of {ROOMS} rooms, {UNREAD} unread each"
LIST_READ = "the same list, all read"
SOCKETS_OPEN = "everybody's socket opens"
IDLE = "a second with idle sockets"
MESSAGE = "a message to all"
MESSAGE_READ = "a message to all, and all mark it"
AT_ALL = "@all, with claims and marks"
REACTIONS = "a tenth react to one message"
REACTIONS_WATCHED = "the same, while all show the room"
RETURN = "a node's pages return after a restart"
LEAVING = "half of the people leave"

Rows = AsyncIterator[tuple[str, Cost]]


async def day(team: Team) -> Rows:
    await team.measure_idle(2)
    for part in (_posts, _lists, _sockets, _restart):
        async for row in part(team):
            yield row


def _mentioning(team: Team, every: int, number: int) -> dict[str, Any]:
    return {"Message": TEXT if number % every else f"@{name_of(number // every % len(team.pages))} {TEXT}"}


async def _posts(team: Team) -> Rows:
    plain = {"Message": TEXT.replace('"', "").replace("\n", " ")}

    async def as_clients(count: int) -> None:
        await team.posts(count, lambda n: f"talk-{n % 20}", lambda n: _mentioning(team, 10, n + n // 20), keyed=True)

    await as_clients(1000)
    yield PLAIN_POST, await team.measure(team.posts(POSTS, lambda n: "talk-0", lambda n: plain, keyed=False), POSTS)
    yield CLIENT_POST, await team.measure(as_clients(POSTS), POSTS)

    roots: list[int] = []
    for _ in range(0, POSTS // 4, POSTERS):
        roots += await asyncio.gather(*(page.post("talk-0", TEXT) for page in team.pages[:POSTERS]))

    def reply(number: int) -> dict[str, Any]:
        return _mentioning(team, 10, number) | {"ReplyTo": roots[number % (POSTS // 4)], "ThreadOnly": True}

    yield REPLY, await team.measure(team.posts(POSTS, lambda n: "talk-0", reply, keyed=True), POSTS)
    for number in range(20):
        await team.administrator.insist("DELETE", f"/rooms/talk-{number}")


async def _fill_rooms(team: Team) -> None:
    await team.posts(ROOMS * UNREAD, lambda n: f"room-{n % ROOMS}", lambda n: _mentioning(team, 19, n), keyed=False)
    await asyncio.sleep(INDEXING_S)


def _expect_unread(listed: bytes, count: int) -> None:
    counts = [room["Unread"] for room in orjson.loads(listed) if room["Name"].startswith("room-")]
    assert counts == [count] * ROOMS, counts


async def _lists(team: Team) -> Rows:
    await _fill_rooms(team)
    readers = team.pages[-READERS:]
    listed = await readers[0].rooms()
    _expect_unread(listed, UNREAD)
    yield LIST_UNREAD, await team.measure(each(readers * 3, Page.rooms, 1), 3 * READERS)

    # Marks wait for each other for up to a second, so each room has a connection of its own.
    async def read(room: dict[str, Any]) -> None:
        http = Connection(readers[0].http.at.geturl(), readers[0].http.token, team.traffic)
        await http.insist("PUT", f"/me/rooms/{room['Name']}", {"ReadID": room["LastID"] or 0})
        http.close()

    await each(orjson.loads(listed), read)
    _expect_unread(await readers[0].rooms(), 0)
    yield LIST_READ, await team.measure(each(readers[:1] * 3 * READERS, Page.rooms, 1), 3 * READERS)
    await _fill_rooms(team)


async def _sockets(team: Team) -> Rows:
    pages, first = team.pages, team.pages[0]
    await first.post("general", TEXT)

    async def arrive() -> None:
        await each(pages, Page.connect)
        await asyncio.sleep(PRESENCE_S)

    yield SOCKETS_OPEN, await team.measure(arrive())
    yield IDLE, await team.measure_idle(5)

    async def announce(times: int) -> None:
        for _ in range(times):
            await first.post("general", TEXT)
            await asyncio.sleep(0.05)

    async def announce_and_read(times: int, text: str = TEXT) -> None:
        for _ in range(times):
            posted = await first.post("general", text)
            if "@all" in text:
                await each(pages, lambda page, posted=posted: page.claim("general", posted))
            await each(pages, lambda page, posted=posted: page.mark("general", posted))

    async def applaud() -> None:
        posted = await first.post("general", TEXT)
        for page in pages[: len(pages) // 10]:
            await page.http.insist("PUT", f"/rooms/general/messages/{posted}/reactions/👍")
            await asyncio.sleep(0.05)
        await asyncio.sleep(UNSHOWN_MAX_S)

    async def show_general(watching: list[Page]) -> None:
        for page in watching:
            if page.compact:
                page.send({"Show": page.shown | {"Rooms": ["general"]}})

    await team.measure(announce_and_read(1))  # The first mark also makes the record.
    yield MESSAGE, await team.measure(announce(20), 20)
    yield MESSAGE_READ, await team.measure(announce_and_read(3), 3)
    yield AT_ALL, await team.measure(announce_and_read(3, "@all lunch"), 3)
    await team.measure(show_general(pages[: len(pages) // 10]))
    yield REACTIONS, await team.measure(applaud())
    await team.measure(show_general(pages))
    yield REACTIONS_WATCHED, await team.measure(applaud())
    for page in pages:
        if page.compact:
            page.send({"Show": page.shown})


async def _restart(team: Team) -> Rows:
    node = team.cluster[1]
    moved = [page for page in team.pages if page.http.at.geturl() == node.url]
    await asyncio.to_thread(node.stop)
    for page in moved:
        page.leave()
    node.start()
    await asyncio.to_thread(node.wait_ready)
    lists: dict[Page, bytes] = {}

    async def come_back(page: Page) -> None:
        await page.connect()
        await page.http.insist("GET", "/me")
        lists[page] = await page.rooms()

    async def all_come_back() -> str:
        poster = Page(name_of(0), node.url, team.pages[0].http.token or "", team.traffic, compact=False)
        returning, longest_s = asyncio.ensure_future(asyncio.wait_for(each(moved, come_back), RETURN_MAX_S)), 0.0
        while not (await asyncio.wait([returning], timeout=0.5))[0]:
            began_s = time.monotonic()
            await poster.http.insist("POST", "/rooms/team-0", {"Message": TEXT})
            longest_s = max(longest_s, time.monotonic() - began_s)
        if not isinstance(returning.exception(), TimeoutError):
            returning.result()
        poster.leave()
        return f"{len(lists):,} of {len(moved):,} have their list; a post waited up to {longest_s:.1f} s"

    yield RETURN, await team.measure(all_come_back())
    if len(lists) < len(moved):
        return
    for page in set(moved) & set(team.pages[POSTERS:-READERS:10]):
        _expect_unread(lists[page], 2 * UNREAD)

    async def leave() -> None:
        for page in team.pages[::2]:
            page.leave()
        await asyncio.sleep(PRESENCE_S)

    await asyncio.sleep(PRESENCE_S)
    await team.measure_idle(5)
    yield LEAVING, await team.measure(leave())
