"""Which of the bucket's files a node drops, and when. The disk is real, but its size and the times are given."""

import io
import os
from concurrent.futures import Future

import pytest

from raftchat.chat.files.bucket import MoveOut, NoteLost
from raftchat.chat.files.commands import LOGO, note_upload, set_picture
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore
from raftchat.node.files import cache as cache_module
from raftchat.node.files.cache import Cache
from raftchat.node.files.inventory import Inventory
from tests.support.chat.bucket_story import KEEP_MS, SIZE_BYTES, BucketStory, file_of

MINUTE_MS = 60_000


def answered(result):
    (future := Future()).set_result(result)
    return future


class Disk(FileStore):
    capacity_bytes = 10**6
    walks = 0

    def space_bytes(self):
        return self.capacity_bytes - SIZE_BYTES * len([*super().each_hash()])

    def each_hash(self):
        self.walks += 1
        return super().each_hash()


class Node(BucketStory):
    def __init__(self, directory, cached_files):
        super().__init__()
        self.claim()
        config = Config(files_cache_bytes=cached_files * SIZE_BYTES, upload_max_bytes=SIZE_BYTES)
        self.disk, self.digests = Disk(directory), []
        self.inventory = Inventory(config, self.disk, self.now_ms)
        self.cache = Cache(config, self.disk, self.inventory, self.is_stored)
        self.answers, self.asked = {}, []

    def is_stored(self, digest):
        """The store has every object at once, unless `answers` holds another future for it."""
        self.asked.append(digest)
        return self.answers.get(digest) or answered(True)

    def add(self, count=1, *, is_copied=True):
        """Post files, each used later than the one before."""
        for _ in range(count):
            digest, _ = self.disk.add(io.BytesIO(b"%*d" % (SIZE_BYTES, len(self.digests))))
            self.digests.append(digest)
            os.utime(self.disk.path(digest), (len(self.digests),) * 2)
            self.post(digest)
            if is_copied:
                self.store(digest)
        return digest

    def rounds(self, count=2, *, step_ms=MINUTE_MS, is_confirmed=True, may_evict=True):
        """Returns the numbers of the files that are left."""
        inventory = self.inventory
        for _ in range(count):
            self.now_ms += step_ms
            if is_confirmed:
                inventory.confirmed(self.now_ms, self.state.applied_index)
            inventory.follow(self.state, self.now_ms, self.now_ms, scarce=False)
            while self.cache.step(self.now_ms, may_evict=may_evict) <= self.now_ms:
                pass
            for digest in inventory.deletable():
                inventory.delete(digest)
        return [number for number, digest in enumerate(self.digests) if self.disk.has(digest)]


def test_the_files_that_were_not_read_for_longest_go_until_the_rest_fits(tmp_path):
    node = Node(tmp_path, 10)
    node.add(10)
    assert node.rounds() == [*range(10)]
    os.utime(node.disk.path(node.digests[0]), (99, 1))
    node.add(2)
    assert node.rounds() == [0, *range(4, 12)]
    assert node.cache.size_bytes == 9 * SIZE_BYTES
    assert not node.inventory.missing.wanted
    walks = node.disk.walks
    node.rounds(10)
    assert node.disk.walks == walks


def test_the_cache_stays_within_its_limit_while_files_arrive(tmp_path):
    node = Node(tmp_path, 4)
    for _ in range(4):
        node.add(3)
        assert 3 <= len(node.rounds()) <= 4


def test_only_what_the_bucket_has_and_only_messages_need_is_evicted(tmp_path):
    node = Node(tmp_path, 0)
    node.add(is_copied=False)
    node.commit(set_picture(LOGO, node.add(), SIZE_BYTES))
    node.commit(note_upload(file_of(node.add()), KEEP_MS))
    node.add()
    assert node.rounds(may_evict=False) == [0, 1, 2, 3], "the bucket lacks the team's marker"
    assert node.rounds() == [0, 1, 2]


def test_eviction_waits_for_the_store_without_blocking_and_keeps_a_file_that_it_lacks(tmp_path):
    node = Node(tmp_path, 0)
    node.add(3)
    node.answers[node.digests[1]] = answer = Future()
    assert node.rounds() == [1, 2]
    answer.set_result(False)
    assert node.rounds() == [1]


def test_a_failing_store_gets_few_requests_from_a_large_cache(tmp_path):
    node = Node(tmp_path, 0)
    node.add(100)
    node.answers = dict.fromkeys(node.digests, answered(False))
    assert len(node.rounds(5, step_ms=1000)) == 100
    assert len(node.asked) == 64
    node.answers = {}
    assert node.rounds() == []


def test_a_promise_and_a_missing_confirmation_hold_an_evicted_file(tmp_path):
    node = Node(tmp_path, 0)
    node.add(2)
    assert node.rounds(is_confirmed=False) == [0, 1]
    node.inventory.promise(node.digests[0], node.now_ms)
    assert node.rounds(step_ms=1) == [0]
    assert node.rounds() == []


@pytest.mark.parametrize("why", ["the claim is lost", "the store's answer is old"])
def test_an_eviction_that_still_waits_for_the_leader_is_cancelled(tmp_path, why):
    node = Node(tmp_path, 0)
    node.answers[node.add()] = answered(True)
    node.rounds(is_confirmed=False)
    assert node.inventory.evicted
    node.answers = dict.fromkeys(node.digests, answered(False))
    if why == "the claim is lost":
        assert node.rounds(may_evict=False) == [0]
    else:
        assert node.rounds(step_ms=10 * MINUTE_MS) == [0]
    assert node.cache.size_bytes == SIZE_BYTES


@pytest.mark.parametrize("news", ["lost", "out", "logo"])
def test_an_evicted_file_that_is_needed_again_stays_and_a_dropped_one_is_fetched(tmp_path, news):
    def need(digest):
        node.commit({"lost": NoteLost([(digest, 1)]), "out": MoveOut(), "logo": set_picture(LOGO, digest, 1)}[news])

    node = Node(tmp_path, 0)
    dropped = node.add()
    node.rounds()
    evicted = node.add()
    node.rounds(is_confirmed=False)
    assert [*node.inventory.evicted] == [evicted]
    need(evicted)
    assert node.rounds() == [1]
    assert not node.inventory.evicted
    need(dropped)
    node.rounds()
    assert [*node.inventory.missing.wanted] == [dropped]


def test_a_new_node_is_complete_without_the_buckets_files(tmp_path):
    node = Node(tmp_path, 0)
    os.remove(node.disk.path(node.add()))
    node.rounds(1)
    assert node.inventory.complete_index == node.state.applied_index


def test_on_a_small_disk_the_cache_leaves_space_for_two_uploads(tmp_path):
    node = Node(tmp_path, 1000)
    node.disk.capacity_bytes = 12 * SIZE_BYTES
    node.add(11)
    assert not node.cache.admits(SIZE_BYTES)
    assert node.rounds() == [*range(2, 11)]
    assert node.cache.admits(SIZE_BYTES)


def test_a_node_that_is_cut_off_bounds_its_list_of_evicted_files_and_stops_scanning(tmp_path, monkeypatch):
    monkeypatch.setattr(cache_module, "_EVICTED_MAX", 3)
    node = Node(tmp_path, 0)
    node.add(8)
    node.rounds(is_confirmed=False)
    walks = node.disk.walks
    node.rounds(10, step_ms=1000, is_confirmed=False)
    assert (node.inventory.evicted.keys(), node.disk.walks) == ({*node.digests[:3]}, walks)
    assert node.rounds(6) == []


def test_files_that_a_snapshot_shows_in_the_bucket_count_at_once(tmp_path):
    node = Node(tmp_path, 0)
    node.add(3, is_copied=False)
    node.rounds()
    for digest in node.digests:
        node.store(digest)
    node.state = node.state.copy()
    assert node.rounds() == []


def test_the_cache_is_empty_after_a_move_out(tmp_path):
    node = Node(tmp_path, 10)
    node.add(3)
    node.rounds()
    node.commit(MoveOut())
    assert (node.rounds(), node.cache.size_bytes) == ([0, 1, 2], 0)
