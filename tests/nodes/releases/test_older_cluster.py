"""A cluster of 0.5.0 or older is told to stop before its upgrade, and comes back whole when it does."""

import sys
from pathlib import Path

import click
import pytest

import raftchat
from raftchat.cli import node_process
from raftchat.config import FEATURE_LEVEL, FEATURE_LEVEL_OLDEST
from tests.nodes.releases.in_place import install, restart_in_place
from tests.support import released
from tests.support.nodes.cluster import Cluster, change_version, command, raft_chat, tell_the_same
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]
ADVICE = "runs a version before 0.6.0, which cannot run beside this one: stop all nodes, upgrade all of them, and then"
OLDER = [each for each in released.RELEASES if each.feature_level < FEATURE_LEVEL_OLDEST]


def content(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


def level(node):
    return node.get("/raft").json()["FeatureLevel"]


@pytest.mark.parametrize("release", OLDER, ids=lambda release: release.version)
def test_node_upgraded_beside_too_old_ones_changes_nothing_and_its_advice_works(release, tmp_path):
    command("key", "new", key := tmp_path / "cluster.key")
    with Cluster(3, "--cluster-key-file", str(key), "--segment-size", "1MiB", command=release.command()) as cluster:
        first, second, third = cluster.start()
        first.must_post("ops", "before")
        assert first.stop() == 0
        before = content(first.data_dir)
        change_version(first, raft_chat())
        first.start()
        wait_for("the refusal", lambda: not first.running(), 60)
        assert ADVICE in first.said()
        assert content(first.data_dir) == before

        change_version(first, release.command())
        first.start()
        first.wait_ready()
        first.must_post("ops", "on the old version again")

        for node in cluster:
            assert node.stop() == 0
            change_version(node, raft_chat())
        # A majority serves without the last member, which holds back only the newest level.
        for node in (first, second):
            node.start()
        for node in (first, second):
            node.wait_ready()
        first.must_post("ops", "upgraded")
        wait_for("the oldest level", lambda: level(first) == FEATURE_LEVEL_OLDEST, 30)
        third.start()
        third.wait_ready()
        wait_for("the newest level", lambda: all(level(node) == FEATURE_LEVEL for node in cluster), 60)
        tell_the_same(cluster.nodes)
        assert third.texts("ops") == ["before", "on the old version again", "upgraded"]


def test_older_node_that_returns_is_refused_and_logs_the_advice():
    with Cluster(3, command=released.FIFTH.command()) as cluster:
        *upgraded, forgotten = cluster.start()
        for node in cluster:
            assert node.stop() == 0
        for node in upgraded:
            change_version(node, raft_chat())
            node.start()
        for node in upgraded:
            node.wait_ready()
        forgotten.start()
        wait_for("the advice", lambda: all(ADVICE in node.said() for node in cluster), 60)
        upgraded[0].must_post("ops", "without it")
        assert forgotten.stop() == 0
        change_version(forgotten, raft_chat())
        forgotten.start()
        forgotten.wait_ready()
        assert forgotten.texts("ops") == ["without it"]


def test_leader_of_0_6_0_raises_an_older_level_for_the_last_node_that_skips_its_version():
    with Cluster(3, command=released.FIFTH.command()) as cluster:
        *others, last = cluster.start()
        last.must_post("ops", "before")
        assert last.stop() == 0
        for node in others:
            assert node.stop() == 0
            change_version(node, released.LATEST.command())
            node.start()
        for node in others:
            node.wait_ready()
        change_version(last, raft_chat())
        last.start()
        last.wait_ready()
        assert (level(last), last.texts("ops")) == (FEATURE_LEVEL_OLDEST, ["before"])


@pytest.mark.parametrize(
    ("release", "size"), [(released.FIFTH, 3), (released.FOURTH, 3), (released.FOURTH, 1)], ids=["0.5", "0.4", "alone"]
)
def test_restart_and_the_package_leave_an_older_node_running(release, size, tmp_path):
    python = install(release.build() / "raftchat", site := tmp_path / "site")
    with Cluster(size, command=[*python, "-m", "raftchat"]) as cluster:
        node = cluster.start()[1]
        before = node.wait_processes()
        install(Path(raftchat.__file__).parent, site)
        done = restart_in_place(node, python)
        assert done.returncode == 1
        assert ADVICE in " ".join(done.stderr.split())
        # The package asks this before its backup, and before it changes a link or a unit.
        with pytest.raises(click.ClickException, match=ADVICE):
            node_process.find(str(node.data_dir)).check_options(sys.executable)
        node.must_post("ops", "it goes on")
        assert node.processes() == before


def test_single_node_of_0_5_0_is_restarted_into_this_version(tmp_path):
    python = install(released.FIFTH.build() / "raftchat", site := tmp_path / "site")
    with Cluster(1, command=[*python, "-m", "raftchat"]) as cluster:
        node = cluster.start()[1]
        node.must_post("ops", "before")
        install(Path(raftchat.__file__).parent, site)
        done = restart_in_place(node, python)
        assert done.returncode == 0, done.stderr + node.tail()
        wait_for("the newest level", lambda: level(node) == FEATURE_LEVEL, 30)
        assert node.texts("ops") == ["before"]
