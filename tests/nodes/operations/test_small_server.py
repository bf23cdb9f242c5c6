"""A team of 50 works for a day on a server with 512 MB, which is backed up and upgraded at noon.

It begins on 0.5.0, whose search index must be rebuilt after the upgrade. The node has its default options. The day has
no pauses, so what would be spread over hours happens at once.
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import itertools
import re
import subprocess
import time
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from random import Random
from string import ascii_lowercase

import argon2
import httpx2
import orjson
import pytest

from bench.team.page import Connection, Page
from bench.team.team import ADMINISTRATOR, PASSWORD, Team, each, name_of
from raftchat.config import MIB, Config
from tests.support import released
from tests.support.nodes.cluster import Cluster, Node, change_version, raft_chat
from tests.support.nodes.memory_cap import MemoryCap, memory_cap
from tests.support.plain import NO_TLS
from tests.support.sample_files import pdf
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.no_fork, pytest.mark.timeout(1800)]

CAP_BYTES = 400_000_000
"""The cap for raft-chat's processes. The rest of the 512 MB is left to the system."""
PEOPLE, ROOMS = 50, 20
POSTS_EACH = 40
HISTORY = 250 * PEOPLE * POSTS_EACH
"""How many messages are imported: those of a year of such days."""
PHOTO_BYTES = 3 * MIB
LARGEST_UPLOADS = 3
LANGUAGES = ("en", "de", "ja")
FIRST_MESSAGE = "the oldest message of all"


class Day:
    def __init__(self, cluster: Cluster, cap: MemoryCap) -> None:
        self.node: Node = cluster[1]
        self.team, self.cap, self.random = Team(cluster), cap, Random(1)
        self.words = ["".join(self.random.choices(ascii_lowercase, k=3 + rank % 8)) for rank in range(100_000)]
        self._weights = list(itertools.accumulate(1 / rank for rank in range(1, len(self.words) + 1)))
        self.posted: set[int] = set()
        self.peaks_bytes: dict[str, int] = {}

    def text(self) -> str:
        """Return a message whose words have the frequencies of Zipf's law."""
        return " ".join(self.random.choices(self.words, cum_weights=self._weights, k=self.random.randint(3, 24)))

    def write_history(self, path: Path) -> None:
        config = Config()
        hashed = argon2.PasswordHasher(config.password_passes, config.password_memory_kib, 1).hash(PASSWORD)
        accounts = {ADMINISTRATOR: "admin"} | {name_of(number): "member" for number in range(PEOPLE)}
        head = [
            {"Export": 1},
            *({"Account": name, "Role": accounts[name], "PasswordHash": hashed} for name in accounts),
            *({"Room": f"room-{number}", "Private": False} for number in range(ROOMS)),
        ]
        messages = (
            {
                "RoomName": f"room-{number % ROOMS}",
                "PostedAt": time.strftime("%FT%TZ", time.gmtime(1_700_000_000 + 60 * number)),
                "User": name_of(number % PEOPLE),
                "Message": self.text() if number else FIRST_MESSAGE,
            }
            for number in range(HISTORY)
        )
        with path.open("wb") as file:
            file.writelines(orjson.dumps(line) + b"\n" for line in itertools.chain(head, messages))

    @contextlib.asynccontextmanager
    async def phase(self, name: str) -> AsyncIterator[None]:
        """Notes the most memory that the block needs, and fails if a process was killed for lack of it."""

        async def watch() -> None:
            while True:
                self.peaks_bytes[name] = max(self.peaks_bytes.get(name, 0), self.cap.needed_bytes())
                await asyncio.sleep(0.02)

        watching = asyncio.create_task(watch())
        try:
            yield
        finally:
            watching.cancel()
            assert self.cap.kills() == 0, f"out of memory during {name}"

    async def run(self, program: list[str], *arguments: str) -> None:
        command = [*self.cap.inside, *program, *arguments, "--data-dir", self.node.data_dir]
        done = await asyncio.to_thread(subprocess.run, command, cwd=self.node.directory, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr

    async def start(self) -> None:
        self.node.start(*self.cap.inside)
        await asyncio.to_thread(self.node.wait_ready, 300)

    def is_indexing(self) -> bool:
        """Whether the search index lacks much of the history. It never has the newest segment, so some lag remains."""
        return self.node.metrics()["raftchat_store_search_lag_entries"] > HISTORY / 10

    async def until_indexed(self) -> None:
        while await asyncio.to_thread(self.is_indexing):  # noqa: ASYNC110
            await asyncio.sleep(1)

    def browser(self, **headers: str) -> httpx2.AsyncClient:
        return httpx2.AsyncClient(base_url=self.node.url, headers=headers, timeout=300, verify=NO_TLS)

    async def load_page(self, language: str) -> None:
        """Returns when the node has compressed the script with Brotli, which it does a minute after its start."""
        async with self.browser(**{"Accept-Language": language, "Accept-Encoding": "br, gzip"}) as browser:
            assets = set(re.findall(r'"(?:\./)?(web/[^"]+\.(?:js|css))"', (await browser.get("/")).text))
            assert assets
            while True:
                answers = [(await browser.get(path)).raise_for_status() for path in assets]
                if max(answers, key=lambda answer: len(answer.content)).headers["content-encoding"] == "br":
                    return
                await asyncio.sleep(2)

    async def arrive(self, page: Page) -> None:
        page.leave()
        with contextlib.closing(Connection(self.node.url, None, self.team.traffic)) as form:
            page.http.token = (await form.json("POST", "/login", {"User": page.name, "Password": PASSWORD}))["Token"]
        await page.connect()
        await page.rooms()

    async def share(self, page: Page, size_bytes: int) -> None:
        """Uploads a file, posts it, and downloads it."""
        block, sent, received = self.random.randbytes(MIB), hashlib.sha256(), hashlib.sha256()

        async def content() -> AsyncIterator[bytes]:
            for _ in range(size_bytes // MIB):
                sent.update(block)
                yield block

        async with self.browser(Authorization=f"Bearer {page.http.token}") as browser:
            length = {"Content-Length": str(size_bytes)}
            (await browser.post("/files?name=a.bin", content=content(), headers=length)).raise_for_status()
            posted = await browser.post("/rooms/room-0", json={"Message": "a file", "Files": [sent.hexdigest()]})
            self.posted.add(posted.raise_for_status().json()["ID"])
            async with browser.stream("GET", f"/files/{sent.hexdigest()}/a.bin") as download:
                async for part in download.aiter_bytes():
                    received.update(part)
        assert received.digest() == sent.digest()

    async def share_endless_document(self, page: Page) -> None:
        """Post a PDF that takes all the memory that its reader may have, and wait until its first page is found."""
        data = await asyncio.to_thread(pdf, "quarterly", b" " * 2 * Config().file_read_memory_max_bytes)
        async with self.browser(Authorization=f"Bearer {page.http.token}") as browser:
            (await browser.post("/rooms/room-0", files={"file": ("report.pdf", data)})).raise_for_status()
            while not (await browser.get("/search?q=quarterly has:file")).raise_for_status().json():  # noqa: ASYNC110
                await asyncio.sleep(0.5)

    async def work(self, page: Page) -> None:
        """Play one person's half of the day."""
        await self.arrive(page)
        for number in range(POSTS_EACH // 2):
            room = f"room-{self.random.randrange(ROOMS)}"
            newest = (await page.http.json("GET", f"/rooms/{room}?limit=50"))[-1]
            await page.http.insist("PUT", f"/me/rooms/{room}", {"ReadID": newest["ID"]})
            body = {"Message": self.text()}
            if number % 4 == 0:
                body = {"Message": f"@{newest['User']} {self.text()}", "ReplyTo": newest["ID"]}
                await page.http.insist("PUT", f"/rooms/{room}/messages/{newest['ID']}/reactions/👍")
            self.posted.add((await page.http.json("POST", f"/rooms/{room}", body))["ID"])
            if number % 10 == 5:
                await page.http.insist("GET", f"/search?match=similar&q={self.random.choice(self.words[:5000])}")
                await page.http.insist("GET", "/me/inbox")
        await self.share(page, PHOTO_BYTES)

    async def half(self, program: list[str]) -> None:
        """Everybody logs in at once and works, while the largest files are uploaded and a backup is made."""
        pages = self.team.pages
        await asyncio.gather(
            each(pages, self.work),
            each(pages[:LARGEST_UPLOADS], lambda page: self.share(page, Config().upload_max_bytes)),
            self.run(program, "backup", "nightly", "--keep", "7"),
            self.until_indexed(),
        )

    async def check_nothing_is_lost(self) -> None:
        http, first, stored = self.team.administrator, min(self.posted), set()
        for room in range(ROOMS):
            messages = await http.json("GET", f"/rooms/room-{room}?after={first - 1}&limit=1000")
            stored |= {message["ID"] for message in messages}
        assert self.posted <= stored
        assert FIRST_MESSAGE.encode() in await http.insist("GET", "/search?q=oldest message")

    async def play(self, old: list[str]) -> None:
        async with self.phase("the import of a year"):
            await self.run(old, "import", "jsonl", "team.jsonl", "--cluster", self.team.cluster.peers[0])
        async with self.phase("the morning, on the old release"):
            await self.start()
            await self.team.log_in()
            await self.team.gather(PEOPLE, compact=True)
            await self.half(old)
        async with self.phase("the upgrade, with its backup"):
            await self.run(old, "backup", "before-upgrade", "--keep", "1")
            assert await asyncio.to_thread(self.node.stop) == 0
            change_version(self.node, raft_chat())
            await self.start()
        async with self.phase("the afternoon, while the index is rebuilt"):
            # The gauge is 0 until the indexer has made its first step.
            await asyncio.to_thread(wait_for, "the rebuild of the index", self.is_indexing)
            await asyncio.gather(self.half(raft_chat()), each(LANGUAGES, self.load_page))
        async with self.phase("the evening, with a PDF that exhausts its reader"):
            await self.share_endless_document(self.team.pages[0])
            await self.check_nothing_is_lost()


def test_a_team_of_50_works_through_a_backup_and_an_upgrade_in_512_mb(figure: Callable[[str], None]) -> None:
    old = released.FIFTH.command()
    with memory_cap(CAP_BYTES) as cap, Cluster(1, command=old) as cluster:
        day = Day(cluster, cap)
        day.write_history(cluster.directory / "team.jsonl")

        async def play() -> None:
            with contextlib.closing(day.team):
                await day.play(old)

        try:
            asyncio.run(play())
        finally:
            print(day.node.tail()[-2000:])
            for name, peak_bytes in day.peaks_bytes.items():
                figure(f"{name}: {peak_bytes / 1e6:.0f} MB")
            figure(f"requests that were repeated: {dict(day.team.traffic.refusals)}")
