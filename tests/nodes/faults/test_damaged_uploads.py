"""Damaged uploaded files are detected and repaired even if nobody downloads them whole."""

from __future__ import annotations

from collections.abc import Callable
from hashlib import sha256

from tests.support.nodes.cluster import Cluster
from tests.support.nodes.files import FLAGS, Person, lacks_nothing, path_of
from tests.support.waiting import wait_for


def test_a_range_and_a_peer_reveal_damage(new_cluster: Callable[..., Cluster]) -> None:
    cluster, data = new_cluster(2, *FLAGS).start(), b"a film"
    first, second = (node.data_dir / "files" / sha256(data).hexdigest() for node in cluster)
    with Person(cluster[1]) as person:
        wait_for("it is posted", lambda: person.post("/rooms/a", files={"file": data}).is_success, 60)
        wait_for("both have it", lambda: all(map(lacks_nothing, cluster)), 60)
        for path in (first, second):
            path.write_bytes(b"rotten")
        assert person.get(path_of(data), headers={"Range": "bytes=2-"}).status_code == 503
    wait_for("both know", lambda: all(node.get("/raft").json()["Files"]["Missing"] for node in cluster), 60)
    (from_backup := first.with_name("copy")).write_bytes(data)
    from_backup.replace(first)
    wait_for("both are mended", lambda: second.read_bytes() == data and all(map(lacks_nothing, cluster)), 60)
