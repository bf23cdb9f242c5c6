"""The client against three real nodes whose leader is killed: every post is stored once, every message seen once."""

from __future__ import annotations

import asyncio

from raftchat.client import Arrival, Client, Posted
from tests.support.nodes.cluster import Cluster

POSTS = 600
POSTERS = 6


def test_posts_and_a_stream_live_through_the_end_of_the_leader(three_nodes: Cluster) -> None:
    urls = [node.url for node in three_nodes]
    leader = three_nodes.leader()

    async def work() -> tuple[dict[str, Posted], list[tuple[int, str]]]:
        posted: dict[str, Posted] = {}
        seen: list[tuple[int, str]] = []

        async def post(chat: Client, poster: int) -> None:
            for n in range(poster, POSTS, POSTERS):
                posted[f"message {n}"] = await chat.post("general", f"message {n}", user=f"poster {poster}")
                if len(posted) == POSTS // 3:
                    await asyncio.to_thread(leader.kill)

        async def follow() -> None:
            # It begins at the node that will be killed.
            others = [url for url in urls if url != leader.url]
            async with Client([leader.url, *others]) as chat, chat.stream(["general"], since=0) as stream:
                async for event in stream:
                    assert isinstance(event, Arrival)
                    seen.append((event.message.id, event.message.text))
                    if len(seen) == POSTS:
                        return

        async with asyncio.TaskGroup() as tasks:
            following = tasks.create_task(follow())
            for poster in range(POSTERS):
                tasks.create_task(_with_client(urls[poster % 3 :] + urls[: poster % 3], post, poster))
            async with asyncio.timeout(90):
                await following
        return posted, seen

    posted, seen = asyncio.run(work())
    history = [(m["ID"], m["Message"]) for m in three_nodes.followers()[0].history("general")]
    assert len(history) == POSTS
    assert {text: id for id, text in history} == {text: done.id for text, done in posted.items()}
    assert seen == history


async def _with_client(urls: list[str], work, poster: int) -> None:  # type: ignore[no-untyped-def]
    async with Client(urls) as chat:
        await work(chat, poster)
