"""Debian's Alertmanager posts to incoming hooks, in its own format and in Discord's."""

from __future__ import annotations

import json
from datetime import UTC, datetime
from pathlib import Path

import httpx2
import pytest

from bench.peers import debian
from tests.support.nodes.own_machine import own_cluster
from tests.support.nodes.people import asked
from tests.support.nodes.third_party import running
from tests.support.waiting import wait_for

PROGRAM, ADDRESS = "prometheus-alertmanager", "127.0.0.1:9093"
ALERT = {
    "labels": {"alertname": "DiskFull", "instance": "db1:9100"},
    "annotations": {"summary": "Only 2 % are left, @all"},
    "generatorURL": "http://prometheus.example/graph?g0.expr=free%3C2",
}


@pytest.mark.deep
def test_an_alert_is_posted_when_it_fires_and_when_it_is_resolved(tmp_path: Path) -> None:
    unpacked = debian.unpack(PROGRAM) / "usr"
    with own_cluster(1) as cluster, httpx2.Client(base_url=f"http://{ADDRESS}", timeout=30) as alertmanager:
        node = cluster.start()[1]

        def hook(room: str) -> str:
            return wait_for(
                "a hook", lambda: asked(node, "POST", f"/rooms/{room}/hooks", body={}).json().get("URL"), 30
            )

        def notified(count: int, **times: str) -> None:
            alertmanager.post("/api/v2/alerts", json=[ALERT | times]).raise_for_status()
            wait_for("the posts", lambda: len(node.texts("own")) == len(node.texts("discord")) == count, 60, 0.1)

        receiver = {"webhook_configs": [{"url": hook("own")}], "discord_configs": [{"webhook_url": hook("discord")}]}
        route = {"receiver": "chat", "group_wait": "0s", "group_interval": "1s"}
        (tmp_path / "alertmanager.yml").write_text(
            json.dumps({"route": route, "receivers": [{"name": "chat"} | receiver]})
        )
        # Debian's build reads its templates from /usr/share. Only the program sees this mount.
        command = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', f"{unpacked}/share"]
        command += [
            f"{unpacked}/bin/{PROGRAM}",
            "--config.file=alertmanager.yml",
            "--storage.path=data",
            "--cluster.listen-address=",
        ]
        command += [f"--web.listen-address={ADDRESS}", "--web.external-url=http://alerts.example"]
        with running(command, tmp_path, lambda: alertmanager.get("/-/ready")):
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
