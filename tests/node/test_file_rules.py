"""Rules for uploaded files, without nodes: references against a model, when data may be deleted, and majorities."""

from __future__ import annotations

import io
import os
from contextlib import closing
from cProfile import Profile
from hashlib import sha256
from pathlib import Path
from random import Random

import pytest

from raftchat.chat.files.references import References
from raftchat.chat.files.uploads import Upload
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore, NewFile
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.inventory import Inventory
from raftchat.node.files.majority import Majority

HOUR_MS = 3_600_000


def test_references_agree_with_a_list() -> None:
    random, references = Random(1), References()
    sizes = {"abc" + sha256(b"%d" % size).hexdigest()[3:]: size for size in range(12)}  # All in one bucket.
    model: list[tuple[bytes, int, str]] = []

    def size_of(*keys: bytes) -> int:
        return sum(sizes[digest] for digest in {digest for key, _, digest in model if key in keys})

    for number in range(1, 1500):
        key, chance, earlier = random.choice((b"a", b"b")), random.random(), number - random.randrange(20)
        if chance < 0.6:
            for digest in random.sample(sorted(sizes), 2):
                references.add(key, number, digest, sizes[digest])
                model.append((key, number, digest))
        elif chance < 0.8:
            references.forget_message(key, earlier)
            model = [row for row in model if row[:2] != (key, earlier)]
        elif chance < 0.9:
            references.forget(key, earlier)
            model = [row for row in model if row[0] != key or row[1] >= earlier]
        else:
            references.limit_all(40)
            while size_of(b"a", b"b") > 40:
                model = [row for row in model if row[1] != model[0][1]]
            elements, references = list(references.to_json()), References()
            references.load(elements)
        found = [(k, n, d) for d in sizes for k in references.rooms_of(d) for n in references.messages_of(k, d)]
        assert sorted(found) == sorted(model)
        assert (references.size_bytes, references.bytes_in(key)) == (size_of(b"a", b"b"), size_of(key))
        assert (len(references), references.files) == (len(model), len({row[2] for row in model}))


def test_a_reference_does_not_visit_every_room_of_its_file() -> None:
    references, digest = References(), sha256().hexdigest()
    for number in range(1_000):
        references.add(b"%d" % number, number, digest, 7)
    with Profile() as profile:
        references.add(b"new", 1_000, digest, 7)
        references.forget(b"500")
    assert sum(function.callcount for function in profile.getstats()) < 1_000
    assert (references.size_bytes, len(set(references.rooms_of(digest)))) == (7, 1_000)


class Node:
    """One file that nothing shows, on a node that started at time 0."""

    def __init__(self, directory: Path) -> None:
        self.store, self.state = FileStore(directory), ChatState()
        self.digest, _ = self.store.add(io.BytesIO(b"bytes"))
        self.inventory = Inventory(Config(), self.store, 0)
        assert self.keeps(0)

    def keeps(self, now_ms: int, confirmed: int | None = 0, *, scarce: bool = False) -> bool:
        if confirmed is not None:
            self.inventory.confirmed(now_ms, confirmed)
        self.inventory.follow(self.state, now_ms, now_ms, scarce=scarce)
        for digest in self.inventory.deletable():
            self.inventory.delete(digest)
        return self.store.has(self.digest)


@pytest.fixture
def node(tmp_path: Path) -> Node:
    return Node(tmp_path)


def test_a_node_that_is_cut_off_or_behind_deletes_nothing(node: Node) -> None:
    assert node.keeps(50 * HOUR_MS, confirmed=None)
    assert node.keeps(50 * HOUR_MS, confirmed=7)
    node.state.applied_index = 7
    node.state.files.references.add(b"a", 7, node.digest, 5)
    assert node.keeps(50 * HOUR_MS)
    node.state.files.references.forget(b"a")
    assert node.keeps(60 * HOUR_MS)
    assert node.keeps(61 * HOUR_MS - 1)
    assert not node.keeps(61 * HOUR_MS)


def test_a_promise_wins_the_race_with_clean_up(node: Node) -> None:
    node.inventory.confirmed(HOUR_MS, 0)
    chosen = next(node.inventory.deletable())
    assert node.inventory.promise(chosen, HOUR_MS)
    node.inventory.delete(chosen)
    assert node.keeps(2 * HOUR_MS, confirmed=None), "the confirmation is older than the promise"
    assert not node.keeps(2 * HOUR_MS)


def test_a_full_disk_ends_the_grace_but_not_the_promises_of_an_earlier_process(node: Node) -> None:
    assert node.keeps(Config().request_timeout_ms, scarce=True)
    assert not node.keeps(60_000, scarce=True)


def test_an_unposted_upload_goes_after_its_day_although_the_log_stands_still(node: Node) -> None:
    node.state.files.uploads.add(Upload(node.digest, 1, 2, "a", "text/plain", 5, 24 * HOUR_MS))
    node.state = ChatState.decode(node.state.encode())
    assert node.keeps(24 * HOUR_MS - 1, scarce=True)
    assert not node.keeps(24 * HOUR_MS)


def test_only_abandoned_temporary_files_are_removed(node: Node) -> None:
    with closing(NewFile(node.store)) as stalled:
        (abandoned := Path(node.store.incoming, "killed.tmp")).touch()
        for path in (stalled.path, abandoned):
            os.utime(path, (0, 0))
        node.store.remove_abandoned()
        assert os.listdir(node.store.incoming) == [os.path.basename(stalled.path)]
    assert not os.listdir(node.store.incoming)


def test_a_majority_is_recent_answers_of_voters() -> None:
    majority, voters = Majority(Config(), 0), (1, 2, 3)
    for now_ms in range(0, 100_000, 500):
        for member, holding in ((1, Holding.STORED), (2, Holding.FETCHING), (4, Holding.STORED)):
            majority.answered(member, holding, now_ms)
        assert majority.outcome(voters, now_ms) is Holding.FETCHING
    majority.answered(2, Holding.STORED, 110_000)
    assert majority.outcome(voters, 110_000) is Holding.FETCHING, "the promise of node 1 may have ended"
    assert majority.outcome(voters, 113_000) is Holding.FAILED
    for member in (2, 3):
        majority.answered(member, Holding.DISK_FULL, 113_000)
    assert majority.outcome(voters, 113_000) is Holding.DISK_FULL
