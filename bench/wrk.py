"""Runs wrk with a Lua script, and returns the rate of successful requests."""

from __future__ import annotations

import json
import secrets
import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

SCRIPT = Path(__file__).with_name("wrk.lua")
KEY, EMOJI = "<key>", "<emoji>"


@dataclass(frozen=True, slots=True)
class Rate:
    per_s: float
    """Answers of status 2xx or 3xx."""
    errors: int
    """Other answers, time-outs, and broken connections."""
    latency_ms: dict[str, float]
    """`50`, `99`, `max`."""
    seconds: float
    """How long it took."""


def run(
    urls: Sequence[str],
    *,
    seconds: float,
    connections: int = 64,
    method: str = "GET",
    path: str = "/",
    body: str = "",
    headers: Sequence[str] = (),
    requests: Sequence[str] = (),
) -> Rate:
    """Load all `urls` evenly: one thread for each, the connections shared out between them.

    `requests`: whole requests, sent in turn instead of the one described. A `KEY` in one becomes a new idempotency
    key. In one without a key, `EMOJI` becomes another emoji in each pass through the list.
    """
    wrk = shutil.which("wrk")
    if wrk is None:
        raise RuntimeError("wrk is not installed: scripts/prerequisites bench")
    threads = len(urls)
    command = [wrk, f"-t{threads}", f"-c{connections // threads * threads}", f"-d{seconds:g}s", "--timeout", "10s"]
    command += [part for header in headers for part in ("-H", header)]
    with tempfile.NamedTemporaryFile() as listed:
        listed.write("".join(f"{request}\0" for request in requests).encode())
        listed.flush()
        arguments = [method, path, body, listed.name, secrets.token_hex(8), *urls]
        done = subprocess.run(
            [*command, "-s", str(SCRIPT), urls[0], "--", *arguments],
            capture_output=True,
            text=True,
            timeout=seconds + 60,
            check=True,
        )
    result = json.loads(done.stdout[done.stdout.rindex("RESULT ") + len("RESULT ") :])
    assert result["ok"] > 0, f"nothing was answered: {done.stdout}"
    return Rate(result["ok"] / result["seconds"], result["errors"], result["latency_ms"], result["seconds"])
