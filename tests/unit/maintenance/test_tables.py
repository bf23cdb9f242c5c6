"""The table's rows leave memory for files, the files stay few, and removed rows leave the disk in time."""

from __future__ import annotations

import errno
import math
import os
from itertools import pairwise
from pathlib import Path

import pytest

from raftchat import _log
from raftchat.chat import vacuum
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import remove_room
from raftchat.chat.retention.policy import Policy
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot, table_files
from raftchat.maintenance import tables
from raftchat.maintenance.tables import merge_start
from tests.support.storage.store import Store, again, open_store, set_policy, small_config
from tests.unit.maintenance.edits import edit, say


def upgraded(path: Path, **changes: int) -> Store:
    store = open_store(path, small_config(**{"table_memory_max_bytes": 0, "table_merge_step_bytes": 1} | changes))
    store.owner.append(_log.pack(*raise_level(3)))
    return store


def talk(store: Store, seals: int, room: str = "r") -> None:
    for _ in range(seals):
        for _ in range(5):
            edit(store, say(store, "old", room), "new", room)
        store.owner.roll()
        store.rounds(4, ms=100)


def files(store: Store) -> list[Path]:
    return sorted((store.path / "snapshots").glob("*.table*"))


def newest(store: Store) -> ChatState:
    return ChatState.decode(*snapshot.load_state(store.owner.taken[-1].path))


def test_files_stay_few_and_each_row_is_rewritten_a_logarithmic_number_of_times() -> None:
    sizes, written = [], 0
    for count in range(1, 5000):
        sizes.append(1)
        if (start := merge_start(sizes)) is not None:
            sizes[start:] = [sum(sizes[start:])]
            written += sizes[-1]
        assert len(sizes) <= 1 + math.log(count, 4) + 1
    assert written <= 5000 * 3 * math.log(5000, 4)


@pytest.mark.slow
def test_a_snapshot_names_files_that_hold_its_rows_and_unnamed_files_go(tmp_path: Path) -> None:
    store = upgraded(tmp_path)
    talk(store, 12)
    assert store.upkeep.counters.table_merges
    assert store.state.table.memory_bytes == 0
    assert newest(store).state_hash() == store.state.state_hash()
    assert store.state.changes.count_between(0, 10**6) == 60
    store.rounds(40, ms=1000)
    named = {table.name for path in snapshot.paths(str(tmp_path / "snapshots")) for table in snapshot.tables_of(path)}
    assert {file.name for file in files(store)} == named
    for file in files(store):
        table_files.verify(str(file))
    expected, store = store.state.state_hash(), again(store)
    store.rounds(1)
    assert store.state.state_hash() == expected


def test_few_changes_travel_in_the_snapshot_itself(tmp_path: Path) -> None:
    store = upgraded(tmp_path, table_memory_max_bytes=100_000)
    talk(store, 3)
    assert not files(store)
    assert newest(store).state_hash() == store.state.state_hash()


def test_below_level_3_no_snapshot_needs_a_file(tmp_path: Path) -> None:
    store = open_store(tmp_path, small_config(table_memory_max_bytes=0))
    talk(store, 3)
    assert not files(store)


def test_many_changes_bring_a_snapshot_before_the_segment_is_full(tmp_path: Path) -> None:
    store = upgraded(tmp_path, table_changes_max=30, delete_grace_ms=10**7, segment_size_bytes=1 << 20)
    talk(store, 2)
    store.rounds(8, ms=5000)
    number, taken = say(store, "old"), len(store.owner.taken)
    for count in (2, 8):
        assert len(store.owner.taken) == taken
        for _ in range(count):
            edit(store, number, "new")
        store.rounds(4, ms=5000)
    assert len(store.owner.taken) == taken + 1


@pytest.mark.slow
@pytest.mark.parametrize("quiet_graces", [0, *(pytest.param(n, marks=pytest.mark.deep) for n in (10, 16, 50))])
def test_removed_rows_leave_the_disk_within_24_grace_periods(tmp_path: Path, quiet_graces: int) -> None:
    store = upgraded(tmp_path, table_memory_max_bytes=2000, delete_grace_ms=60_000, roll_interval_ms=1000)
    talk(store, 8, "a-secret-room")
    talk(store, 4)
    store.rounds(quiet_graces * 6, ms=10_000)
    assert any(b"a-secret-room" in file.read_bytes() for file in files(store))
    store.owner.append(_log.pack(*remove_room(b"a-secret-room")))
    store.rounds(24 * 12, ms=5000)
    assert not any(b"a-secret-room" in file.read_bytes() for file in files(store))
    assert store.state.changes.count_between(0, 10**6) == 20
    counters = store.upkeep.counters
    done = counters.table_merges, counters.snapshots
    store.rounds(60, ms=60_000)
    assert (counters.table_merges, counters.snapshots) == done, "then it rests"


def test_removed_rows_leave_an_idle_node_s_disk_after_their_file_could_not_be_written_for_a_while(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(writer: table_files.Writer, data: bytes) -> None:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    store = upgraded(tmp_path, table_memory_max_bytes=0, delete_grace_ms=60_000, roll_interval_ms=1000)
    talk(store, 1, "a-secret-room")
    store.rounds(10, ms=30_000)
    assert any(b"a-secret-room" in file.read_bytes() for file in files(store))
    with monkeypatch.context() as patch:
        patch.setattr(table_files.Writer, "write", fail)
        store.owner.append(_log.pack(*remove_room(b"a-secret-room")))
        store.rounds(50, ms=30_000)
    store.rounds(30, ms=30_000)
    assert not any(b"a-secret-room" in file.read_bytes() for file in files(store))


def test_many_rows_from_before_level_3_leave_memory_soon_after_its_rise(tmp_path: Path) -> None:
    config = small_config(
        table_memory_max_bytes=0, table_changes_max=30, delete_grace_ms=10**7, segment_size_bytes=1 << 20
    )
    store = open_store(tmp_path, config)
    talk(store, 3)
    store.rounds(8, ms=5000)
    store.owner.append(_log.pack(*raise_level(3)))
    store.rounds(4, ms=5000)
    assert store.state.table.runs
    assert store.state.table.memory_bytes == 0


def test_a_snapshot_does_not_wait_for_a_file_that_cannot_be_written(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(writer: table_files.Writer, data: bytes) -> None:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    store = upgraded(tmp_path)
    talk(store, 1)
    before = files(store)
    monkeypatch.setattr(table_files.Writer, "write", fail)
    talk(store, 2)
    assert files(store) == before
    assert newest(store).state_hash() == store.state.state_hash()


def test_no_merge_begins_without_space_and_it_follows_once_there_is_some(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = upgraded(tmp_path, ballast_segments=0)
    with monkeypatch.context() as patch:
        patch.setattr(store.files, "free_bytes", lambda: 3 * store.config.segment_size_bytes)
        talk(store, 4)
    assert not store.upkeep.counters.table_merges
    assert store.upkeep.due_ms < math.inf
    store.rounds(5, ms=1000)
    assert len(store.state.table.runs) == 1


@pytest.mark.deep
def test_damage_postpones_merges_and_compaction_and_is_not_blamed_on_a_segment(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    store = upgraded(tmp_path)
    for number in [say(store, "old") for _ in range(1000)]:
        edit(store, number, "new")
    store.owner.roll()
    store.rounds(1)
    damaged = Path(store.state.table.runs[0].path)
    with damaged.open("r+b") as file:
        file.seek(4096)  # The first page is about the oldest messages, which no new entry needs.
        file.write(b"rot")
    for _ in range(4):
        for _ in range(150):
            last = edit(store, say(store, "old", "z"), "new", "z")
        store.owner.roll()
        store.rounds(10, ms=1000)
    assert store.owner.taken[-1].index >= last
    errors = [record.getMessage() for record in caplog.records if record.levelname == "ERROR"]
    assert sorted(error.partition(":")[0] for error in errors) == [
        "A file of the table is damaged, and is no longer merged",
        "The compaction waits, as the table is damaged",
    ]
    assert all(damaged.name in error and "restore" in error for error in errors)


def test_the_references_of_a_snapshot_are_loaded_without_its_accounts(tmp_path: Path) -> None:
    store = upgraded(tmp_path)
    store.owner.append(_log.pack(*register("zoe", "hash")))
    talk(store, 3)
    path, whole = store.owner.taken[-1].path, newest(store)
    kept = store.files.kept(path)
    assert kept.floors == whole.rooms.floors() != {}
    assert list(kept.changes.all()) == list(whole.changes.all()) != []
    assert whole.accounts.by_id
    assert not ChatState.decode(*snapshot.load_state(path), only_rooms=True).accounts.by_id


def with_secret(store: Store) -> set[str]:
    return {file.name for file in files(store) if b"a-secret-room" in file.read_bytes()}


@pytest.mark.slow
def test_removed_rows_leave_an_idle_node_that_restarts_between_the_two_snapshots_after_their_merge(
    tmp_path: Path,
) -> None:
    store = upgraded(tmp_path, table_memory_max_bytes=2000, delete_grace_ms=60_000, roll_interval_ms=1000)
    talk(store, 8, "a-secret-room")
    talk(store, 4)
    store.owner.append(_log.pack(*remove_room(b"a-secret-room")))
    while with_secret(store) & {table.name for table in snapshot.tables_of(store.owner.taken[-1].path)}:
        store.rounds(1, ms=15_000)
    assert with_secret(store)
    store = again(store)
    store.rounds(16, ms=15_000)
    assert not with_secret(store)


@pytest.mark.slow
def test_removed_rows_leave_the_disk_in_time_after_the_clock_was_a_year_ahead(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def append_without_going_back_in_time(records: bytes) -> tuple[int, int]:
        indexes = owner.log.append(records, owner.term, owner.log.last_time_ms)
        owner.commit()
        return indexes

    store = upgraded(tmp_path, table_memory_max_bytes=2000, delete_grace_ms=60_000, roll_interval_ms=1000)
    owner, year_ms = store.owner, 365 * 86_400_000
    store.clock.wall_offset_ms += year_ms
    talk(store, 1, "a-secret-room")
    talk(store, 8)
    assert with_secret(store)
    store.clock.wall_offset_ms -= year_ms
    monkeypatch.setattr(owner, "append", append_without_going_back_in_time)
    owner.append(_log.pack(*remove_room(b"a-secret-room")))
    store.rounds(24 * 12, ms=5000)
    assert not with_secret(store)


@pytest.mark.slow
def test_small_files_are_merged_while_there_is_no_space_to_merge_the_largest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    store, room = upgraded(tmp_path, ballast_segments=0, table_merge_step_bytes=1 << 20), "r" * 100
    for _ in range(600):
        edit(store, say(store, "old", room), "new", room)
    store.owner.roll()
    store.rounds(6, ms=100)
    size_bytes = store.upkeep.counters.table_bytes
    monkeypatch.setattr(store.files, "free_bytes", lambda: size_bytes)
    talk(store, 60, room)
    assert len(store.state.table.runs) <= 6
    assert store.state.table.memory_bytes == 0
    assert sum("too little free space to merge" in message for message in caplog.messages) == 1


@pytest.mark.slow
def test_expiring_edits_have_their_segment_rewritten_only_once_in_a_sweep_period(tmp_path: Path) -> None:
    store = upgraded(tmp_path, delete_grace_ms=60_000, roll_interval_ms=1000, segment_size_bytes=1 << 17)
    for _ in range(40):
        edit(store, say(store, "old"), "new")
        store.post("kept", 10)
    set_policy(store, Policy(max_messages=40), b"r")
    store.owner.roll()
    store.rounds(60, ms=30_000)
    before = store.opened.log.segments()[0].revision
    for _ in range(20):
        say(store, "pushes the oldest out")
        store.rounds(6, ms=10_000)
    assert store.opened.log.segments()[0].revision == before + 1


@pytest.mark.slow
@pytest.mark.parametrize(("policy", "left"), [(Policy(max_messages=7), 7), (Policy(max_rooms=1), 30)])
def test_retention_removes_messages_with_rows_in_steps(tmp_path: Path, policy: Policy, left: int) -> None:
    store = upgraded(tmp_path, retention_messages_max=8)
    for room in "abcd":
        talk(store, 1, room)
    talk(store, 6)
    counts = [store.state.rooms.message_count]
    set_policy(store, policy)
    for _ in range(20):
        store.rounds(1, ms=5000)
        counts.append(store.state.rooms.message_count)
    assert max(before - after for before, after in pairwise(counts)) <= 8
    assert counts[-1] == left == len(list(store.state.changes.of_room(b"r")))


@pytest.mark.slow
def test_retention_waits_for_a_snapshot_while_its_removals_fill_memory(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    store = upgraded(tmp_path, retention_messages_max=8, table_changes_max=10, roll_interval_ms=60_000)
    talk(store, 8)
    monkeypatch.setattr(tables, "CROWDED_BYTES", 0)
    set_policy(store, Policy(max_messages=1))
    store.rounds(10, ms=1000)
    assert store.state.rooms.message_count == 40 - 8
    store.rounds(30, ms=60_000)
    assert store.state.rooms.message_count == 1


def test_the_leader_vacuums_in_steps_and_the_next_one_goes_on(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    store = upgraded(tmp_path, vacuum_step_rows=4)
    store.owner.append(_log.pack(*raise_level(4)))
    talk(store, 6)
    say(store, "stays", "other")
    store.owner.append(_log.pack(*remove_room(b"r")))
    store.owner.leads = False
    for _ in range(3):
        say(store, "stays", "other")
        store.owner.roll()
        store.rounds(10, ms=5000)
    assert newest(store).dead.messages.keys() == {b"r"}
    assert not any(b'"new"' in path.read_bytes() for path in (tmp_path / "log").iterdir()), "erasure does not wait"
    store, counts = again(store), [30]
    for _ in range(20):
        store.rounds(1)
        counts.append(store.state.changes.count_between(0, 10**6))
    assert {before - after for before, after in pairwise(counts)} == {0, 2}
    assert (counts[-1], bool(store.state.dead)) == (0, False)


@pytest.mark.parametrize("why", ["waits for a snapshot", "cannot write to the log"])
def test_a_vacuum_that_makes_no_step_for_a_minute_is_reported(tmp_path, monkeypatch, why):
    monkeypatch.setattr(vacuum, "FIRST_STEP_ROWS", 0)
    store = upgraded(tmp_path)
    store.owner.append(_log.pack(*raise_level(4)))
    talk(store, 1)
    store.owner.append(_log.pack(*remove_room(b"r")))
    counters, store.owner.takes_proposals = store.upkeep.counters, "snapshot" in why
    with monkeypatch.context() as patched:
        patched.setattr(tables.Tables, "is_crowded", lambda *_: "snapshot" in why)
        store.rounds(3, ms=15_000)
        assert (counters.vacuum_backlog, counters.stuck) == (1, "")
        store.rounds(3, ms=15_000)
        assert why in counters.stuck
    store.owner.takes_proposals = True
    store.rounds(3)
    assert (counters.vacuum_backlog, counters.stuck) == (0, "")
