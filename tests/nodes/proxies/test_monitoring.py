"""The alert rules and the Grafana board, with a real Prometheus that watches three nodes."""

from __future__ import annotations

import contextlib
import json
import re
import shutil
import signal
import subprocess
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import httpx2
import pytest

from raftchat.client import SyncClient
from tests.support.certificates import Authority
from tests.support.nodes.cluster import HOST, Cluster, Node, free_port, raft_chat
from tests.support.nodes.files import Person
from tests.support.nodes.people import account
from tests.support.nodes.rot import flip
from tests.support.nodes.small_disk import mounted
from tests.support.nodes.starts import run_command
from tests.support.nodes.third_party import DEPLOY, adapted, require, running
from tests.support.plain import NO_TLS
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for

RULES = (DEPLOY / "alerts.yml").read_text()
ALERTS = set(re.findall(r"alert: RaftChat(\w+)", RULES))


class Prometheus:
    def __init__(self, client: httpx2.Client) -> None:
        self._client = client
        self.fired: set[str] = set()

    def series(self, expression: str) -> list[dict[str, str]]:
        answer = self._client.get("/api/v1/query", params={"query": expression})
        assert answer.status_code == 200, f"{expression}: {answer.text}"
        return [found["metric"] for found in answer.json()["data"]["result"]]

    def wait_for(self, expression: str) -> None:
        wait_for(expression, lambda: self.series(expression), 60, 0.1)

    def wait_firing(self, alert: str, **labels: str) -> None:
        wanted = {"alertname": f"RaftChat{alert}", "state": "firing", **labels}.items()

        def summaries() -> list[str]:
            alerts = self._client.get("/api/v1/alerts").json()["data"]["alerts"]
            return [one["annotations"]["summary"] for one in alerts if wanted <= (one | one["labels"]).items()]

        (summary,) = wait_for(f"{alert} fires", summaries, 60, 0.1)
        assert all(value in summary for value in labels.values())
        self.fired.add(alert)


@contextlib.contextmanager
def watching(cluster: Cluster, directory: Path) -> Iterator[Prometheus]:
    """The rules wait for a second instead of minutes. alerts.test.yml covers the real durations."""
    (directory / "alerts.yml").write_text(re.sub(r"(for:|offset) \d+m", r"\1 1s", RULES))
    faster = {"scrape_interval: 15s": "scrape_interval: 1s", "evaluation_interval: 15s": "evaluation_interval: 250ms"}
    (directory / "prometheus.yml").write_text(adapted("prometheus.yml", cluster, faster))
    address = f"{HOST}:{free_port()}"
    options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
    with (
        httpx2.Client(base_url=f"http://{address}", verify=NO_TLS, timeout=30) as client,
        running(["prometheus", *options], directory, lambda: client.get("/-/ready")),
    ):
        yield Prometheus(client)


def instance(node: Node) -> str:
    return node.url.removeprefix("http://")


def board_queries() -> Iterator[str]:
    for panel in json.loads((DEPLOY / "grafana.json").read_text())["panels"]:
        for target in panel["targets"]:
            yield target["expr"].replace("$job", "raft-chat").replace("$__rate_interval", "1m")


@pytest.fixture
def disks(tmp_path: Path) -> Iterator[list[Path]]:
    """One for each node, so that no alert depends on how full this machine's is."""
    with contextlib.ExitStack() as mounts:
        yield [mounts.enter_context(mounted(tmp_path / f"disk-{number}", 64 << 20)) for number in range(3)]


@pytest.mark.deep
def test_the_rules_pass_their_promtool_tests() -> None:
    require("promtool")
    subprocess.run(["promtool", "test", "rules", "alerts.test.yml"], cwd=DEPLOY, check=True)
    assert set(re.findall(r'"RaftChat(\w+)"', (DEPLOY / "alerts.test.yml").read_text())) == ALERTS


@pytest.mark.deep
def test_each_alert_fires_and_each_panel_has_data(
    disks: list[Path], new_cluster: Callable[..., Cluster], tmp_path: Path
) -> None:
    require("prometheus")
    authority = Authority(tmp_path)
    cluster = new_cluster(3, "--segment-size", "1MiB", "--login-attempts", "1", scheme="https")
    for node, disk in zip(cluster, disks, strict=True):
        node.command = [*node.command, "--data-dir", str(disk / "node"), *authority.issue(str(node.id)).peer_flags]
    with watching(cluster, tmp_path) as prometheus:
        cluster.start()
        for query in ["sum(raftchat_raft_up) == 3", *board_queries(), "absent(ALERTS)"]:
            prometheus.wait_for(query)
        leader, (troubled, other) = cluster.leader(), cluster.followers()

        with PushService() as service, SyncClient(leader.url) as operator:
            service.refuse(400)
            operator.set_push_settings(allowed=[service.url])
            with SyncClient(leader.url, token=account(leader, "yan")) as yan:
                yan.add_device(Phone(service).subscription)
            with SyncClient(leader.url, token=account(leader, "xia")) as xia:
                for number in range(15):
                    xia.post("general", f"@yan {number}")
            prometheus.wait_firing("PushesFailing")

        backup = [*raft_chat(), "backup", str(tmp_path), "--data-dir", str(disks[0] / "node")]
        assert run_command(backup).returncode == 3
        prometheus.wait_firing("Problem", code="backup_failed")

        authority.issue(str(other.id), ends=datetime.now(UTC) + timedelta(days=3))
        other.processes().supervisor.send_signal(signal.SIGHUP)
        with httpx2.Client(verify=NO_TLS, timeout=30) as client:
            for _ in range(110):
                client.post(f"{leader.url}/login", json={"User": "zoe", "Password": "not her password"})
        prometheus.wait_firing("PasswordGuessing")
        disk = disks[troubled.id - 1]
        shutil.rmtree(disk / "node/files", ignore_errors=True)
        (disk / "node/files").symlink_to("nowhere")
        with Person(leader) as person:
            person.share("general", b"a file")
        prometheus.wait_firing("FilesMissing", instance=instance(troubled))
        (disk / "filler").write_bytes(bytes(shutil.disk_usage(disk).free - (2 << 20)))
        for number in range(200):
            leader.post("general", f"{number} {'m' * 30_000}")
        prometheus.wait_firing("CertificateEnding", instance=instance(other), option="peer-cert")
        for alert in ("DiskFilling", "DiskFull", "StoreFailing"):
            prometheus.wait_firing(alert, instance=instance(troubled))
        prometheus.wait_firing("MemberLagging", member=str(troubled.id))

        for each in disks:  # No member has an intact copy.
            path = min((each / "node/log").glob("*.log"))
            flip(path, path.read_bytes().index(b"@yan 3"))
        assert other.get("/rooms/general", after=0).status_code == 503
        prometheus.wait_firing("FilesDamaged", instance=instance(other))

        troubled.kill()
        prometheus.wait_firing("NodeDown", instance=instance(troubled))
        prometheus.wait_for('absent(ALERTS{alertname="RaftChatNoQuorum"})')
        other.kill()
        prometheus.wait_firing("NoQuorum")
        assert prometheus.fired == ALERTS
