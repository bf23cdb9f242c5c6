"""Copies of a cluster only read its bucket until they claim it, and a team moves in and out while it runs."""

import shutil
import time
from copy import copy as copy_of
from hashlib import sha256
from random import Random

import pytest
from msgspec.structs import replace

from raftchat.bucket.objects import BucketObjects
from raftchat.chat.files.marker import Inquiry
from tests.support.nodes.administrator import Admin, restart
from tests.support.nodes.bucket import BUCKET_FLAGS, real_store, store, use_bucket, wait_offloaded, weed, with_bucket
from tests.support.nodes.cluster import command, with_limits
from tests.support.nodes.disaster import lose_all_but
from tests.support.nodes.files import Person, stored
from tests.support.nodes.people import token_of
from tests.support.nodes.seaweedfs import SECOND_KEY_ID
from tests.support.stand_ins.object_store import KEY_ID, SECRET, ObjectStore
from tests.support.waiting import wait_for

__all__ = ["real_store", "store", "weed"]

pytestmark = [pytest.mark.deep, pytest.mark.timeout(300)]

OLD, NEW, OWN = (Random(seed).randbytes(600_000) for seed in range(3))
EVICTED_WITHIN_S = 8


def state_of(admin):
    return admin.ask("GET", "/team/bucket")["State"]


def everything(store):
    """Names and ETags, without the marker."""
    return store.direct.list("files/", "", 1000)[0]


@pytest.mark.parametrize("how", ["restore", "cp and trust"])
def test_a_copy_beside_its_original_changes_nothing_until_it_claims_the_bucket(real_store, new_cluster, tmp_path, how):
    store = real_store
    original, copy = (with_bucket(new_cluster(1, *BUCKET_FLAGS), store, files_keep_ms=3000) for _ in range(2))
    admin = Admin(original)
    with Person(original[1], admin.token) as ada:
        old_id = ada.share("hall", OLD)
        wait_offloaded(original, OLD)
        if how == "restore":
            command("backup", tmp_path / "backup", "--data-dir", original[1].data_dir)
            command("restore", tmp_path / "backup", "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
        else:
            shutil.copytree(original[1].data_dir, copy[1].data_dir, ignore=shutil.ignore_patterns("*.tmp", "*.sock"))
            command("trust", copy[1].data_dir)
        ada.share("hall", NEW)
        wait_offloaded(original, NEW)
    (keys := tmp_path / "copy.keys").write_text(store.keys_file.read_text().replace(KEY_ID, SECOND_KEY_ID))
    copy[1].set_option("--files-bucket-keys", str(keys))
    with_limits(copy[1], health_interval_ms=100, health_delay_ms=300)
    before, other = everything(store), copy_of(admin)
    other.node = copy.start()[1]
    other.token = token_of(other.node, "ada")
    with Person(copy[1], other.token) as ada:
        assert ada.sees(OLD)
        ada.share("hall", OWN)
        ada.delete(f"/rooms/hall/messages/{old_id}").raise_for_status()
    assert "bucket claim" in other.is_told("bucket_unclaimed", "only reads")["Remedy"]
    time.sleep(EVICTED_WITHIN_S)  # Longer than the keep time, and the idle original's marker is now old.
    assert {method for method, key_id in store.requests if key_id != KEY_ID} == {"GET"}
    refused = other.run("bucket", "claim", "--yes")
    assert (refused.returncode, "so it may still run" in " ".join(refused.stderr.split())) == (1, True)
    assert (store.requests["PUT", SECOND_KEY_ID], store.requests["DELETE", SECOND_KEY_ID]) == (1, 0)  # The inquiry.
    assert (everything(store), state_of(admin), admin.health()["Problems"]) == (before, "in_use", [])

    original[1].stop()
    wait_for("the claim", lambda: other.run("bucket", "claim", "--yes").returncode == 0, interval_s=1)
    wait_offloaded(copy, OWN)
    original[1].start()
    original[1].wait_ready()
    admin.is_told("bucket_unclaimed", "another cluster has claimed it")
    wait_for("only the copy's file", lambda: list(store.files()) == [store.name_of(OWN)])
    assert state_of(other) == "in_use"


def test_a_recovered_node_serves_the_buckets_files_and_writes_once_it_has_claimed_it(new_cluster, store):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), store)
    admin = Admin(cluster)
    with Person(cluster[1], admin.token) as ada:
        ada.share("hall", OLD)
        wait_offloaded(cluster, OLD)
        lose_all_but(cluster, cluster[1])
        assert ada.sees(OLD)
        ada.share("hall", NEW)
        admin.is_told("bucket_unclaimed", "only reads")
        assert len(store.files()) == 1
        wait_for("the claim", lambda: admin.run("bucket", "claim", "--yes").returncode == 0, interval_s=1)
        wait_offloaded([cluster[1]], NEW)
        assert [ada.sees(OLD), ada.sees(NEW)] == [True, True]


def test_a_team_moves_in_and_out_while_it_runs_and_then_needs_no_bucket(new_cluster, store):
    cluster = new_cluster(3, *BUCKET_FLAGS)
    admin, files = Admin(cluster), [Random(size).randbytes(size) for size in range(1, 600_000, 2000)]
    with Person(cluster[1], admin.token) as ada:
        for data in files:
            ada.share("hall", data)
    commands = {node.id: list(node.command) for node in cluster}
    for node in cluster:
        use_bucket(node, store)
        restart(node)
    assert admin.run("bucket", "--wait").returncode == 0
    wait_offloaded(cluster, *files)
    assert admin.run("bucket", "move-out").returncode == 0
    with Person(cluster[2], admin.token) as ada:
        assert all(map(ada.sees, reversed(files)))
    assert admin.run("bucket", "--wait").returncode == 0
    assert state_of(admin) == "moved_out"
    store.fault = "down"
    for node in cluster:
        node.command = commands[node.id]
        restart(node)
        assert len(stored(node)) == len(files)
        assert not [each for each in (KEY_ID, SECRET) if each in node.output.read_text()]
    wait_for("health", lambda: not admin.health()["Problems"])


def test_an_emptied_bucket_is_told_evicts_nothing_and_is_filled_again_by_a_claim(new_cluster, store):
    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store, "1GiB")
    admin = Admin(cluster)
    with Person(cluster[1], admin.token) as ada:
        ada.share("hall", OLD)
    wait_for("the copy", lambda: admin.ask("GET", "/team/bucket")["Files"])
    cluster[1].stop()
    store.roll_back({})
    cluster[1].set_option("--files-cache", "0")
    cluster.start()
    admin.is_told("bucket_foreign", "lacks this team's marker")
    assert (len(stored(cluster[1])), store.direct.list("", "", 10)[0]) == (1, [])
    assert admin.run("bucket", "claim", "--yes").returncode == 0
    wait_offloaded(cluster, OLD)
    with Person(cluster[1], admin.token) as ada:
        assert ada.sees(OLD)


def test_a_cluster_that_has_lost_its_claim_keeps_its_copies(new_cluster, store):
    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store, "1GiB")
    admin = Admin(cluster)
    with Person(cluster[1], admin.token) as ada:
        ada.share("hall", OLD)
    wait_for("the copy", lambda: admin.ask("GET", "/team/bucket")["Files"])
    cluster[1].stop()
    objects = BucketObjects(store.config())
    objects.markers.claim(replace(objects.markers.latest(), claim="other", period=99, epoch=7))
    cluster[1].set_option("--files-cache", "0")
    cluster.start()
    admin.is_told("bucket_unclaimed", "another cluster has claimed it")
    time.sleep(EVICTED_WITHIN_S)
    assert len(stored(cluster[1])) == 1


def test_an_archived_object_is_told_and_its_file_stays(new_cluster, store):
    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store, "1GiB")
    admin = Admin(cluster)
    with Person(cluster[1], admin.token) as ada:
        ada.share("hall", OLD)
    wait_for("the copy", lambda: admin.ask("GET", "/team/bucket")["Files"])
    store.archived = {sha256(OLD).hexdigest()}
    cluster[1].set_option("--files-cache", "0")
    restart(cluster[1])
    assert "lifecycle rule" in admin.is_told("bucket_failing", "archived")["Remedy"]
    time.sleep(EVICTED_WITHIN_S)
    assert stored(cluster[1]) == store.archived


def test_all_files_that_a_rollback_of_the_store_loses_are_told_although_nobody_reads_them(new_cluster, store):
    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), store)
    admin, files = Admin(cluster), [b"file %d" % number for number in range(15)]
    snapshot = wait_for("the marker", store.snapshot)
    with Person(cluster[1], admin.token) as ada:
        for data in files:
            ada.share("hall", data)
    wait_offloaded(cluster, *files)
    store.roll_back(snapshot)
    wait_for("the losses", lambda: admin.ask("GET", "/team/bucket")["LostFiles"] == len(files), 60)
    admin.is_told("files_gone", "15 uploaded files")


def test_a_node_that_is_left_on_the_old_store_is_told_and_uploads_nothing_as_leader(new_cluster, store, tmp_path):
    cluster = with_bucket(new_cluster(3, *BUCKET_FLAGS), store)
    admin = Admin(cluster)
    with Person(cluster[1], admin.token) as ada:
        ada.share("hall", OLD)
    wait_offloaded(cluster, OLD)
    for node in cluster:
        node.stop()
    with ObjectStore(tmp_path) as new:
        new.roll_back(store.snapshot())
        for node in (cluster[1], cluster[2]):
            node.set_option("--files-bucket", new.url)
            node.start()
        cluster[1].wait_ready()
        with Person(cluster[1], admin.token) as ada:
            ada.share("hall", NEW)
            wait_offloaded([cluster[1], cluster[2]], NEW)
            store.requests.clear()
            cluster[3].start()
            admin.is_told("bucket_foreign", "The copy on node 3 is not")
            assert admin.run("member", "transfer", "3").returncode == 0
            ada.share("hall", OWN)
            time.sleep(EVICTED_WITHIN_S)
            assert ({method for method, _ in store.requests}, len(new.files())) == ({"GET"}, 2)
            cluster[3].set_option("--files-bucket", new.url)
            restart(cluster[3])
            wait_offloaded(cluster, OWN)
            assert all(map(ada.sees, (OLD, NEW, OWN)))
        wait_for("health", lambda: not admin.health()["Problems"])


def test_the_hint_about_versions_stays_after_versioning_is_suspended(weed, real_store, new_cluster):
    def has_hint_after_a_renewal():
        before = objects.markers.latest()
        objects.markers.inquire(Inquiry(before.renewal, 0))
        wait_for("a new marker", lambda: objects.markers.latest() != before)
        return "bucket_versioned" in [each["Code"] for each in admin.health()["Hints"]]

    cluster = with_bucket(new_cluster(1, *BUCKET_FLAGS), real_store)
    admin, objects = Admin(cluster), BucketObjects(real_store.config())
    wait_for("the claim", lambda: objects.markers.latest().team)
    assert not has_hint_after_a_renewal()
    weed.set_versioning("Enabled")
    wait_for("the hint", has_hint_after_a_renewal)
    weed.set_versioning("Suspended")
    restart(cluster[1])
    assert (objects.markers.has_versions(), has_hint_after_a_renewal(), has_hint_after_a_renewal()) == (
        True,
        True,
        True,
    )


def test_another_teams_prefix_is_refused_and_stays_as_it_is(new_cluster, store):
    first, second = (with_bucket(new_cluster(1, *BUCKET_FLAGS), store) for _ in range(2))
    with Person(first.start()[1]) as ada:
        ada.share("hall", OLD)
    wait_offloaded(first, OLD)
    first[1].stop()
    before, admin = store.direct.list("", "", 10), Admin(second)
    admin.post_file()
    admin.is_told("bucket_foreign", "belongs to another team")
    assert admin.run("bucket", "claim", "--yes", "--force").returncode == 1
    assert (store.direct.list("", "", 10), len(stored(second[1]))) == (before, 1)
