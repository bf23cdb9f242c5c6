"""Nodes of this version and of the last release fetch lost files from each other."""

import shutil

import pytest

from raftchat.datadir.file_store import FileStore
from tests.support import released
from tests.support.nodes.cluster import Cluster, change_version, new_key
from tests.support.nodes.files import FLAGS, Person, lacks_nothing, stored
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(600)]


def test_each_version_fetches_small_files_from_the_other(tmp_path):
    with Cluster(2, *FLAGS, "--auth", "optional", "--cluster-key-file", new_key(tmp_path)) as cluster:
        change_version(cluster[1], released.LATEST.command())
        cluster.start()
        with Person(cluster[1]) as person:
            person.post("/rooms/a", files=[("file", ("a", b"%d" % number)) for number in range(8)]).raise_for_status()
        for node in cluster:
            assert node.stop() == 0
            shutil.rmtree(FileStore(node.data_dir).directory)
            node.start()
            node.wait_ready()
            wait_for("both have the files", lambda: all(map(lacks_nothing, cluster)), 60)
            assert len(stored(node)) == 8
        assert not [node.id for node in cluster if "Cannot answer a peer" in node.output.read_text()]
