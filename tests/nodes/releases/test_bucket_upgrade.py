"""A cluster of the last release keeps its bucket while it is upgraded node by node."""

import pytest

from raftchat.bucket.objects import BucketObjects
from raftchat.config import FEATURE_LEVEL
from tests.support import released
from tests.support.nodes.bucket import store
from tests.support.nodes.cluster import Cluster, change_version, command, raft_chat, tell_the_same
from tests.support.nodes.files import Person
from tests.support.waiting import wait_for

__all__ = ["store"]

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]


def test_leaders_of_both_versions_store_files_and_renewals_leave_owner_json_only_after_the_upgrade(store):
    def store_by(node):
        if cluster.leader() is not node:
            command("member", "transfer", node.id, "--url", node.url)
        with Person(node) as ada:
            ada.share("hall", b"file %d" % (count := len(store.files()) + 1))
        wait_for("the record", lambda: {each.metrics()["raftchat_bucket_files"] for each in cluster} == {count}, 90)

    def upgrade(node):
        assert node.stop() == 0
        change_version(node, raft_chat())
        node.start()
        node.wait_ready()

    markers = BucketObjects(store.config()).markers
    with Cluster(3, command=released.LATEST.command()) as cluster:
        for node in cluster:
            node.command = [*node.command, *store.flags]
        cluster.start()
        store_by(cluster[3])
        upgrade(cluster[1])
        upgrade(cluster[2])
        store_by(cluster[1])
        first = markers.claimed()
        wait_for("a heartbeat that the old node can read", lambda: markers.claimed().is_later_than(first), 150)
        store_by(cluster[3])
        assert markers.latest() == markers.claimed()
        upgrade(cluster[3])
        wait_for("the level", lambda: cluster[1].get("/raft").json()["FeatureLevel"] == FEATURE_LEVEL, 60)
        store_by(cluster[2])
        wait_for("a renewal", lambda: markers.latest().is_later_than(markers.claimed()), 150)
        tell_the_same(cluster.nodes)
        said = "".join(node.output.read_text() for node in cluster)
        assert [each for each in ("Nothing is written", "Cannot use the bucket", "Traceback") if each in said] == []
