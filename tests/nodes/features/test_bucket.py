"""Files in a bucket, on real nodes with a stand-in for the store. `faults/test_bucket_faults.py` has a real one."""

from hashlib import sha256
from random import Random

from tests.support.nodes.bucket import BUCKET_FLAGS, own_report, store, wait_offloaded, with_bucket
from tests.support.nodes.files import Person, code, lacks_nothing, path_of, stored
from tests.support.waiting import wait_for

__all__ = ["store"]


def digests(*files):
    return {sha256(data).hexdigest() for data in files}


def test_files_leave_the_nodes_are_served_by_each_and_leave_the_bucket_when_deleted(new_cluster, store):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), store, files_keep_ms=4000).start()
    store.page_max = 2
    files = [Random(size).randbytes(size) for size in (1, 70_000, 1_300_000, 600_000)]
    with Person(cluster[1]) as ada:
        ids = [ada.share("hall", data) for data in files]
        wait_offloaded(cluster, *files)
        assert set(store.files().values()) == digests(*files)
        for node in cluster:
            with Person(node) as reader:
                assert all(map(reader.sees, files))
                part = reader.get(path_of(files[2]), headers={"Range": "bytes=524000-1200000"})
                assert (part.status_code, part.content) == (206, files[2][524_000:1_200_001])
        assert own_report(cluster[3])["FetchedBytes"] > 0
        cluster.replace_disk(cluster[3])
        assert lacks_nothing(cluster[3])
        assert (stored(cluster[3]), own_report(cluster[3])["FetchedBytes"]) == (set(), 0)

        ada.post("/rooms/lobby", json={"User": "ada", "Files": [*digests(files[1])]}).raise_for_status()
        for id in ids[1:3]:
            ada.delete(f"/rooms/hall/messages/{id}").raise_for_status()
        assert code(ada.get(path_of(files[2]))) == (404, "file_not_found")
        assert set(store.files().values()) == digests(*files)
        wait_for("the deletion", lambda: set(store.files().values()) == digests(*files) - digests(files[2]))
        assert ada.sees(files[1])
