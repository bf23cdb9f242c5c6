"""A node of the last release goes on when pip replaces its package by main's, until it is restarted."""

from pathlib import Path

import raftchat
from raftchat.config import FEATURE_LEVEL
from tests.nodes.releases.in_place import install, restart_in_place
from tests.support.nodes import run_with_limits
from tests.support.nodes.cluster import START_TIMEOUT_S, Cluster
from tests.support.released import LATEST
from tests.support.waiting import wait_for


def test_a_new_worker_a_backup_and_a_restart_work_under_the_running_release(tmp_path):
    site, backups = tmp_path / "site", tmp_path / "backups"
    python = install(LATEST.build() / "raftchat", site)
    # The supervisor starts the backup's process 24 times in an interval, so once in five seconds here.
    command = [*python, "-P", run_with_limits.__file__, '{"backup_interval_ms": 120000}']
    with Cluster(1, "--backup-dir", str(backups), command=command) as cluster:
        node = cluster.start()[1]
        node.must_post("ops", "before")
        wait_for("the release's backup", (backups / "latest").exists, START_TIMEOUT_S)
        before = node.wait_processes()

        install(Path(raftchat.__file__).parent, site)
        node.must_post("ops", "by the old worker")
        before.workers[0].kill()
        wait_for("a new worker", lambda: node.processes().workers not in ([], before.workers), START_TIMEOUT_S)
        wait_for("it serves", node.ready, START_TIMEOUT_S)
        assert node.get("/openapi.json").json()["info"]["version"] == raftchat.__version__
        node.must_post("ops", "by the new worker")
        assert node.metrics()["raftchat_messages"] == 3
        assert node.get("/slack/api/auth.test").json()["error"] == "not_authed"

        backups.rename(tmp_path / "earlier")  # So the next one is due.
        wait_for("main's backup", (backups / "latest").exists, START_TIMEOUT_S)
        status = node.get("/raft").json()
        assert (status["Members"][0]["Version"], status["FeatureLevel"]) == (LATEST.version, LATEST.feature_level)
        assert node.processes().raft == before.raft

        done = restart_in_place(node, python)
        assert done.returncode == 0, done.stderr + node.tail()
        assert node.get("/raft").json()["Members"][0]["Version"] == raftchat.__version__
        wait_for("main's feature level", lambda: node.get("/raft").json()["FeatureLevel"] == FEATURE_LEVEL)
        assert node.texts("ops") == ["before", "by the old worker", "by the new worker"]
