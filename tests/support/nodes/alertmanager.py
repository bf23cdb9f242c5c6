"""Debian's Alertmanager, for a test on `own_machine`."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx2

from tests.support.nodes.third_party import running

PROGRAM, ADDRESS = "prometheus-alertmanager", "127.0.0.1:9093"


@contextmanager
def alertmanager(unpacked: Path, directory: Path, receiver: dict[str, Any]) -> Iterator[httpx2.Client]:
    """Run it with one receiver, which it notifies at once. `unpacked`: its package. Yields a client of its API."""
    route = {"receiver": "chat", "group_wait": "0s", "group_interval": "1s"}
    settings = {"route": route, "receivers": [{"name": "chat"} | receiver]}
    (directory / "alertmanager.yml").write_text(json.dumps(settings))
    # Debian's build reads its templates from /usr/share. Only the program sees this mount.
    command = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', f"{unpacked}/usr/share"]
    command += [f"{unpacked}/usr/bin/{PROGRAM}", "--config.file=alertmanager.yml", "--storage.path=data"]
    command += ["--cluster.listen-address=", f"--web.listen-address={ADDRESS}"]
    command += ["--web.external-url=http://alerts.example"]
    with (
        httpx2.Client(base_url=f"http://{ADDRESS}", timeout=30) as client,
        running(command, directory, lambda: client.get("/-/ready")),
    ):
        yield client
