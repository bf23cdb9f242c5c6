"""What the inbox costs with a history and with a tenth of it, and what pushes to everybody's phone cost."""

from __future__ import annotations

import asyncio
import contextlib
import ssl
import time
from collections.abc import Iterator

from bench.team.day import INDEXING_S, ROOMS, Rows
from bench.team.page import Connection, Page
from bench.team.team import POSTERS, TEXT, Team, each, name_of
from raftchat.server.jobs.push import protocol
from tests.support.certificates import Certificate

THREADS = 5_000
"""Of one reader, in the whole history. For each, there are a direct message to the reader and ten other posts."""
UNREAD, PAGE, REPEATS = 10, 50, 100
POSTS = 200
"""While the pushes go out. They keep step with these, so a slow machine does not pay for more of them."""
PUSHING_MAX_S = 300

INBOX_PAGE = "a page of the inbox"
INBOX_COUNT = "the inbox's number"
TENTH = ", tenth of history"
PUSHES = f"@all to a phone each, and {POSTS} posts"


async def attention(team: Team, certificate: Certificate) -> Rows:
    # `@all` reaches only those who have joined, and nobody joins a room that appears after their first read mark.
    await team.pages[0].post("general", TEXT)
    await team.measure_idle(2)
    for suffix, threads in (TENTH, range(THREADS // 10)), ("", range(THREADS // 10, THREADS)):
        await _add_history(team, threads)
        async for name, cost in _inbox(team):
            yield name + suffix, cost
    async for row in _pushes(team, certificate):
        yield row


async def _add_history(team: Team, threads: range) -> None:
    """The last person asks, is answered, and has read all but the newest answers. Everybody has unread mentions."""
    reader, posters = team.pages[-1], team.pages[:POSTERS]

    def mentioning(number: int) -> dict[str, str]:
        return {"Message": TEXT if number % 7 else f"@{name_of(number // 7 % (len(team.pages) - 1))} {TEXT}"}

    async def talk(helper: Connection, numbers: Iterator[int], *, is_read: bool) -> None:
        with contextlib.closing(Connection(helper.at.geturl(), reader.http.token, team.traffic)) as own:
            direct = (await helper.json("POST", "/direct", {"Users": [reader.name]}))["Name"]
            for number in numbers:
                root = (await own.json("POST", "/rooms/questions", {"Message": TEXT}))["ID"]
                text, is_quiet = TEXT if number % 3 else f"@{reader.name} {TEXT}", number % 2 == 1
                reply = {"Message": text, "ReplyTo": root, "ThreadOnly": is_quiet}
                await helper.insist("POST", "/rooms/questions", reply)
                if is_read:
                    await helper.insist("POST", f"/rooms/{direct}", {"Message": TEXT})
                if is_read and is_quiet:
                    await own.insist("POST", "/rooms/questions", reply | {"Message": "Thanks."})
            if is_read:
                newest = (await helper.json("POST", "/rooms/questions", {"Message": TEXT}))["ID"]
                for room in direct, "questions":
                    await own.insist("PUT", f"/me/rooms/{room}", {"ReadID": newest})

    await team.posts(10 * len(threads), lambda number: f"room-{number % ROOMS}", mentioning, keyed=False)
    numbers = iter(threads)
    await each(posters, lambda page: talk(page.http, numbers, is_read=True))
    for item in await reader.http.json("GET", "/me/inbox?unread=true"):
        await reader.http.insist("PUT", f"/me/threads/questions/{item['Post']['ID']}", {"ReadID": item["Post"]["ID"]})
    await talk(posters[0].http, iter(range(UNREAD)), is_read=False)
    await asyncio.sleep(INDEXING_S)


async def _inbox(team: Team) -> Rows:
    http = team.pages[-1].http
    for name, path in (INBOX_PAGE, f"/me/inbox?limit={PAGE}"), (INBOX_COUNT, "/me/inbox/count"):
        answer = await http.json("GET", path)
        assert len(answer) == PAGE if name == INBOX_PAGE else answer == {"Unread": UNREAD}, answer
        yield name, await team.measure(each([path] * REPEATS, lambda path: http.insist("GET", path), 1), REPEATS)


async def _pushes(team: Team, certificate: Certificate) -> Rows:
    tls, reached = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), set[bytes]()
    tls.load_cert_chain(certificate.cert, certificate.key)

    async def take(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # Connections that are still open at the end are cancelled, which asyncio would report as a fault.
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                await reader.readexactly(int(head.partition(b"Content-Length: ")[2].split()[0]))
                reached.add(head.split()[1])
                writer.write(b"HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n")

    author, *others = team.pages

    async def announce() -> str:
        began_s, longest_s = time.monotonic(), 0.0
        await author.post("general", "@all lunch")
        for posts in range(1, POSTS + 1):
            asked_s = time.monotonic()
            await author.post("general", TEXT)
            longest_s = max(longest_s, time.monotonic() - asked_s)
            while len(reached) < len(others) * posts / POSTS:
                assert time.monotonic() < began_s + PUSHING_MAX_S, f"only {len(reached)} phones were reached"
                await asyncio.sleep(0.01)
        took_s = time.monotonic() - began_s
        await asyncio.sleep(2)  # The leader writes down how far it has come.
        return f"{len(reached):,} phones in {took_s:.1f} s; a post waited up to {longest_s:.2f} s"

    async with await asyncio.start_server(take, "127.0.0.1", 0, ssl=tls) as service:
        origin = f"https://127.0.0.1:{service.sockets[0].getsockname()[1]}"
        # Any point of the curve will do: nobody decrypts here.
        point = (await team.administrator.json("PUT", "/team/push", {"Allowed": [origin]}))["Key"]
        keys = {"p256dh": point, "auth": protocol.to_text(bytes(protocol.SECRET_BYTES))}

        async def subscribe(page: Page) -> None:
            await page.http.insist("POST", "/me/devices", {"endpoint": f"{origin}/{page.name}", "keys": keys})
            page.http.close()

        await each(others, subscribe, POSTERS)
        yield PUSHES, await team.measure(announce())
