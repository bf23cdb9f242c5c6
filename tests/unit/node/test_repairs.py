"""Repairs between directories in this process: which bytes are taken from whom, and what is never forgotten."""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
from functools import partial
from pathlib import Path
from random import Random

import pytest

from raftchat import _log
from raftchat.backup.verify import verify
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import delete_message
from raftchat.config import Config
from raftchat.datadir import hard_state, incarnation, segment_files, segment_gaps, snapshot
from raftchat.datadir.incoming import Incoming
from raftchat.ipc.control import RepairOutcome
from raftchat.node.open_directory import open_directory
from raftchat.node.repair import at_start, closed_log, donor, running
from raftchat.node.repair.donor import CommittedLog, Donor
from raftchat.node.repair.donors import Donors, Unrepaired
from raftchat.node.repair.scrub import SLOTS, ScrubSchedule
from raftchat.peers.security import PeerSecurity
from raftchat.peers.snapshot_protocol import BadTransfer, Manifest
from raftchat.raft import Membership
from tests.support.storage.data_dir import DataDir, flip, new_segment_id

URLS = [f"http://127.0.0.1:{port}" for port in (1, 2, 3)]
CONFIG = Config(segment_size_bytes=512 * 1024)


class Member(DataDir):
    """All members get the same entries, in segments of different sizes."""

    def __init__(self, path: Path, segment_size_bytes: int) -> None:
        super().__init__(path, URLS, segment_size_bytes)
        self.commit_index: int | None = None
        self.wanted: list[int] = []
        self.donor = Donor(str(path / "snapshots"), self.committed, self.wanted.append)
        incarnation.begin(str(path), incarnation.NOT_RECOVERING)

    def committed(self) -> CommittedLog:
        return CommittedLog(self.log.segments(), self.commit_index or self.log.last_index)

    def say(self, command) -> None:
        self.log.append(_log.pack(*command), self.term, 1_700_000_000_000 + self.log.last_index + 1)
        self.sync()

    def entries(self) -> list:
        return list(self.log.entries(1, self.log.last_index))

    def place(self, index: int) -> tuple[Path, int]:
        path = Path(next(each.path for each in reversed(self.log.segments()) if each.base_index <= index))
        data = path.read_bytes()
        return path, next(
            at for at in range(64, len(data), 8) if data[at + 24 : at + 32] == index.to_bytes(8, "little")
        )


class Answer:
    def __init__(self, fields, data) -> None:
        self.fields, self._data = fields, data

    def number(self, name):
        return len(self._data)

    def piece(self, size_bytes):
        return self._data


class Three:
    """Node 1 is to be repaired."""

    def __init__(self, tmp_path: Path) -> None:
        self.all = [Member(tmp_path / str(size), size) for size in (4096, 6144, 8192)]
        self.own, self.second, self.third = self.all
        self.down: set[int] = set()
        self.change = lambda data: data
        self.receive = lambda peer, index: None
        """Stands for the transfer of a whole snapshot, which the tests with real nodes cover."""

    def post(self, count: int) -> None:
        for member in self.all:
            member.post("a", count)

    def others(self):
        return [2, 3]

    @contextlib.contextmanager
    def ask(self, peer, request):
        if peer in self.down:
            raise ConnectionRefusedError("refused")
        fields, data = self.all[peer - 1].donor.answer(request)
        yield Answer(fields, self.change(data))

    def repair(self) -> bool:
        outcome = at_start.repair_at_start(CONFIG, str(self.own.path), (), PeerSecurity(), (), "", 0)
        assert outcome is not RepairOutcome.NOTHING_FOUND
        return outcome is RepairOutcome.REPAIRED

    def opened(self):
        opened = open_directory(CONFIG, str(self.own.path))
        with contextlib.closing(opened.log):
            return list(opened.log.entries(1, opened.log.last_index)), opened.life.recovering, opened.start.state


@pytest.fixture
def three(tmp_path, monkeypatch):
    made = Three(tmp_path)
    monkeypatch.setattr(at_start, "ask_at", lambda config, own, security, peer, url, request: made.ask(peer, request))
    monkeypatch.setattr(at_start._Repair, "_receive", lambda self, peer, index: made.receive(peer, index))
    yield made
    for member in made.all:
        member.log.close()


def overwrite(path: Path, offset: int, data: bytes) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        file.write(data)


@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(seed, marks=pytest.mark.deep) for seed in range(6, 25))])
def test_every_entry_that_one_member_has_intact_is_repaired(three, monkeypatch, seed):
    random = Random(seed)
    monkeypatch.setattr(donor, "PIECE_BYTES", random.choice([1, 500, 2**20]))
    three.post(90)
    expected = three.own.entries()
    lost = set(random.sample(range(1, 90), 30))
    harm = [three.own.place(index) for index in lost]
    # Each of the others lacks some of the same entries.
    harm += [random.choice(three.all[1:]).place(index) for index in random.sample(sorted(lost), 15)]
    three.own.close()
    for path, offset in harm:
        size = random.choice([1, 8, 100])
        old = path.read_bytes()[(start := offset + random.randrange(60)) :][:size]
        overwrite(path, start, bytes(byte ^ random.randrange(1, 256) for byte in old))
    assert three.repair()
    assert three.opened()[:2] == (expected, incarnation.NOT_RECOVERING)
    assert not verify(str(three.own.path)).corrupt


def test_an_entry_that_nobody_has_intact_is_named_and_nothing_is_written(three, caplog):
    three.post(10)
    places = [member.place(4) for member in three.all]
    three.own.close()
    for path, offset in places[:2]:
        flip(path, offset + 60)
    three.down.add(3)
    before = places[0][0].read_bytes()
    assert not three.repair()
    assert "entry 4: node 2 has no intact copy; node 3: refused" in caplog.text
    assert places[0][0].read_bytes() == before


@pytest.mark.parametrize(("its_term", "is_repaired"), [(3, True), (4, False)])
def test_entries_above_the_commit_index_are_taken_only_if_the_next_one_has_the_same_term(three, its_term, is_repaired):
    """With term 4, a later leader has replaced this node's entries from 6 on, by others of the same size."""
    three.post(5)
    three.second.term = three.third.term = its_term
    for _ in range(3):
        three.post(1)  # One by one, or the damage would look like a torn tail.
    path, offset = three.own.place(6)
    expected = three.own.entries()
    three.own.close(commit=5)
    flip(path, offset + 60)
    before = path.read_bytes()
    assert three.repair() == is_repaired
    if is_repaired:
        assert three.opened()[0] == expected
    else:
        assert path.read_bytes() == before
        assert three.second.wanted == [8], "it asks for a snapshot past its end"


@pytest.mark.parametrize(("zeroed_bytes", "reason"), [(0, incarnation.NOT_RECOVERING), (1000, incarnation.LOST_END)])
def test_a_member_that_may_have_lost_the_end_of_its_log_does_not_vote(three, zeroed_bytes, reason):
    three.post(10)
    last_committed = 8 if zeroed_bytes else 10
    path, offset = three.own.place(last_committed)
    expected = three.own.entries()
    three.own.close(commit=last_committed)
    flip(path, offset + 60)
    overwrite(path, offset + 70, bytes(zeroed_bytes))
    assert three.repair()
    assert three.opened()[:2] == (expected[:last_committed], reason)


def test_read_error_that_passes_during_the_repair_does_not_cost_the_end_of_the_log(three, monkeypatch, tmp_path):
    """Shared storage fails for all members at once. If each kept its incomplete copy, all would lose these posts."""
    three.own = own = Member(tmp_path / "own", 16384)
    own.post("a", 40)
    expected, path = own.entries(), own.place(40)[0]
    own.close(commit=5)
    three.down |= {2, 3}

    def failing_at_second_page(read):
        def failing(fd, wanted, offset):
            size = wanted if isinstance(wanted, int) else len(wanted[0])
            if os.fstat(fd).st_ino == path.stat().st_ino and offset < 8192 and offset + size > 4096:
                raise OSError(errno.EIO, "Input/output error")
            return read(fd, wanted, offset)

        return failing

    with monkeypatch.context() as storage:
        for name in ("pread", "preadv"):
            storage.setattr(os, name, failing_at_second_page(getattr(os, name)))
        storage.setattr(os, "fsync", lambda copy: storage.undo())
        assert not three.repair()
    assert three.opened()[:2] == (expected, incarnation.NOT_RECOVERING)


def test_a_post_that_the_others_have_blanked_is_not_written_into_a_plain_segment(three):
    """It has the same size, but a follower or a replay would take the blank for the message."""
    three.post(10)
    three.second.seal()
    log, floors = three.second.log, three.second.state().rooms.floors()
    directory = str(three.second.path / "log")
    log.install(_log.compact(directory, log.segments()[:1], floors, new_segment_id=new_segment_id, blanked=[4]))
    three.down.add(3)
    path, offset = three.own.place(4)
    three.own.close()
    flip(path, offset + 60)
    before = path.read_bytes()
    asked = []
    three.receive = lambda peer, index: asked.append((peer, index))
    assert not three.repair()
    assert (path.read_bytes(), asked) == (before, [(2, 10)])


@pytest.mark.parametrize("lost", ["nothing", "a record", "the active segment"])
def test_only_a_snapshot_past_all_that_may_have_been_acknowledged_replaces_the_log(three, lost):
    three.post(60)
    path, offset = three.own.place(60)
    three.own.close(commit=59)
    flip(three.own.path / "log" / "00000001-00000000000000000001.log", 20)
    if lost == "a record":
        flip(path, offset + 60)
    elif lost == "the active segment":
        path.unlink()
    three.second.post("a", 10)
    three.second.seal()
    asked = []
    three.receive = lambda peer, index: asked.append(index) or received(three, 70)
    assert three.repair()
    reason = incarnation.resume(str(three.own.path)).recovering
    if lost == "the active segment":
        assert (asked, reason) == ([59], incarnation.LOST_END)
    else:
        assert 60 <= asked[0] <= 70
        assert reason == incarnation.NOT_RECOVERING


def received(three: Three, index: int, term: int = 3) -> Manifest:
    Incoming(str(three.own.path)).begin(b"", {})
    return Manifest(index, term, "", 0, (), ())


def test_the_commit_index_of_a_copy_is_not_trusted(three):
    """Its log was copied with an entry that a later leader replaced, and its hard state after that."""
    three.post(5)
    three.own.post("a")
    three.own.close(commit=9)
    for member in three.all[1:]:
        member.term = 4
        member.post("a", 4)
        member.seal()
    incarnation.begin(str(three.own.path), incarnation.COPIED)
    before, asked = three.own.log_path().read_bytes(), []
    three.receive = lambda peer, index: asked.append(index) or received(three, 9)
    assert three.repair()
    assert (three.own.log_path().read_bytes(), asked) == (before, [9])


def test_a_member_of_two_voters_does_not_give_up_the_end_of_its_log(three, monkeypatch, caplog):
    monkeypatch.setattr(at_start, "newest_membership", lambda *_: Membership({1: URLS[0], 2: URLS[1]}, {3: URLS[2]}))
    three.post(5)
    three.second.seal()
    three.own.close()
    flip(three.own.log_path(), 20)
    assert not three.repair()
    assert "with fewer than three voters" in caplog.text
    assert not incarnation.resume(str(three.own.path)).recovering


def test_compacted_entries_that_no_start_replays_are_left_to_the_running_node(three):
    three.post(60)
    three.own.seal()
    three.second.remove("a")
    three.second.seal()
    three.second.compact(0, 1)
    three.down.add(3)
    path, offset = three.own.place(4)
    three.own.close()
    flip(path, offset + 60)
    outcome = at_start.repair_at_start(CONFIG, str(three.own.path), (), PeerSecurity(), (), str(path), 0)
    assert (outcome, str(path) in _log.suspects) == (RepairOutcome.NOTHING_FOUND, True)


def test_reading_past_the_page_cache_finds_the_same_gaps(three):
    three.post(90)
    for index in (1, 30, 31):
        flip(three.third.place(index)[0], three.third.place(index)[1] + 60)
    segment = three.third.log.segments()[0]
    file = segment_files.read_header(segment.path)
    found = segment_gaps.survey(file, segment.last_index, from_disk=True)
    assert [(gap.first_index, gap.last_index) for gap in found.gaps] == [(1, 1), (30, 31)]
    assert found == segment_gaps.survey(file, segment.last_index)


def test_the_term_rises_to_that_of_a_snapshot_that_replaces_the_log(three):
    """A node does not start with entries of a term that it has not seen."""
    three.post(60)
    three.own.close()
    flip(three.own.path / "log" / "00000001-00000000000000000001.log", 20)
    three.second.seal()
    three.receive = lambda peer, index: received(three, 60, term=9)
    assert three.repair()
    assert max(hard_state.read_slots(str(three.own.path))).term == 9


def test_only_committed_entries_are_given(three):
    three.post(10)
    three.second.commit_index = three.third.commit_index = 6
    assert Donors(three).entries(5, 6).is_whole
    with pytest.raises(Unrepaired, match="entry 7"):
        Donors(three).entries(5, 7)


def test_a_log_that_is_not_open_does_not_call_its_lost_oldest_segment_dropped(three):
    """The other member would compact those messages away."""
    three.post(100)
    Path(three.second.log.segments()[0].path).unlink()
    closed = partial(closed_log.committed, str(three.second.path / "log"), 100)
    assert Donor("", closed, print).answer({"Want": "entries", "First": 1, "Last": 2}) == ({}, b"")


def test_a_running_node_restarts_only_with_room_and_an_intact_snapshot_on_offer(three, monkeypatch):
    three.post(10)
    for member in three.all:
        member.seal()
    table, restarts = three.own.log.segments()[0].path, []
    parts = dict.fromkeys(running.RunningNode._fields) | {"committed": three.own.committed, "restart": restarts.append}
    node = running.RunningNode(**parts | {"table_paths": lambda: [table], "can_be_spared": lambda: True})
    repairer = running.Repairer(CONFIG, str(three.own.path), 1, node, Donors(three), None, None)
    with monkeypatch.context() as patch:
        patch.setattr(running, "free_bytes", lambda path: 0)
        with pytest.raises(Unrepaired, match="no room"):
            repairer._replace_state(table)
    flip(Path(snapshot.paths(str(three.second.path / "snapshots"))[0]), 100)
    three.down.add(3)
    with pytest.raises(Unrepaired, match="intact snapshot"):
        repairer._replace_state(table)
    three.down.clear()
    repairer._replace_state(table)
    assert restarts == [table]


def test_records_that_changed_on_their_way_are_refused(three):
    three.post(10)
    for three.change in (lambda data: data[:-9] + b"x" + data[-8:], lambda data: data[: len(data) // 2], lambda _: b""):
        with pytest.raises(Unrepaired, match="not those that were asked for"):
            Donors(three).entries(5, 6)


def test_a_whole_batch_is_preferred_to_a_compacted_one(three):
    three.post(60)
    three.second.remove("a")
    three.second.seal()
    three.second.compact(0, 1)
    assert Donors(three).entries(2, 3).is_whole
    three.down.add(3)
    assert Donors(three).entries(2, 3) == (b"", False, 61)


def test_records_of_another_size_do_not_fill_a_gap(three):
    three.post(10)
    path, offset = three.own.place(4)
    flip(path, offset + 60)
    file = segment_files.read_header(str(path))
    (gap,) = segment_gaps.survey(file, 10).gaps
    assert not segment_gaps.fill(file, gap, Donors(three).entries(4, 5).records)
    assert segment_gaps.survey(file, 10).gaps == [gap]


@pytest.mark.parametrize("name", ["../identity", "/etc/passwd", "x.table", ""])
def test_only_snapshots_and_their_tables_are_given(three, name):
    with pytest.raises(BadTransfer):
        three.second.donor.answer({"Want": "stored", "Name": name, "Offset": 0})


def with_tables(three: Three, *, is_compacted: bool = True) -> Path:
    """Node 1 has snapshots of entries 22 and 42, and node 2 one of 32. Returns the file that both of node 1's need."""
    for member in three.all:
        member.say(raise_level(3))
        member.post("a", 20)
        member.say(delete_message(b"a", 5, 0))
    for member in (three.own, three.second, three.own):
        member.seal()
        three.post(10)
    if is_compacted:
        three.own.compact(0, 0)
    three.own.close()
    (table,) = three.own.path.glob("snapshots/*.table")
    flip(table, 5000)
    return table


def test_a_snapshot_of_another_member_is_used_with_the_own_log(three, tmp_path):
    with_tables(three, is_compacted=False)
    three.third.seal()
    flip(next(three.second.path.glob("snapshots/*.table")), 5000)
    assert three.repair(), "node 3 has an intact one"
    assert three.opened()[2].state_hash() == three.third.state().state_hash()


def test_a_snapshot_in_the_middle_of_a_segment_can_be_verified_and_copied(three, tmp_path):
    with_tables(three, is_compacted=False)
    assert three.repair()
    entries, recovering, state = three.opened()
    assert (entries, recovering, state.applied_index) == (three.second.entries(), incarnation.NOT_RECOVERING, 32)
    assert state.changes.is_deleted(5)
    shutil.copytree(three.own.path, tmp_path / "copy")
    for path in (three.own.path, tmp_path / "copy"):
        report = verify(str(path))
        assert (report.corrupt, report.warnings, report.last_index) == ([], [], 52)


def test_a_node_that_has_its_whole_log_does_not_wait_for_the_others(three):
    with_tables(three, is_compacted=False)
    three.down |= {2, 3}
    assert three.repair()
    assert three.opened()[0] == three.second.entries()
    assert not [*three.own.path.glob("snapshots/*")]


def test_a_snapshot_of_another_term_than_the_own_entry_is_not_taken(three, caplog):
    three.second.term = 4
    with_tables(three)
    assert not three.repair()
    assert "does not belong to this node's log" in caplog.text
    assert not (three.own.path / "incoming").exists()


def test_a_snapshot_before_the_own_older_one_is_not_taken_and_a_newer_one_is_asked_for(three):
    """Compaction may have dropped what such a snapshot refers to."""
    three.post(5)
    three.second.seal()
    table = with_tables(three)
    Path(snapshot.paths(str(three.second.path / "snapshots"))[0]).unlink()
    assert not three.repair()
    assert three.second.wanted == three.third.wanted == [27]
    assert table.exists()


def test_the_scrub_reads_each_file_once_in_a_period_also_across_restarts_and_pauses(tmp_path):
    now_ms, names, read = 10**12, [f"file {number}" for number in range(500)], []

    def run() -> None:
        schedule = ScrubSchedule(str(tmp_path), SLOTS * 1000, 1, lambda: now_ms)
        while (slot := schedule.due()) is not None:
            read.extend(name for name in names if schedule.has(slot, name))
            schedule.finish(slot)

    run()
    for _ in range(SLOTS // 4):
        now_ms += 4000
        before = len(read)
        run()
        assert len(read) - before < len(names) / 10
    assert sorted(read) == sorted(names)
    now_ms += 50 * SLOTS * 1000
    run()
    assert sorted(read) == sorted(names * 2)


def test_a_clock_that_was_set_back_does_not_put_the_scrub_off(tmp_path):
    now_ms = 10**12
    schedule = ScrubSchedule(str(tmp_path), SLOTS * 1000, 1, lambda: now_ms)
    now_ms -= 10**9
    assert schedule.due() is None
    now_ms += schedule.wait_ms()
    assert schedule.due() is not None
