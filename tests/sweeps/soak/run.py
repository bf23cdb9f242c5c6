"""Runs the soak test: posts, reads and streams under one fault after another, then checks the recorded history."""

from __future__ import annotations

import asyncio
import signal
import time
from collections.abc import Callable
from random import Random

from tests.support.nodes.checker import check
from tests.support.nodes.load import Load
from tests.support.nodes.namespaces import NetworkCluster
from tests.sweeps.soak.faults import Faults, NoEffect
from tests.sweeps.soak.meters import Meters
from tests.sweeps.soak.report import Fault, Run

NODES = 3
POSTERS = 16
PAUSE_S = 0.02
ROOMS = ["general", "random", "ops", "alerts"]
FLAGS = ("--segment-size", "320KiB", "--delete-grace", "10s")
QUIET_S = 4.0
"""After each fault, so that there is something to compare it with."""


def soak(seconds: float, seed: int, progress: Callable[[str], None], *, quiet_s: float = QUIET_S) -> Run:
    """Every kind of fault in turn, each round in another order. Raises AssertionError if the cluster stays broken.

    SIGINT and SIGTERM end it early, after the fault that is under way; it is compared and told as always.
    """
    random = Random(seed)
    run = Run(seed)
    with NetworkCluster(NODES, *FLAGS) as cluster:
        faults = Faults(cluster, random)
        cluster[NODES].environment |= faults.clock_environment
        cluster.start()
        load = Load(cluster.nodes, ROOMS, seed)
        meters = Meters(cluster)
        run.history = load.history
        run.began = time.monotonic()

        async def scenario() -> None:
            async with load.running(posters=POSTERS, readers=2, pause_s=PAUSE_S):
                watchers = [asyncio.create_task(load.watch(node)) for node in cluster]
                reading = asyncio.create_task(meters.keep_reading())
                enough = asyncio.Event()
                for ending in (signal.SIGINT, signal.SIGTERM):
                    asyncio.get_running_loop().add_signal_handler(ending, enough.set)
                await load.acknowledges(50)
                order: list[str] = []
                while not enough.is_set() and (time.monotonic() - run.began < seconds or order):
                    if not order:
                        order = random.sample(faults.names, len(faults.names))
                    await one(order.pop(), faults, load, run)
                    progress(
                        f"{(time.monotonic() - run.began) / 60:6.1f} min  {load.acknowledged:>8} acknowledged"
                        f"  {len(run.faults):>5} faults, the last: {run.faults[-1].name if run.faults else '-'}"
                    )
                    await asyncio.sleep(quiet_s)
                    if time.monotonic() - run.began >= 2 * seconds and len(run.faults) > 1:
                        break
                run.ended = time.monotonic()
                reading.cancel()
            await load.finish()
            async with asyncio.timeout(60):
                await asyncio.gather(*watchers)

        try:
            asyncio.run(scenario())
        except BaseException:
            for who, said in cluster.transcript():
                progress(f"--- {who}\n{said}")
            raise
    run.meters = meters.all()
    run.anomalies = check(load.history)
    return run


async def one(name: str, faults: Faults, load: Load, run: Run) -> None:
    began, posts = time.monotonic(), len(load.history.posts)
    try:
        await faults.happen(name)
        await load.acknowledges(20)
    except NoEffect:
        run.without_proof[name] += 1
    ended = time.monotonic()
    acknowledged = sorted(post.ended for post in load.history.posts[posts:] if post.id)
    waits = [after - before for before, after in zip([began, *acknowledged], [*acknowledged, ended], strict=True)]
    run.faults.append(Fault(name, began, ended, max(waits)))
