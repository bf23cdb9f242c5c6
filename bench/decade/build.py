"""Builds a node's data directory from the records of `team.py`.

    python -m bench.decade.build FOLDER --shifts 10000

The records go into a real log, and the node's own maintenance applies them, writes snapshots, merges and compacts, on a
simulated clock. Only the last days run with the default settings. Before, the grace period is months, or the build
would repeat each day's full merge 3,650 times.
"""

from __future__ import annotations

import dataclasses
import gc
import json
import os
import shutil
import time
from dataclasses import dataclass, field
from pathlib import Path
from random import Random

import click

from bench.decade import team
from bench.decade.team import DAY_MS, SHIFT_MS, Shown, Team
from raftchat import _log
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.direct import new_key, open_direct
from raftchat.config import MIB, Config
from raftchat.datadir import incarnation, ownership, run_mark
from raftchat.datadir.file_store import FileStore
from raftchat.search.indexer import Extent, Indexer
from tests.support.nodes.cluster import HOST, free_port
from tests.support.storage.store import Clock, Store, open_store

_UNTHROTTLED = {"compaction_rate_max_bytes_per_s": 1 << 40, "unlink_rate_max_bytes_per_s": 1 << 40}
_EARLY = Config(
    delete_grace_ms=90 * DAY_MS, table_changes_max=1 << 21, table_merge_step_bytes=256 * MIB, **_UNTHROTTLED
)
_LATE = Config(**_UNTHROTTLED)
_LATE_SHIFTS = 4
_LATE_ROUND_MS = 1_200_000
_SAMPLED_SHIFTS, _SAMPLES_PER_SHIFT = 100, 30
_PROGRESS_INTERVAL_S = 20
_BYTES_PER_SHIFT = 1_500_000


@dataclass
class History:
    """What a measurement has to know of a directory. It is kept beside it."""

    folder: Path
    shifts: int
    peer_url: str
    progress_id: int = 0
    last_index: int = 0
    samples: list[Shown] = field(default_factory=list)
    removed_rooms: list[str] = field(default_factory=list)
    deleted_people: list[int] = field(default_factory=list)
    """These two are changed by measurements."""

    @property
    def data_dir(self) -> Path:
        return self.folder / "raft-chat-1"

    def save(self) -> None:
        (self.folder / "history.json").write_text(json.dumps(dataclasses.asdict(self) | {"folder": None}))


def history_in(folder: Path, shifts: int, kind: type[Team] = Team) -> History:
    """The one that an earlier run has completed there, or a new one."""
    if (saved := folder / "history.json").exists():
        return History(**json.loads(saved.read_text()) | {"folder": folder})
    history = History(folder, shifts, f"http://{HOST}:{free_port()}")
    shutil.rmtree(history.data_dir, ignore_errors=True)
    history.data_dir.mkdir(parents=True)
    assert shutil.disk_usage(folder).free > shifts * _BYTES_PER_SHIFT, f"{shifts * _BYTES_PER_SHIFT:,} bytes are needed"
    _Builder(history, kind).run()
    history.save()
    return history


def linked_copy(history: History, folder: Path) -> History:
    """One that may be ruined. It shares the uploaded files, which never change."""
    copy = dataclasses.replace(history, folder=folder)

    def link_or_copy(source: str, target: str) -> None:
        (os.link if Path(source).parent.name == "files" else shutil.copy2)(source, target)

    shutil.copytree(history.data_dir, copy.data_dir, copy_function=link_or_copy)
    incarnation.trust(str(copy.data_dir))
    run_mark.remove(str(copy.data_dir))
    copy.save()
    return copy


def add_direct_rooms(history: History, total: int) -> None:
    """Each new one gets two messages."""
    clock, random = Clock(), Random(1)
    clock.wall_offset_ms = round(time.time() * 1000 - clock.now_ms)
    store = open_store(history.data_dir, _LATE, clock, urls=[history.peer_url])
    store.upkeep.round()
    state = store.state
    accounts = list(state.accounts.by_id.values())
    while (left := total - len(state.directs.people)) > 0:
        pairs = {tuple(sorted(random.sample(range(len(accounts)), 2))) for _ in range(min(left, 1000))}
        records = []
        for people in ([accounts[number] for number in pair] for pair in sorted(pairs)):
            if state.directs.key_of(ids := [each.id for each in people]) is None:
                records.append(_log.pack(*open_direct(key := new_key(random.randbytes), ids)))
                records += (_log.pack(_log.KIND_POST, key, encode_post(each.name, "hello " * 20)) for each in people)
        if records:
            store.owner.append(b"".join(records))
            store.upkeep.round()
    store.owner.roll()
    store.upkeep.round()
    store.close()


class _Builder:
    def __init__(self, history: History, kind: type[Team]) -> None:
        self._history = history
        ownership.bootstrap(str(history.data_dir), 1, [history.peer_url])
        self._files = FileStore(history.data_dir)
        self._files.create()
        self._team = kind(history.shifts, self._store_file)
        self._clock = Clock()
        self._clock.wall_offset_ms = round(time.time() * 1000 - history.shifts * SHIFT_MS - self._clock.now_ms)
        self._store = self._open(_EARLY)
        self._told_s = self._began_s = time.monotonic()

    def _open(self, config: Config) -> Store:
        self._is_late = config is _LATE
        config = dataclasses.replace(config, segment_size_bytes=self._team.segment_size_bytes)
        return open_store(self._history.data_dir, config, self._clock, urls=[self._history.peer_url])

    def _store_file(self, digest: str, content: bytes) -> None:
        fd = os.open(self._files.path(digest), os.O_WRONLY | os.O_CREAT, 0o600)
        os.write(fd, content)
        os.close(fd)

    def run(self) -> None:
        history = self._history
        self._apply(self._team.founding(self._store.opened.log.last_index + 1))
        for shift in range(1, history.shifts + 1):
            if shift == max(1, history.shifts - _LATE_SHIFTS + 1):
                self._store.close()
                self._store = self._open(_LATE)
            self._pass_time(SHIFT_MS)  # First, because maintenance may append entries.
            records, shown = self._team.shift(self._store.opened.log.last_index + 1)
            if shift == 1 or shift % max(1, history.shifts // _SAMPLED_SHIFTS) == 0:
                history.samples += shown[:: len(shown) // _SAMPLES_PER_SHIFT]
            self._apply(records)
            self._tell(f"shift {shift:,}")
        self._team.check_counts(self._store.state)
        self._index_for_search()
        history.progress_id, history.last_index = self._team.progress_id, self._store.state.applied_index
        self._store.close()
        self._tell("done", now=True)

    def _apply(self, records: bytes) -> None:
        store = self._store
        first, last = store.opened.log.append(records, store.owner.term, self._clock.wall_ms())
        store.owner.commit_index = last
        store.upkeep.round()
        assert not any(refusals := list(map(store.state.refusal, range(first, last + 1)))), set(refusals)
        assert not store.upkeep.counters.failures

    def _pass_time(self, span_ms: int) -> None:
        """With the default settings, maintenance does all that falls due meanwhile."""
        clock, upkeep = self._clock, self._store.upkeep
        end_ms = clock.now_ms + span_ms
        while self._is_late and clock.now_ms < end_ms:
            upkeep.round()
            wait_ms = _LATE.store_interval_ms if upkeep.due_ms <= clock.now_ms else _LATE_ROUND_MS
            clock.now_ms = min(end_ms, clock.now_ms + wait_ms)
            self._tell("the last days")
        clock.now_ms = end_ms

    def _index_for_search(self) -> None:
        self._store.owner.commit()
        view, indexer = self._store.owner.view(), Indexer(_LATE)
        extent = Extent(view.segments, view.commit_index, view.active_used_bytes)
        while indexer.step(extent):
            self._tell("indexing for search")

    def _tell(self, what: str, *, now: bool = False) -> None:
        if now or time.monotonic() - self._told_s >= _PROGRESS_INTERVAL_S:
            self._told_s, state = time.monotonic(), self._store.state
            print(
                f"{self._history.shifts:,} shifts, {what}: {state.rooms.message_count:,} messages, "
                f"a table of {sum(run.size_bytes for run in state.table.runs) / MIB:,.0f} MiB, "
                f"{self._told_s - self._began_s:,.0f} s, {time.process_time():,.0f} s of CPU",
                flush=True,
            )


@click.command()
@click.argument("folder", type=click.Path(path_type=Path))
@click.option("--shifts", type=int, default=team.SHIFTS, show_default=True, help="The default is ten years.")
def main(folder: Path, shifts: int) -> None:
    """Build a history in FOLDER, unless it has one."""
    gc.set_threshold(_LATE.gc_threshold_objects)
    history_in(folder.resolve(), shifts)


if __name__ == "__main__":
    main()
