"""Debian's Alertmanager posts to incoming hooks, in its own format and in Discord's."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import pytest

from bench.peers import debian
from tests.support.nodes.alertmanager import PROGRAM, alertmanager
from tests.support.nodes.own_machine import own_cluster
from tests.support.nodes.people import asked
from tests.support.waiting import wait_for

ALERT = {
    "labels": {"alertname": "DiskFull", "instance": "db1:9100"},
    "annotations": {"summary": "Only 2 % are left, @all"},
    "generatorURL": "http://prometheus.example/graph?g0.expr=free%3C2",
}


@pytest.mark.deep
def test_an_alert_is_posted_when_it_fires_and_when_it_is_resolved(tmp_path: Path) -> None:
    unpacked = debian.unpack(PROGRAM)
    with own_cluster(1) as cluster:
        node = cluster.start()[1]

        def hook(room: str) -> str:
            return wait_for(
                "a hook", lambda: asked(node, "POST", f"/rooms/{room}/hooks", body={}).json().get("URL"), 30
            )

        def notified(count: int, **times: str) -> None:
            monitor.post("/api/v2/alerts", json=[ALERT | times]).raise_for_status()
            wait_for("the posts", lambda: len(node.texts("own")) == len(node.texts("discord")) == count, 60, 0.1)

        receiver = {"webhook_configs": [{"url": hook("own")}], "discord_configs": [{"webhook_url": hook("discord")}]}
        with alertmanager(unpacked, tmp_path, receiver) as monitor:
            notified(1)
            notified(2, endsAt=datetime.now(UTC).isoformat())
        rest = f"\n> Only 2 % are left, `@all` · [Source]({ALERT['generatorURL']})\n> **instance:** db1:9100"
        assert node.texts("own") == [
            f"> 🔴 **[Firing: DiskFull](http://alerts.example)**{rest}",
            f"> 🟢 **[Resolved: DiskFull](http://alerts.example)**{rest}",
        ]
        firing, resolved = node.texts("discord")
        assert (firing[:16], resolved[:16]) == ("> 🔴 **[FIRING:1]", "> 🟢 **[RESOLVED]")
        assert not any(
            post.get("Mentions") for room in ("own", "discord") for post in asked(node, "GET", f"/rooms/{room}").json()
        )
    assert "level=error" not in (tmp_path / "output.log").read_text()
