"""Gives up on a node that has fallen silent, but only for one that proves to answer.

On a slow link, or while there is no leader, none does so in time, and the client stays.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager

from raftchat.client.nodes import Nodes

DOUBT_S = 2.0
_DOUBLINGS_MAX = 4
_GRACE_MIN_S = 0.5
_PAUSE_MIN_S, _PAUSE_MAX_S = 0.3, 5.0

Probe = Callable[[str], Awaitable[bool]]
"""Whether the node at a URL is ready."""


@contextmanager
def watching(
    nodes: Nodes, url: str, probe: Probe, limit: asyncio.Timeout, *, may_be_slow: bool, failures: int = 0
) -> Iterator[None]:
    """If this block takes long and another node is ready, `nodes` moves there and `limit` expires.

    `may_be_slow`: the block is a request that can take its time, so a node that is ready itself is not left.
    `failures`: of earlier attempts in a row. Each doubles the patience, because all nodes may be slow.
    """
    loop, tasks = asyncio.get_running_loop(), list[asyncio.Task[None]]()

    async def escape() -> None:
        while True:
            other, took_s = await _first_ready([each for each in nodes.urls if each != url], probe)
            own = asyncio.ensure_future(probe(url) if may_be_slow and not nodes.is_shared(url) else asyncio.sleep(0))
            try:
                # Whatever delayed the probe delays this node too.
                await asyncio.sleep(max(_GRACE_MIN_S, 2 * took_s))
                if not (own.done() and own.result()):
                    break
            finally:
                own.cancel()
            await asyncio.sleep(DOUBT_S)
        nodes.leave(url, other)
        if not limit.expired():
            limit.reschedule(loop.time())

    if len(set(nodes.urls)) < 2:
        yield
        return
    timer = loop.call_later(
        DOUBT_S * 2 ** min(failures, _DOUBLINGS_MAX), lambda: tasks.append(loop.create_task(escape()))
    )
    try:
        yield
    finally:
        timer.cancel()
        for task in tasks:
            task.cancel()


async def _first_ready(urls: list[str], probe: Probe) -> tuple[str, float]:
    """With the seconds that its answer took."""
    loop = asyncio.get_running_loop()

    async def poll(url: str) -> tuple[str, float]:
        pause_s, began_s = _PAUSE_MIN_S, loop.time()
        while not await probe(url):
            await asyncio.sleep(pause_s)
            pause_s, began_s = min(_PAUSE_MAX_S, 1.5 * pause_s), loop.time()
        return url, loop.time() - began_s

    polls = [loop.create_task(poll(url)) for url in urls]
    try:
        done, _ = await asyncio.wait(polls, return_when=asyncio.FIRST_COMPLETED)
        return done.pop().result()
    finally:
        for each in polls:
            each.cancel()
