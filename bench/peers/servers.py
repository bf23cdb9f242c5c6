"""Runs Debian's etcd and NATS as three-node clusters on loopback.

Knows their flags and readiness checks. Does not know what is measured.
"""

from __future__ import annotations

import contextlib
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import httpx2

from bench.peers.debian import binary
from tests.support.nodes.cluster import HOST, free_port
from tests.support.waiting import wait_for


@contextlib.contextmanager
def running(commands: list[list[str]], directory: Path, **options: Any) -> Iterator[list[int]]:
    """Start programs, yield their pids, and end exactly these. `options` are for `Popen`."""
    processes = []
    try:
        for number, command in enumerate(commands):
            with (directory / f"output-{number}").open("ab") as output:
                processes.append(
                    subprocess.Popen(
                        command, cwd=directory, stdin=subprocess.DEVNULL, stdout=output, stderr=output, **options
                    )
                )
        yield [process.pid for process in processes]
    finally:
        for process in processes:
            process.terminate()
        for process in processes:
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()


@contextlib.contextmanager
def etcd(directory: Path) -> Iterator[tuple[list[str], list[int]]]:
    """Run an etcd cluster. Yield its client URLs, the leader's first, and its pids."""
    program = binary("etcd-server", "etcd")
    clients = [f"http://{HOST}:{free_port()}" for _ in range(3)]
    peers = [f"http://{HOST}:{free_port()}" for _ in range(3)]
    members = ",".join(f"n{n}={url}" for n, url in enumerate(peers))
    commands = [
        [
            *[str(program), "--name", f"n{n}", "--data-dir", str(directory / f"etcd-{n}"), "--logger", "zap"],
            *["--listen-client-urls", clients[n], "--advertise-client-urls", clients[n], "--log-level", "error"],
            *["--listen-peer-urls", peers[n], "--initial-advertise-peer-urls", peers[n], "--initial-cluster", members],
        ]
        for n in range(3)
    ]

    def leader_first() -> list[str] | None:
        with contextlib.suppress(httpx2.TransportError, KeyError):
            status = {url: httpx2.post(f"{url}/v3/maintenance/status", json={}).json() for url in clients}
            ids = {url: answer["header"]["member_id"] for url, answer in status.items()}
            leader = next(iter(status.values()))["leader"]
            if leader in ids.values():
                return sorted(clients, key=lambda url: ids[url] != leader)
        return None

    with running(commands, directory) as pids:
        yield wait_for("etcd has a leader", leader_first, 30), pids


@contextlib.contextmanager
def nats(directory: Path) -> Iterator[tuple[list[int], list[int]]]:
    """Run a JetStream cluster. Yield its client ports and its pids."""
    program = binary("nats-server", "nats-server")
    clients = [free_port() for _ in range(3)]
    routes = [free_port() for _ in range(3)]
    urls = ", ".join(f"nats://{HOST}:{port}" for port in routes)
    for n in range(3):
        (directory / f"nats-{n}.conf").write_text(
            f'server_name: n{n}\nlisten: "{HOST}:{clients[n]}"\n'
            f'jetstream {{ store_dir: "{directory}/nats-{n}" }}\n'
            f'cluster {{ name: bench, listen: "{HOST}:{routes[n]}", routes: [ {urls} ] }}\n'
        )
    with running([[str(program), "-c", str(directory / f"nats-{n}.conf")] for n in range(3)], directory) as pids:
        yield clients, pids
