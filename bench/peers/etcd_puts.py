"""Loads etcd with puts over gRPC, its own protocol, by `h2load`."""

from __future__ import annotations

import shutil
import statistics
import struct
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import httpx2

from bench.wrk import Rate


def status(url: str) -> dict[str, Any]:
    answer: dict[str, Any] = httpx2.post(f"{url}/v3/maintenance/status", json={}).raise_for_status().json()
    return answer


def _revision(url: str) -> int:
    """By a linearizable read."""
    return int(httpx2.post(f"{url}/v3/kv/range", json={"key": "AA=="}).raise_for_status().json()["header"]["revision"])


def _varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + _varint(number >> 7)


def put_request(key: bytes, value: bytes) -> bytes:
    """A gRPC frame with a `PutRequest`."""
    message = b"\x0a" + _varint(len(key)) + key + b"\x12" + _varint(len(value)) + value
    return struct.pack(">BI", 0, len(message)) + message


def run(urls: Sequence[str], *, request: bytes, seconds: float, connections: int) -> Rate:
    """Each connection has one put in flight, as with `wrk.run`.

    The rate counts revisions, because gRPC answers a failure with status 200 too.
    """
    if (h2load := shutil.which("h2load")) is None:
        raise RuntimeError("h2load is not installed: scripts/prerequisites bench")
    each = connections // len(urls)
    with tempfile.TemporaryDirectory() as name:
        (body := Path(name, "body")).write_bytes(request)
        logs = [Path(name, f"log-{number}") for number in range(len(urls))]
        command = [h2load, f"-c{each}", f"-D{seconds * 1000:.0f}ms", "-d", str(body)]
        command += ["-H", "content-type: application/grpc", "-H", "te: trailers"]
        before = _revision(urls[0])
        loads = [
            subprocess.Popen([*command, f"--log-file={log}", f"{url}/etcdserverpb.KV/Put"], stdout=subprocess.DEVNULL)
            for url, log in zip(urls, logs, strict=True)
        ]
        if any(exit_codes := [load.wait() for load in loads]):
            raise RuntimeError(f"h2load ended with {exit_codes}")
        stored = _revision(urls[0]) - before
        times_ms = [int(line.split()[2]) / 1000 for log in logs for line in log.read_text().splitlines()]
    shares = statistics.quantiles(times_ms, n=100)
    latency_ms = {"50": shares[49], "99": shares[98], "max": max(times_ms)}
    # What was in flight at the end is stored, but not answered.
    return Rate(min(stored, len(times_ms)) / seconds, max(0, len(times_ms) - stored), latency_ms, seconds)
