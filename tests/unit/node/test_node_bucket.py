"""A node's requests to a store on loopback: what it serves, what it calls gone, and which fault it reports."""

import asyncio
import io
import time
from contextlib import contextmanager
from hashlib import sha256

import msgspec
import pytest
from click.testing import CliRunner

from raftchat.bucket import s3
from raftchat.bucket.markers import MARKER
from raftchat.bucket.objects import BucketObjects
from raftchat.chat.files.bucket import GiveUp, MoveOut, NoteObjects, NoteRenewed
from raftchat.chat.files.marker import Marker
from raftchat.cli.serve import serve
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.bucket import NodeBucket
from raftchat.node.files.bucket_watch import BucketWatch
from raftchat.node.files.local import LocalFiles
from tests.support.chat.bucket_story import BucketStory
from tests.support.stand_ins.object_store import ObjectStore
from tests.support.waiting import wait_for

DAY_MS = 86_400_000
DATA = b"0123456789"
DIGEST = sha256(DATA).hexdigest()
OWN = Marker("team", "first", 1, 0)
DISPLACING = Marker("team", "other", 2, 0, 1)


class Node(BucketStory):
    """Its team's only file is in the bucket. The test reads the marker in place of the watch's thread."""

    def __init__(self, directory, store, epoch=0, **config):
        super().__init__()
        self.s3, self.objects = store.direct, BucketObjects(store.config())
        self.objects.markers.claim(OWN)
        self.objects.put(DIGEST, 1, io.BytesIO(DATA), len(DATA))
        self.claim()
        self.post(DIGEST)
        self.known = self.store(DIGEST)
        config = store.config(upload_max_bytes=100, **config)
        self.local = LocalFiles(config, str(directory), None, lambda: self.state.applied_index, lambda: None)
        self.local.time_ms = lambda: OWN.time_ms
        self.bucket = NodeBucket(config, self.local, lambda: self.state.applied_index, epoch)

    def round(self, state=None):
        self.ask("marker")
        self.local.inventory.follow(state or self.state, 0, 0, scarce=False)
        self.bucket.round(state or self.state, 0)
        return self

    def evicted(self):
        """Run rounds until the cache has finished its walk. Returns the digests that it has evicted."""
        self.round()
        wait_for("the end of the walk", lambda: self.bucket.round(self.state, 0) >= 500)
        return [*self.local.inventory.evicted]

    def ask(self, act, **members):
        holding, data = asyncio.run(self.bucket.answer({"Act": act, **members}))
        return msgspec.json.decode(data) if holding is Holding.STORED else holding

    def read(self):
        return asyncio.run(self.bucket.piece(DIGEST, self.known, range(2, 5)))

    def overwrite(self, name, data):
        self.s3.put(name, io.BytesIO(data), len(data), sha256(data).hexdigest())

    @property
    def fault(self):
        return self.bucket.status().get("Fault")


@pytest.fixture
def store(tmp_path, monkeypatch):
    monkeypatch.setattr(s3, "_RETRY_PAUSES_S", (0, 0))
    monkeypatch.setattr(BucketWatch, "start", lambda _: None)
    with ObjectStore(tmp_path) as store:
        yield store


@pytest.fixture
def node(tmp_path, store):
    return Node(tmp_path, store).round()


def damage_one_answer(store, monkeypatch):
    usual = s3.S3.get

    @contextmanager
    def get(*arguments):
        with usual(*arguments) as body:
            store.fault = ""
            yield body

    store.fault = "wrong"
    monkeypatch.setattr(s3.S3, "get", get)


@pytest.mark.parametrize("cache_bytes", [len(DATA) - 1, len(DATA)])
def test_a_file_that_is_read_is_stored_only_if_it_fits(tmp_path, store, cache_bytes):
    node = Node(tmp_path, store, files_cache_bytes=cache_bytes).round()
    assert node.read() == (Holding.STORED, b"234")
    assert node.local.store.has(DIGEST) == (cache_bytes == len(DATA))


def test_a_node_that_has_not_applied_the_claim_yet_calls_no_file_gone(tmp_path, store):
    node = Node(tmp_path, store)
    assert (node.read()[0], node.bucket.fetch_missing(DIGEST)) == (Holding.FAILED, Holding.FAILED)
    node.round(BucketStory().state)
    assert (node.read()[0], node.bucket.fetch_missing(DIGEST)) == (Holding.FAILED, Holding.FAILED)
    assert node.round().bucket.fetch_missing(DIGEST) is Holding.STORED


def test_a_team_without_a_claim_takes_nothing_from_the_prefix(node):
    node.state = BucketStory().state
    assert node.round().bucket.fetch_missing(DIGEST) is Holding.NOWHERE


def test_one_wrong_answer_loses_no_object(node, store, monkeypatch):
    damage_one_answer(store, monkeypatch)
    assert (node.read()[0], node.fault, node.ask("lost")) == (Holding.FAILED, "wrong_bytes", [])
    assert (node.read(), node.fault) == ((Holding.STORED, b"234"), None)


def test_one_wrong_answer_does_not_end_the_move_out_of_a_file(node, store, monkeypatch):
    node.commit(MoveOut())
    node.round()
    damage_one_answer(store, monkeypatch)
    assert [node.bucket.fetch_missing(DIGEST) for _ in range(2)] == [Holding.FAILED, Holding.STORED]


def test_a_damaged_object_is_reported_once_and_not_sought_again_and_again(node, store):
    node.overwrite(store.name_of(DATA), DATA[::-1])
    assert (node.read()[0], node.fault, node.local.store.has(DIGEST)) == (Holding.NOWHERE, "wrong_bytes", False)
    assert "a file within the last " in node.bucket.status()["Error"]  # It stays after the object is put back.
    assert (node.ask("lost"), node.ask("lost")) == ([list(node.known)], [])
    assert node.bucket.fetch_missing(DIGEST) is Holding.NOWHERE
    store.requests.clear()
    assert (node.bucket.fetch_missing(DIGEST), store.requests) == (Holding.NOWHERE, {})


@pytest.mark.parametrize(
    ("cluster", "fault"), [("owner", "wrong_bytes"), ("old backup", None), ("old backup that has claimed", None)]
)
def test_the_store_is_blamed_for_a_missing_object_unless_the_original_may_have_deleted_it(node, store, cluster, fault):
    node.s3.delete(store.name_of(DATA))
    if cluster == "old backup":
        node.objects.markers.claim(Marker("team", "later", 3, 0))
    elif cluster == "old backup that has claimed":
        node.claim(claim="second")
    assert (node.round().read()[0], node.fault, node.ask("lost")) == (Holding.NOWHERE, fault, [list(node.known)])


def test_an_emptied_prefix_proves_no_loss(node, store):
    for name in (MARKER, store.name_of(DATA)):
        node.s3.delete(name)
    assert (node.read()[0], node.bucket.fetch_missing(DIGEST), node.ask("lost")) == (Holding.FAILED, Holding.FAILED, [])


@pytest.mark.parametrize(
    "doubt", [None, "no marker", "another team's marker", "a new claim", "restored", "trusted copy", "displaced", "old"]
)
def test_a_node_evicts_nothing_while_the_bucket_may_lack_the_recorded_objects(tmp_path, store, doubt):
    node = Node(tmp_path, store, epoch=int(doubt == "restored"), files_cache_bytes=0)
    node.local.store.add(io.BytesIO(DATA))
    if doubt == "trusted copy":
        node.commit(GiveUp())
    elif doubt == "displaced":
        node.objects.markers.claim(DISPLACING)
    elif doubt == "old":
        node.local.time_ms = lambda: OWN.time_ms + 181_000
    elif doubt == "no marker":
        node.s3.delete(MARKER)
    elif doubt == "another team's marker":
        node.objects.markers.claim(Marker("other", "first", 1, 0))
    elif doubt == "a new claim":
        node.claim(claim="second")
    assert node.evicted() == ([] if doubt else [DIGEST])


@pytest.mark.parametrize("fate", ["deleted", "overwritten", "unreachable", "new ETag"])
def test_a_cached_file_is_evicted_only_if_the_store_still_has_its_object(tmp_path, store, fate):
    node = Node(tmp_path, store, files_cache_bytes=0)
    node.ask("marker")
    node.local.store.add(io.BytesIO(DATA))
    if fate == "deleted":
        node.s3.delete(store.name_of(DATA))
    elif fate == "overwritten":
        node.overwrite(store.name_of(DATA), DATA[::-1])
    elif fate == "unreachable":
        store.fault = "down"
    assert node.evicted() == ([DIGEST] if fate == "new ETag" else [])
    assert node.ask("lost") == ([list(node.known)] if fate in ("deleted", "overwritten") else [])


@pytest.mark.parametrize("fault", ["archived", "wrong_bytes"])
def test_a_file_whose_object_is_listed_but_not_served_stays_and_is_reported(tmp_path, store, fault):
    node = Node(tmp_path, store, files_cache_bytes=0)
    node.commit(NoteObjects([node.objects.read(node.known)]))
    node.local.store.add(io.BytesIO(DATA))
    store.archived, store.fault = ({DIGEST}, "") if fault == "archived" else (set(), "wrong")
    assert (node.evicted(), node.fault) == ([], fault)


def test_a_claim_that_was_lost_since_the_marker_was_last_read_stops_an_eviction(tmp_path, store, monkeypatch):
    node = Node(tmp_path, store, files_cache_bytes=0)
    node.local.store.add(io.BytesIO(DATA))
    node.ask("marker")
    node.objects.markers.claim(DISPLACING)
    monkeypatch.setattr(node, "ask", lambda _: None)
    assert node.evicted() == []


def test_a_node_on_an_outdated_copy_of_the_bucket_reports_no_object_as_lost(node, store):
    node.s3.delete(store.name_of(DATA))
    node.local.time_ms = lambda: OWN.time_ms + 181_000
    assert (node.read()[0], node.ask("lost")) == (Holding.FAILED, [])


def test_a_node_reports_a_marker_that_nobody_renews(tmp_path, store):
    node = Node(tmp_path, store, bucket_heartbeat_ms=10)
    wait_for("the report", lambda: node.round().bucket.status().get("IsUnrenewed"))
    node.objects.markers.claim(Marker("team", "first", 1, 1))
    assert "IsUnrenewed" not in node.round().bucket.status()


@pytest.mark.parametrize("is_current", [True, False])
def test_old_marker_is_trusted_only_if_the_log_records_no_later_one(tmp_path, store, is_current):
    node = Node(tmp_path, store, files_cache_bytes=0, bucket_heartbeat_ms=1)
    node.objects.markers.renew(Marker("team", "first", 1, 5))
    node.commit(NoteRenewed(5 if is_current else 6))
    node.local.time_ms = lambda: 30 * DAY_MS
    node.local.store.add(io.BytesIO(DATA))
    assert node.evicted() == [DIGEST] * is_current
    time.sleep(0.004)  # Three heartbeats.
    assert ("IsUnrenewed" in node.round().bucket.status()) != is_current
    node.s3.delete(store.name_of(DATA))
    asyncio.run(node.bucket.check(node.known))
    assert node.ask("lost") == [list(node.known)] * is_current


@pytest.mark.parametrize("is_claim", [True, False])
def test_only_a_claim_is_written_to_owner_json(node, is_claim):
    node.ask("mark", Marker=msgspec.to_builtins(new := Marker("team", "first", 1, 5)), IsClaim=is_claim)
    assert (node.objects.markers.claimed(), node.objects.markers.latest()) == (new if is_claim else OWN, new)


def test_version_ids_of_a_store_without_versioning_cause_no_hint(node, store):
    store.has_versioning = False
    for _ in range(2):
        node.ask("mark", Marker=msgspec.to_builtins(OWN), IsClaim=False)
        assert not node.bucket.status()["IsVersioned"]


@pytest.mark.parametrize("who_saw_it", ["the former leader", "nobody", "it was never on"])
def test_a_new_leader_knows_of_former_versions_after_versioning_was_turned_off(tmp_path, store, who_saw_it):
    def renew(watch):
        watch.read_marker()
        watch.write_marker(OWN, is_claim=True)
        return watch.status()["IsVersioned"]

    objects, store.lists_versions = BucketObjects(store.config()), who_saw_it != "the former leader"
    former, new = (BucketWatch(store.config(), objects, lambda: None) for _ in range(2))
    store.is_versioned = who_saw_it != "it was never on"
    assert (renew(former) if who_saw_it == "the former leader" else objects.markers.claim(OWN)) == store.is_versioned
    store.is_versioned = False
    assert [renew(new), renew(new)] == [who_saw_it != "it was never on"] * 2


@pytest.mark.parametrize(("flags", "days"), [([], [8, 8, 31]), (["--files-keep", "8d"], [8, 8, 8])])
def test_deleted_files_are_kept_as_long_as_the_backups_unless_the_option_is_given(
    tmp_path, store, monkeypatch, flags, days
):
    def report(checked, *_):
        follows = checked.config.files_keep_follows_backups
        bucket = Node(tmp_path, store, files_keep_follows_backups=follows).bucket
        reported.extend(bucket.status(kept * DAY_MS)["KeepMs"] / DAY_MS for kept in (0, 7, 30))

    reported = []
    monkeypatch.setattr("raftchat.cli.serve._check_start", report)
    monkeypatch.setattr("raftchat.console.logs.setup", lambda *_, **__: None)
    CliRunner().invoke(serve, ["--check", *store.flags, *flags], catch_exceptions=False)
    assert reported == days


def test_nobody_waits_for_a_store_that_is_down(node, store):
    store.fault = "down"
    assert (node.ask("marker"), node.fault) == (Holding.FAILED, "unreachable")
    store.requests.clear()
    assert (node.read()[0], node.bucket.fetch_missing(DIGEST), store.requests) == (Holding.FAILED, Holding.FAILED, {})
    store.fault = ""
    assert (node.round().fault, node.read()[0]) == (None, Holding.STORED)


def test_a_full_store_fails_until_it_takes_a_file(node, store):
    store.fault = "full"
    node.read()
    assert node.ask("put", Hash=DIGEST, Generation=2) is Holding.FAILED
    assert node.round().fault == "full"
    store.fault = ""
    assert (node.ask("put", Hash=DIGEST, Generation=2)[:2], node.fault) == ([DIGEST, 2], None)


def test_a_damaged_copy_is_not_put_into_the_bucket(node, store):
    node.read()
    node.local.store.remove(DIGEST)
    with open(node.local.store.path(DIGEST), "wb") as file:
        file.write(DATA[::-1])
    assert (node.ask("put", Hash=DIGEST, Generation=2), len(store.files())) == (None, 1)
    assert node.local.inventory.damaged == {DIGEST}


@pytest.mark.parametrize("marker", [b"{", b'{"A":' + b"[" * 100_000], ids=["cut", "nested"])
def test_a_damaged_marker_is_a_fault_that_names_the_way_out(node, marker):
    node.overwrite(MARKER, marker)
    assert (node.ask("marker"), node.fault) == (Holding.FAILED, "wrong_bytes")
    assert "raft-chat bucket claim" in node.bucket.status()["Error"]
