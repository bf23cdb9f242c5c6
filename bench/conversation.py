"""Measures the cost of a million reactions and 100,000 threads: own memory, and the CPU time of pages and posts.

    .venv/bin/python -m bench.conversation

Compares two single nodes with the same messages. On one, every fifth message has four reactions, and some have a reply.
"""

from __future__ import annotations

import secrets
import socket
import statistics
import time
from collections.abc import Callable, Iterator
from functools import partial
from itertools import islice
from random import Random
from urllib.parse import urlsplit

from bench import history, wrk
from bench.bench_history import own_memory_bytes
from bench.bench_rest import POST, cpu_s
from raftchat import _log
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.commands import react
from raftchat.chat.messages.message import encode_post
from raftchat.config import MIB, Config
from raftchat.datadir.ownership import log_directory
from tests.support.nodes.cluster import Cluster
from tests.support.waiting import wait_for

MESSAGES = 1_250_000
PEOPLE = 20
ROOM = history.room_name(0)
ROUNDS = 7
PAGES = 4_000


def commands(first_index: int, *, talk: bool) -> Iterator[Command]:
    random, key = Random(1), ROOM.encode()
    yield from (register(f"person-{number}", "no password") for number in range(PEOPLE))
    yield raise_level(2)
    for count, number in enumerate(range(2, MESSAGES + 2, 5)):
        if count % 5 < 2:
            yield Command(
                KIND_POST, key, encode_post("u", "yes", {"ReplyTo": number, "Thread": number} if talk else {})
            )
        for emoji, person in zip("👍👍👍🎉", random.sample(range(PEOPLE), 4), strict=True) if talk else ():
            yield react(key, number, first_index + person, emoji)


def fill(cluster: Cluster, *, talk: bool) -> None:
    node = cluster[1]
    last_index = history.make(node.data_dir, messages=MESSAGES, rooms=1, size_bytes=130, urls=cluster.peers)
    log = _log.Log(
        log_directory(str(node.data_dir)),
        new_segment_id=lambda: secrets.randbits(64) | 1,
        segment_size_bytes=Config().segment_size_bytes,
    )
    records = (_log.pack(*command) for command in commands(last_index + 1, talk=talk))
    while batch := b"".join(islice(records, history.BATCH)):
        log.append(batch, history.TERM, int(time.time() * 1000))
    log.close()


def started(cluster: Cluster) -> dict[str, int]:
    """Start the node, and return its own memory once its background work has ended."""

    def is_idle() -> bool:
        before_s = cpu_s(cluster)
        time.sleep(3)
        return cpu_s(cluster) - before_s < 0.06

    cluster[1].start()
    cluster[1].wait_ready(300)
    wait_for("the node is idle", is_idle, 600)
    print(f"started with {cpu_s(cluster):.1f} s of CPU time")
    return own_memory_bytes(cluster[1])


def different_pages(cluster: Cluster) -> float:
    """None comes from the cache."""
    random = Random()
    with socket.create_connection(("127.0.0.1", urlsplit(cluster[1].url).port)) as connection:
        for _ in range(PAGES):
            path = f"/rooms/{ROOM}?limit=100&consistency=local&before={random.randrange(200, MESSAGES)}"
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
            head, _, body = connection.recv(MIB).partition(b"\r\n\r\n")
            assert head.startswith(b"HTTP/1.1 200"), head
            if missing := int(head.rpartition(b"content-length: ")[2].split()[0]) - len(body):
                connection.recv(missing, socket.MSG_WAITALL)
    return PAGES


def repeated(method: str, path: str, body: str, cluster: Cluster) -> float:
    rate = wrk.run([cluster[1].url], seconds=1, method=method, path=path, body=body)
    return rate.per_s * rate.seconds


def cpu_us(cluster: Cluster, load: Callable[[Cluster], float]) -> float:
    before_s = cpu_s(cluster)
    requests = load(cluster)
    return (cpu_s(cluster) - before_s) / requests * 1e6


def main() -> None:
    with Cluster(1, "--workers", "1") as plain, Cluster(1, "--workers", "1") as talk:
        fill(plain, talk=False)
        fill(talk, talk=True)
        for when in ("after applying all of it", "after a restart"):
            for cluster in (plain, talk):
                if cluster[1].running():
                    cluster[1].stop()
            without, held = started(plain), started(talk)
            print(
                f"own memory {when}:",
                ", ".join(f"{name} {(held[name] - without[name]) / MIB:+.1f} MiB" for name in held),
            )
        assert (
            sum("Reactions" in each for each in talk[1].get(f"/rooms/{ROOM}", before=MESSAGES, limit=100).json()) == 20
        )
        loads: dict[str, Callable[[Cluster], float]] = {
            "different pages of 100": different_pages,
            "the same page of 100": partial(repeated, "GET", f"/rooms/{ROOM}?limit=100&before={MESSAGES}", ""),
            "posts": partial(repeated, "POST", f"/rooms/{ROOM}", POST),
        }
        for name, load in loads.items():
            pairs = [(cpu_us(plain, load), cpu_us(talk, load)) for _ in range(ROUNDS)]
            ratios = sorted(ours / theirs for theirs, ours in pairs)
            print(
                f"{name}: {statistics.median(ratios):.2f} × ({ratios[0]:.2f} to {ratios[-1]:.2f})"
                f" of {statistics.median(pair[0] for pair in pairs):.0f} µs"
            )


if __name__ == "__main__":
    main()
