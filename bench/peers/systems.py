"""Starts the compared systems, and runs a load on any of them."""

from __future__ import annotations

import json
import tempfile
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

import uvloop

from bench import wrk
from bench.bench_rest import POST
from bench.peers import client_posts, etcd_puts, floor, jetstream, postgres, read_marks, rounds, servers
from tests.support.nodes.cluster import HOST, Cluster, new_key

OURS, POSTGRES, ETCD, NATS, FLOOR = "raft-chat", "PostgreSQL", "etcd", "NATS", "the floor"
_MESSAGE = json.loads(POST)["Message"]


class Load(NamedTuple):
    system: str
    work: str
    """The workload's name. `spread` is sent to all nodes, and every other workload to the leader."""
    connections: int


_Prepare = Callable[[str], Callable[..., wrk.Rate]]
"""Prepares one round of a workload, and returns a function of `seconds` and `connections` that runs the round."""


class Systems:
    def __init__(self, stack: ExitStack, command: list[str] | None = None) -> None:
        """`stack` ends the servers. `command`: another build's `raft-chat`."""
        self.versions: list[str] = []
        self._stack = stack
        self._command = command
        self._directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-chat-peers-")))
        self._text = client_posts.typical_text(_MESSAGE)
        self._started: dict[str, tuple[rounds.System, _Prepare]] = {}

    def start(self, name: str) -> None:
        """Start a system and warm it up. In raft-chat, the warm-up posts also join the accounts to the rooms."""
        starts = {OURS: self._ours, POSTGRES: self._postgres, ETCD: self._etcd, NATS: self._nats, FLOOR: self._floor}
        self._started[name] = starts[name]()
        self.measure(Load(name, "inserts" if name == POSTGRES else "posts", 16), 1)

    def measure(self, load: Load, seconds: int) -> rounds.Round:
        system, prepare = self._started[load.system]
        others = [other for other, _ in self._started.values() if other is not system]
        run = partial(prepare(load.work), seconds=seconds, connections=load.connections)
        return rounds.measure(run, system, others)

    def _ours(self) -> tuple[rounds.System, _Prepare]:
        key = new_key(self._directory)
        cluster = self._stack.enter_context(Cluster(3, "--cluster-key-file", key, command=self._command)).start()
        leader, pids = cluster.leader(), {}
        for role, node in zip(("L", "F1", "F2"), (leader, *cluster.followers()), strict=True):
            processes = node.processes()
            assert processes.raft
            pids |= {f"{role} Raft": [processes.raft.pid], f"{role} worker": [each.pid for each in processes.workers]}
        tokens = client_posts.set_up_team(leader.url)
        posts = client_posts.loads(tokens, _MESSAGE)

        def prepare(work: str) -> Callable[..., wrk.Rate]:
            if work in ("replies", "threads", "mixed"):
                in_threads = client_posts.mixed if work == "mixed" else client_posts.replies
                roots = client_posts.post_roots(leader.url, tokens, _MESSAGE, answered=work == "replies")
                load = partial(wrk.run, [leader.url], requests=in_threads(tokens, _MESSAGE, roots))
                return partial(read_marks.beside, load, leader.url, tokens) if work == "mixed" else load
            run = {"plain": posts.plain, "guest": posts.of_guest}.get(work, posts.of_clients)
            return partial(run, [node.url for node in cluster] if work == "spread" else [leader.url])

        def check_leader() -> None:
            if client_posts.raft_status(leader.url, tokens)["Role"] != "leader":
                raise RuntimeError("the leader changed during the benchmark: run it again on an idle machine")

        return rounds.System(OURS, pids, check_leader), prepare

    def _postgres(self) -> tuple[rounds.System, _Prepare]:
        server = self._stack.enter_context(postgres.cluster())
        self.versions.append(f"{POSTGRES} {server.query('SHOW server_version').split()[0]}")
        system = rounds.System(POSTGRES, {"servers": server.pids}, server.reset)
        return system, lambda work: partial(server.insert, message=self._text, work=work)

    def _etcd(self) -> tuple[rounds.System, _Prepare]:
        urls, pids = self._stack.enter_context(servers.etcd(self._directory))
        self.versions.append(f"{ETCD} {etcd_puts.status(urls[0])['version']}")
        put = partial(etcd_puts.run, request=etcd_puts.put_request(b"/rooms/bench", self._text.encode()))
        return rounds.System(ETCD, {"servers": pids}), lambda work: partial(put, urls if work == "spread" else urls[:1])

    def _nats(self) -> tuple[rounds.System, _Prepare]:
        ports, pids = self._stack.enter_context(servers.nats(self._directory))
        self.versions.append("NATS, which does not flush")
        uvloop.run(jetstream.create_stream(HOST, ports[0]))

        def publish(*, seconds: int, connections: int) -> wrk.Rate:
            per_s = uvloop.run(jetstream.publish_rate(HOST, ports[0], self._text.encode(), connections, seconds))
            return wrk.Rate(per_s, 0, {}, seconds)

        return rounds.System(NATS, {"servers": pids}), lambda _: publish

    def _floor(self) -> tuple[rounds.System, _Prepare]:
        def exchange(*, seconds: int, connections: int) -> wrk.Rate:
            least = floor.measure(self._directory)
            parts_ms = {"flushes": least.flushes_s * 1e3, "round trip": least.round_trip_s * 1e3}
            return wrk.Rate(least.per_s, 0, parts_ms, seconds)

        return rounds.System(FLOOR, {}), lambda _: exchange
