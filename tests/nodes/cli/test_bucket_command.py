"""`raft-chat bucket`, and what health and the metrics say of a bucket, on a real node."""

import json

from tests.support.command_line import invoke
from tests.support.nodes.bucket import BUCKET_FLAGS, store, wait_offloaded, with_bucket
from tests.support.nodes.files import Person, stored
from tests.support.stand_ins.object_store import KEY_ID, SECRET
from tests.support.waiting import wait_for

__all__ = ["store"]


def test_an_operator_follows_a_move_in_an_outage_and_a_move_out(new_cluster, store):
    (node,) = cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store).start()

    def bucket(*arguments):
        result = invoke("bucket", *arguments, "--url", node.url)
        assert not any(key in result.output for key in (KEY_ID, SECRET))
        return result

    with Person(node) as ada:
        ada.share("hall", data := b"a picture")
    found = json.loads(bucket("--wait", "--json").stdout)
    assert (found["State"], found["Files"], found["Bytes"]) == ("in_use", 1, len(data))
    wait_offloaded(cluster, data)
    metrics = node.metrics()
    names = "files", "bytes", "waiting_files", "copied_bytes_total", "failures_total"
    assert [metrics[f"raftchat_bucket_{name}"] for name in names] == [1, len(data), 0, len(data), 0]
    assert store.url in invoke("status", "--url", node.url).stdout

    store.fault = "refusing"
    wait_for("the fault", lambda: bucket().exit_code == 1)
    assert "Posts and recent files work" in " ".join(bucket().stdout.split())
    assert "`raft-chat bucket` says what to do" in bucket("move-out").stderr
    store.fault = ""
    wait_for("the end of the fault", lambda: bucket().exit_code == 0)

    assert bucket("move-out").exit_code == 0
    assert "You can remove --files-bucket" in bucket("--wait").stdout
    assert len(stored(node)) == 1
    assert (bucket("claim").exit_code, bucket("claim", "--yes").exit_code) == (1, 0)
    assert "In the bucket  1 file (9 B)" in bucket("--wait").stdout
