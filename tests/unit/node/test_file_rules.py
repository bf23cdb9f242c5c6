"""Rules for uploaded files, without nodes: references against a model, when data may be deleted, and majorities."""

from __future__ import annotations

import errno
import io
import os
import struct
from contextlib import closing
from cProfile import Profile
from hashlib import sha256
from pathlib import Path
from random import Random
from types import SimpleNamespace

import pytest

from raftchat.chat.events import Budget
from raftchat.chat.files import state as files_state
from raftchat.chat.files.references import References
from raftchat.chat.files.uploads import Upload
from raftchat.chat.keyspaces import Space
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir.file_store import FileStore, NewFile
from raftchat.ipc.cluster_time import boot_ms
from raftchat.ipc.file_requests import Holding
from raftchat.node.files import inventory as inventory_module
from raftchat.node.files.inventory import Inventory
from raftchat.node.files.local import LocalFiles
from raftchat.node.files.majority import Majority
from raftchat.node.files.membership_rules import why_not_leave
from raftchat.table.layers import Run
from raftchat.table.table import Table

HOUR_MS = 3_600_000


@pytest.mark.slow
def test_references_agree_with_a_list() -> None:
    random, references = Random(1), References(Table())
    sizes = {sha256(b"%d" % size).hexdigest(): size for size in range(12)}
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
            references.forget(key, earlier, Budget(10**6))
            model = [row for row in model if row[0] != key or row[1] >= earlier]
        else:
            references.limit_all(40, Budget(10**6))
            while size_of(b"a", b"b") > 40:
                model = [row for row in model if row[1] != model[0][1]]
            rooms, references = references.by_room(), References(Table())
            for room, rows in rooms:
                for message_id, _, digest, size_bytes in rows:
                    references.add(room, message_id, digest.hex(), size_bytes)
        found = [(k, n, d) for d in sizes for k in references.rooms_of(d) for n in references.messages_of(k, d)]
        assert sorted(found) == sorted(model)
        assert list(references.messages()) == sorted({(n, k) for k, n, _ in model})
        assert list(references.digests()) == sorted({row[2] for row in model})
        assert (references.size_bytes, references.bytes_in(key)) == (size_of(b"a", b"b"), size_of(key))
        assert (len(references), references.files) == (len(model), len({row[2] for row in model}))


def test_a_lower_limit_leaves_one_range_for_the_next_scan_to_pass_and_not_a_mark_for_each_message() -> None:
    """With such marks, lowering `MaxFileBytes` took quadratic time, on every node at once."""
    table = Table()
    references, table.index = References(table), 1
    for number in range(1, 201):
        references.add(b"%d" % (number % 3), number, f"{number:064x}", 10)
    table.adopt([Run(b"".join(table.file(0, 1, 1, 0)), "some.table", 1)], 1)
    table.index = 2
    references.limit_all(10, Budget(10**6))
    assert list(references.messages()) == [(200, b"2")]
    data, spaces = b"".join(table.packed(whole=False)), []
    while data:
        key_size, value_size = struct.unpack_from("<HH", data)
        spaces.append(data[4])
        data = data[4 + (key_size & 0x7FFF) + value_size :]
    assert spaces.count(Space.MESSAGES_WITH_FILES) == 1


def test_a_reference_does_not_visit_every_room_of_its_file() -> None:
    references, digest = References(Table()), sha256().hexdigest()
    for number in range(1_000):
        references.add(b"%d" % number, number, digest, 7)
    with Profile() as profile:
        references.add(b"new", 1_000, digest, 7)
        references.forget(b"500", 501, Budget(100))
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
    node.state.files.references.forget(b"a", 8, Budget(100))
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


def test_a_node_is_complete_up_to_the_entry_before_its_first_wanted_file(node: Node) -> None:
    def show(index: int, digest: str) -> None:
        node.state.applied_index = index
        node.state.files.references.add(b"a", index, digest, 5)
        node.keeps(0)

    inventory, (first, second) = node.inventory, (digit * 64 for digit in "12")
    for index, digest in ((3, node.digest), (5, first), (9, second)):
        show(index, digest)
    assert inventory.complete_index == 3
    inventory.missing.give_up(first)
    assert inventory.complete_index == 5, "nobody can send a file that is gone"
    node.state.files.references.forget_message(b"a", 9)
    node.keeps(0)
    assert inventory.complete_index == 9
    node.store.remove(node.digest)
    inventory.recheck(node.digest)
    node.keeps(0)
    assert inventory.complete_index == 0


class Many:
    """A hundred files in messages, and lists and slices that take five."""

    def __init__(self, directory: Path) -> None:
        self.store, self.state = FileStore(directory), ChatState()
        self.store.create()
        self.inventory = Inventory(Config(), self.store, 0)
        self.digests = [sha256(b"%d" % number).hexdigest() for number in range(100)]
        self.state.applied_index = 100

    def show(self) -> None:
        for number, digest in enumerate(self.digests, 1):
            self.state.files.references.add(b"a", number, digest, 1)

    def put(self, digest: str) -> None:
        Path(self.store.path(digest)).touch()

    def round(self, now_ms: int = 0) -> None:
        self.inventory.confirmed(now_ms, 0)
        self.inventory.follow(self.state, now_ms, now_ms, scarce=False)
        assert max(len(self.inventory.missing.wanted), len(self.inventory.surplus)) <= 10
        for digest in self.inventory.deletable():
            self.inventory.delete(digest)

    def settle(self, now_ms: int = 0) -> None:
        for _ in range(70):
            self.round(now_ms)


@pytest.fixture
def many(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Many:
    for name in ("WANTED_MAX", "SURPLUS_MAX", "_SLICE"):
        monkeypatch.setattr(inventory_module, name, 5)
    return Many(tmp_path)


def test_a_round_compares_a_slice_and_the_node_is_complete_after_the_last(many: Many) -> None:
    many.show()
    for digest in many.digests:
        many.put(digest)
    many.round()
    assert many.inventory.complete_index == 0
    many.settle()
    assert (many.inventory.complete_index, many.inventory.is_walking) == (100, False)


@pytest.mark.parametrize("by", ["snapshot", "entries"])
def test_a_wiped_node_counts_all_missing_files_but_lists_few_at_a_time(many: Many, by: str) -> None:
    if by == "entries":
        many.round()
    many.show()
    many.settle()
    missing, fetched = many.inventory.missing, 0
    while missing.wanted:
        assert len(missing.wanted) + missing.unlisted == 100 - fetched
        for digest in list(missing.wanted):
            assert many.inventory.complete_index == 0
            fetched += 1
            if fetched % 2:
                missing.give_up(digest)
            else:
                many.put(digest)
                many.inventory.arrived(digest)
        assert many.inventory.complete_index == 0 or fetched == 100
        many.settle()
    assert (fetched, many.inventory.complete_index) == (100, 100)
    assert set(missing.gone) == set(many.digests) - set(many.store.hashes())


@pytest.mark.parametrize("changed_max", [3, 1_000])
def test_very_many_removed_files_go_after_one_grace(many: Many, monkeypatch: pytest.MonkeyPatch, changed_max) -> None:
    monkeypatch.setattr(files_state, "_CHANGED_MAX", changed_max)
    many.show()
    for digest in many.digests:
        many.put(digest)
    many.settle()
    many.state.files.references.forget(b"a", 91, Budget(10**6))
    assert len(many.state.files.changed or ()) <= changed_max
    many.settle(5 * HOUR_MS)
    many.settle(6 * HOUR_MS - 1)
    assert len(many.store.hashes()) == 100
    many.settle(6 * HOUR_MS)
    assert set(many.store.hashes()) == set(many.digests[90:])


def test_a_file_that_is_shown_again_among_very_many_changes_stays(many: Many, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(files_state, "_CHANGED_MAX", 3)
    for digest in many.digests:
        many.put(digest)
    many.settle()
    many.show()
    many.settle(2 * HOUR_MS)
    assert len(many.store.hashes()) == 100


@pytest.mark.parametrize(
    ("answers", "is_voter", "refusal"),
    [
        ((True, True, True), True, ""),
        ((False, True, True), True, ""),
        ((True, True, False), True, "Node 3 still lacks"),
        ((False, False, False), True, "Nodes 2, 3 still lack"),
        ((True, False), True, "Node 2 still lacks"),
        ((True, True, False, None), True, "Node 3 still lacks"),
        ((True, True, False, True), True, ""),
        ((None, True, False), True, ""),
        ((None, False, False), True, "node 1 may have the only copies"),
        ((None, False, None), True, "node 1 may have the only copies"),
        ((True, True, False, False), False, ""),
        ((True, False, False, False), False, "Nodes 2, 3, 4 still lack"),
    ],
)
def test_node_1_leaves_only_if_the_others_have_the_files(answers: tuple, is_voter: bool, refusal: str) -> None:
    reason = why_not_leave(1, dict(enumerate(answers, 1)), is_voter=is_voter)
    assert refusal in reason
    assert bool(reason) == bool(refusal)


def alone(directory: Path, *, is_current: bool = True) -> LocalFiles:
    sources = SimpleNamespace(others=list, are_current=lambda: is_current)
    local = LocalFiles(Config(), str(directory), sources, lambda: 1, lambda: None)
    local.puller.catch_up = lambda: None
    return local


@pytest.mark.parametrize("is_current", [True, False])
def test_a_file_is_gone_only_if_the_members_that_were_asked_are_todays(node: Node, tmp_path: Path, is_current) -> None:
    local, digest = alone(tmp_path, is_current=is_current), 64 * "0"
    node.state.files.references.add(b"a", 1, digest, 5)
    local.round(node.state)
    local.puller.fetch(digest).result()
    assert local.status()["Gone"] == is_current
    holding, _ = local.puller.piece({"Hash": digest, "Size": 5})
    assert holding is (Holding.NOWHERE if is_current else Holding.FAILED)


def test_node_with_a_bucket_fetches_missing_files_only_after_catching_up_with_the_log(node: Node, tmp_path: Path):
    leaders_index, began = node.state.applied_index + 1, []
    sources = SimpleNamespace(is_in_past=lambda index: index < leaders_index)
    local = LocalFiles(Config(), str(tmp_path), sources, lambda: 1, lambda: None)
    local.puller.from_bucket, local.puller.catch_up = lambda digest: Holding.STORED, lambda: began.append(True)
    node.state.files.references.add(b"a", 1, 64 * "0", 5)
    assert local.round(node.state) <= boot_ms() + Config().store_interval_ms
    assert not began
    leaders_index -= 1
    local.round(node.state)
    assert began


def test_a_lost_file_counts_as_a_lost_attachment_only_while_a_message_refers_to_it(node, tmp_path):
    def counts():
        local.round(node.state)
        local.puller.fetch(digest).result()
        return local.status()["Gone"], local.status()["GoneOfMessages"]

    local, digest, files = alone(tmp_path), 64 * "0", node.state.files
    files.keep(digest)
    files.keep(64 * "1")  # This picture is missing too, but the other members have not been asked for it.
    assert counts() == (1, 0)
    files.references.add(b"a", 1, digest, 5)
    assert counts() == (1, 1)
    files.references.forget_message(b"a", 1)
    assert counts() == (1, 0)


def test_a_lost_file_without_a_message_is_not_counted_as_an_attachment_while_it_is_rechecked(node, tmp_path):
    local, digest, counts = alone(tmp_path), 64 * "0", []
    node.state.files.keep(digest)
    local.round(node.state)
    local.puller.fetch(digest).result()
    local.store.has = lambda _: counts.append(local.status()["GoneOfMessages"])
    local.inventory.recheck(digest)
    local.round(node.state)
    assert set(counts) == {0}


@pytest.mark.parametrize("post", ["missing", "here", "shown before", "deleted at once"])
def test_each_post_with_a_file_makes_the_directory_newer(node: Node, tmp_path: Path, post: str) -> None:
    """Else a restore would take an absent file for one that came while the copy was made, and end there."""
    local, references = alone(tmp_path), node.state.files.references
    if post == "shown before":
        references.add(b"a", 1, node.digest, 5)
    local.round(node.state)
    os.utime(node.store.directory, (0, 0))
    local.round(node.state)
    assert node.store.changed_ms() == 0
    references.add(b"a", 2, node.digest if post in ("here", "shown before") else 64 * "0", 5)
    if post == "deleted at once":
        references.forget_message(b"a", 2)
    local.round(node.state)
    assert node.store.changed_ms() > 0


def test_the_directory_stays_newer_than_the_log_although_the_clock_is_behind(node: Node, tmp_path: Path) -> None:
    local = alone(tmp_path)
    node.state.applied_time_ms = ahead_ms = node.store.changed_ms() + HOUR_MS
    local.round(node.state)
    node.store.add(io.BytesIO(b"another"))
    local.round(node.state)
    assert node.store.changed_ms() > ahead_ms


def test_a_failed_flush_of_the_directory_is_final(node: Node, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(_: int) -> None:
        raise OSError(errno.EIO, "Input/output error")

    local, failures = alone(tmp_path), []
    local.on_flush_failed = failures.append
    with monkeypatch.context() as patched:
        patched.setattr(os, "fsync", fail)
        with pytest.raises(OSError, match="Input/output"):
            local.keep([node.digest], 0)
    with pytest.raises(OSError, match="Input/output"):
        local.keep([node.digest], 0)
    assert len(failures) == 1


def test_a_damaged_page_of_references_is_logged_once_and_new_files_are_still_fetched(
    node: Node, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    table, references = node.state.table, node.state.files.references
    table.index = 1
    for number in range(1, 2001):
        references.add(b"a", number, f"{number:064x}", 5)
    data = bytearray(b"".join(table.file(0, 1, 1, 0)))
    data[data.rindex((300).to_bytes(32))] ^= 1
    table.adopt([Run(bytes(data), "some.table", 1)], 1)
    table.index, node.state.files.changed = 2, None
    local = alone(tmp_path)
    for _ in range(20):
        local.round(node.state)
    references.add(b"a", 3000, new := 64 * "f", 5)
    node.state.files.changed = {new, unknown := f"{300:064x}"}
    local.inventory.surplus[unknown] = 0, 0
    for _ in range(2):
        local.round(node.state)
    assert new in local.inventory.missing
    assert unknown not in local.inventory.surplus
    assert not local.inventory.missing.is_whole
    assert sum("the table is damaged" in message for message in caplog.messages) == 1
