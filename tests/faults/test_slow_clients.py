"""A thousand connections that send a byte a second are closed, and do not delay other clients."""

from __future__ import annotations

import json
import statistics
import subprocess
import sys
import time
from urllib.parse import urlsplit

import httpx2
import pytest

from tests.faults.cluster import Cluster, Node
from tests.plain import NO_TLS

pytestmark = [pytest.mark.process, pytest.mark.calm]
COUNT = 1000
WINDOW_S, REQUESTS = 14.0, 1000
"""Whichever comes first."""


def p99_s(client: httpx2.Client, node: Node) -> float:
    """Of posts and pages by turns, one after the other."""
    times = []
    end = time.monotonic() + WINDOW_S
    while time.monotonic() < end and len(times) < REQUESTS:
        began = time.monotonic()
        if len(times) % 2:
            answer = client.post(f"{node.url}/rooms/other", json={"Message": "m", "User": "u"})
        else:
            answer = client.get(f"{node.url}/rooms/other")
        assert answer.status_code in (200, 201)
        times.append(time.monotonic() - began)
        time.sleep(0.002)
    assert len(times) > 100
    return statistics.quantiles(times, n=100)[98]


def test_a_thousand_dribbling_connections_are_closed_within_30_s_while_others_are_served_as_usual() -> None:
    with Cluster(1) as cluster:
        node = cluster.start()[1]
        parts = urlsplit(node.url)
        with httpx2.Client(timeout=30, verify=NO_TLS) as client:
            p99_s(client, node)
            before = p99_s(client, node)
            command = [
                sys.executable,
                "-m",
                "tests.faults.slow_clients",
                str(parts.hostname),
                str(parts.port),
                str(COUNT),
            ]
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as slow:
                assert slow.stdout is not None
                assert slow.stdout.readline() == "open\n"
                time.sleep(1.0)
                meanwhile = p99_s(client, node)
                took_s = json.loads(slow.stdout.readline())
            after = p99_s(client, node)
        assert len(took_s) == COUNT
        assert min(took_s) > 0, "all were let in"
        assert max(took_s) < 30, "and closed"
        told = {"before": before, "meanwhile": meanwhile, "after": after, "closed after": max(took_s)}
        print({name: round(value, 4) for name, value in told.items()})
        assert meanwhile <= 2 * max(before, after), told
