"""Real nodes with a bucket, whose periods and heartbeats pass in seconds."""

from __future__ import annotations

from hashlib import sha256

import pytest

from tests.support.nodes import seaweedfs
from tests.support.nodes.cluster import Cluster, Node, with_limits
from tests.support.nodes.files import FLAGS, stored
from tests.support.stand_ins.object_store import ObjectStore
from tests.support.waiting import wait_for

QUICK = {
    "bucket_heartbeat_ms": 1000,
    "bucket_timeout_ms": 3000,
    "file_answer_age_ms": 1000,
    "retention_interval_ms": 200,
}
BUCKET_FLAGS = (*FLAGS, "--request-timeout", "4s")
"""With `QUICK`, a node may evict a file 5 s after it has stored it."""


@pytest.fixture
def store(tmp_path):
    with ObjectStore(tmp_path) as store:
        yield store


@pytest.fixture
def weed(inside, tmp_path):
    with seaweedfs.SeaweedFS(tmp_path) as weed:
        yield weed


@pytest.fixture
def real_store(weed, tmp_path):
    with ObjectStore(tmp_path, seaweedfs.PORT) as store:
        yield store


def use_bucket(node: Node, store: ObjectStore, cache: str = "0", **limits: int) -> None:
    """From its next start on. Without a cache, it drops each file that the bucket has."""
    node.command = [*node.command, *store.flags, "--files-cache", cache]
    with_limits(node, **QUICK | limits)


def with_bucket(cluster: Cluster, store: ObjectStore, cache: str = "0", **limits: int) -> Cluster:
    for node in cluster:
        use_bucket(node, store, cache, **limits)
    return cluster


def wait_offloaded(nodes, *files: bytes) -> None:
    """Wait until none of these nodes has any of these files."""
    digests = {sha256(data).hexdigest() for data in files}
    wait_for("the files leave the nodes", lambda: not any(digests & stored(node) for node in nodes), 60)


def own_report(node: Node) -> dict:
    """What the node says of its bucket in `GET /raft`."""
    return next(each["Bucket"] for each in node.get("/raft").json()["Members"] if each["ID"] == node.id)
