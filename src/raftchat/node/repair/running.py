"""Checks suspect files and those of the scrub, and repairs the damaged ones while the node serves. In its own thread.

A suspect is a file for which some reader of this node met a checksum that does not match, or a bad sector
(`_log.suspects`).
"""

from __future__ import annotations

import contextlib
import logging
import os
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from msgspec import Struct

from raftchat._log import TERMS_SUFFIX, CorruptLog, LogError, suspects
from raftchat.common.watched_threads import note_failure
from raftchat.config import Config
from raftchat.datadir import failing_disk, found_damage, index_file, notes, segment_gaps, snapshot, table_files
from raftchat.datadir.bad_sectors import UNREADABLE, is_read_failure
from raftchat.datadir.errors import CorruptFile, StorageError
from raftchat.datadir.file_store import FileStore
from raftchat.datadir.files import free_bytes
from raftchat.datadir.ownership import snapshots_directory
from raftchat.datadir.segment_files import read_header
from raftchat.datadir.segment_gaps import Survey
from raftchat.maintenance.interfaces import Counters, Segment, Stopping
from raftchat.maintenance.io_throttle import IoThrottle
from raftchat.maintenance.repairs import Repairs, Rewrite
from raftchat.node.repair.donor import CommittedLog
from raftchat.node.repair.donors import Donors, Unrepaired
from raftchat.node.repair.new_blocks import remove_index_if_unreadable
from raftchat.node.repair.scrub import ScrubSchedule
from raftchat.search import author_indexer

log = logging.getLogger(__name__)

NOTE_NAME = "damaged"
"""Lists the damaged files. Without it, a restart would hide them until the next scrub."""
POLL_S = 1.0
RETRY_MIN_S, RETRY_MAX_S = 1.0, 600.0
"""A repair that fails is repeated after pauses that double."""
_REMEDY = "docs/admin/troubleshooting.md tells what to do if no member has an intact copy"
OnBytes = Callable[[int], None]


class RunningNode(NamedTuple):
    """What a repair needs of its node. All of it is called in the repair's thread."""

    committed: Callable[[], CommittedLog]
    table_paths: Callable[[], list[str]]
    """The files that the state's table uses now."""
    repairs: Repairs
    wake: Callable[[], None]
    """Maintenance and the indexer, after a change of `repairs`."""
    distrust_index: Callable[[int], None]
    check_upload: Callable[[str], None]
    step_down: Callable[[], object]
    can_be_spared: Callable[[], bool]
    """Whether a majority of the voters is connected, without this node."""
    restart: Callable[[str], None]
    """Restarts the node to repair this file while the log is closed. It is ignored if that has failed recently."""
    new_throttle: Callable[[], IoThrottle]


class _Damage(Struct):
    is_unreadable: bool
    """Whether the disk has failed to read the file. Unlike other damage, such an error may pass."""
    retry_s: float = 0.0
    pause_s: float = RETRY_MIN_S
    logged: str = ""
    """Why the last attempt failed."""


class Repairer:
    def __init__(
        self,
        config: Config,
        data_dir: str,
        node_id: int,
        node: RunningNode,
        donors: Donors,
        counters: Counters,
        stopping: threading.Event,
    ) -> None:
        self._config = config
        self._data_dir = data_dir
        self._node_id = node_id
        self._snapshots = snapshots_directory(data_dir)
        self._node = node
        self._donors = donors
        self._counters = counters
        self._stopping = stopping
        self._damaged: dict[str, _Damage] = {}
        self._intact_s: dict[str, float] = {}
        """When a suspect was last found intact. A reader that keeps failing must not have it read all the time."""
        self._noted = notes.read(data_dir, NOTE_NAME, list[str]) or []
        suspects.update(os.path.join(data_dir, name) for name in self._noted)

    def run(self) -> None:
        """Until `stopping` is set."""
        schedule = ScrubSchedule(
            self._data_dir, self._config.scrub_period_ms, self._node_id, lambda: time.time_ns() // 1_000_000
        )
        while not self._stopping.is_set():
            try:
                self._step(schedule)
                note_failure("")
            except Stopping:
                return
            except Exception as error:
                # The node can serve without this thread, so a failure here must not end it.
                log.exception("Checking or repairing files has failed, and is postponed")
                note_failure(f"checking the files for damage fails: {type(error).__name__}: {error}")
                self._counters.failures += 1
                self._stopping.wait(RETRY_MAX_S)

    def _step(self, schedule: ScrubSchedule) -> None:
        self._repair()
        if reported := set(map(found_damage.scrubbed_with, found_damage.take(self._data_dir))):
            for _ in self._scrub(reported.__contains__):
                self._repair()
        if (slot := schedule.due()) is None:
            self._stopping.wait(min(POLL_S, schedule.wait_ms() / 1000))
            return
        for _ in self._scrub(partial(schedule.has, slot)):
            self._repair()
        schedule.finish(slot)

    # Finding damage

    def _live(self) -> dict[str, Segment | None]:
        """The paths of the files that the node needs, with the segment for those of the log."""
        live: dict[str, Segment | None] = {segment.path: segment for segment in self._node.committed().segments}
        live |= dict.fromkeys(self._node.table_paths())
        for path in snapshot.paths(self._snapshots)[:2]:
            live[path] = None
            try:
                live |= dict.fromkeys(os.path.join(self._snapshots, table.name) for table in snapshot.tables_of(path))
            except StorageError, OSError:
                continue  # Checking the snapshot tells whether it is damaged or was replaced.
        return live

    def _scrub(self, is_due: Callable[[str], bool]) -> Iterator[None]:
        """Read the files with these names, slowly. Yields after each."""
        throttle, store = self._node.new_throttle(), FileStore(self._data_dir)

        def on_bytes(count: int) -> None:
            self._counters.scrubbed_bytes += count
            if self._stopping.wait(throttle.pause_s(count)):
                raise Stopping

        for path, segment in self._live().items():
            if is_due(os.path.basename(path)):
                if segment is not None:
                    self._check_index(segment, on_bytes)
                if path not in self._damaged:
                    self._check(path, on_bytes, from_disk=True)
                yield
        for digest in filter(is_due, store.each_hash()):
            try:
                is_intact = store.is_intact(digest, on_bytes)
            except OSError:
                is_intact = False
            if not is_intact:
                self._node.check_upload(digest)
            yield

    def _check_index(self, segment: Segment, on_bytes: OnBytes) -> None:
        path = f"{segment.path.removesuffix('.log')}.idx"
        remove_index_if_unreadable(path.removesuffix(".idx") + TERMS_SUFFIX)
        remove_index_if_unreadable(authors := author_indexer.author_index_path(segment.path))
        on_bytes(author_indexer.remove_if_damaged(authors))
        if remove_index_if_unreadable(path):
            self._node.distrust_index(segment.sequence)
        try:
            with open(path, "rb") as file:
                data = file.read()
            on_bytes(len(data))
            index_file.check(data, path, segment.segment_id)
        except FileNotFoundError:
            return
        except StorageError, OSError:
            self._node.distrust_index(segment.sequence)

    def _check(self, path: str, on_bytes: OnBytes = lambda count: None, *, from_disk: bool = False) -> bool:
        """Whether the file is intact, or no longer needed. Otherwise it is noted for repair."""
        try:
            fault = self._fault(path, on_bytes, from_disk)
        except FileNotFoundError:
            return True  # It was replaced meanwhile. `maintenance/deleted_files.py` sees to other removals.
        except CorruptFile as error:
            fault = f"{path}: {error.reason.partition(';')[0]}"
        except (LogError, StorageError) as error:
            fault = str(error)
        except OSError as error:
            fault = f"{path}: {UNREADABLE if is_read_failure(error) else f'it cannot be read: {error.strerror}'}"
        if fault:
            log.error("A file is damaged: %s", fault)
            self._damaged[path] = _Damage(is_unreadable=fault.endswith(UNREADABLE))
            self._report()
        return not fault

    def _report(self) -> None:
        self._counters.damaged_files = len(self._damaged)
        self._counters.unrepaired = next((each.logged for each in self._damaged.values() if each.logged), "")
        if (names := sorted(os.path.relpath(path, self._data_dir) for path in self._damaged)) != self._noted:
            self._noted = names
            with contextlib.suppress(OSError):
                notes.write(self._data_dir, NOTE_NAME, names)

    def _fault(self, path: str, on_bytes: OnBytes, from_disk: bool) -> str:
        if path.endswith(table_files.SUFFIX):
            table_files.verify(path, on_bytes)
        elif path.endswith(".snapshot"):
            snapshot.load(path)
            on_bytes(os.path.getsize(path))
        elif (found := self._survey(path, on_bytes, from_disk=from_disk)) is not None and found.gaps:
            return f"{path}, byte {found.gaps[0].offset}: entry {found.gaps[0].first_index}: {found.gaps[0].reason}"
        elif found is not None and found.has_bad_sector:
            return f"{path}, behind its last entry: {UNREADABLE}"
        return ""

    def _survey(self, path: str, on_bytes: OnBytes = lambda count: None, *, from_disk: bool) -> Survey | None:
        """Check a segment for damage. Return None if it is no longer part of the log."""
        committed = self._node.committed()
        segment = next((each for each in committed.segments if each.path == path), None)
        if segment is None:
            return None
        return segment_gaps.survey(read_header(path), committed.last_index(segment), on_bytes, from_disk=from_disk)

    def _gaps(self, path: str) -> Survey | None:
        """Readers see the page cache, and the next boot sees the disk. Either may be damaged alone."""
        found = self._survey(path, from_disk=False)
        if found is None or found.gaps:
            return found
        stored = self._survey(path, from_disk=True)
        # The cache still has what the disk cannot read, so even a single node can write it anew.
        return replace(found, has_bad_sector=True) if stored is not None and stored.has_bad_sector else stored

    # Repairing it

    def _repair(self) -> None:
        if not suspects and not self._damaged:
            return
        live, now_s = self._live(), time.monotonic()
        trusted_since_s = now_s - self._config.store_retry_ms / 1000
        self._intact_s = {path: at_s for path, at_s in self._intact_s.items() if at_s > trusted_since_s}
        for path in suspects - self._intact_s.keys():
            suspects.discard(path)
            if path in live and path not in self._damaged and self._check(path):
                self._intact_s[path] = now_s
                if failing_disk.retry_mapped_pages():  # A read error has passed.
                    self._node.repairs.filled += 1
                    self._node.wake()
        for path, damage in list(self._damaged.items()):
            if path not in live:
                log.info("The damaged file is replaced", extra={"path": path})
                self._node.repairs.obsolete += 1
            elif damage.retry_s <= now_s and self._attempt(path, live[path], damage):
                log.info("The damaged file is repaired", extra={"path": path})
                failing_disk.retry_mapped_pages()
                self._node.repairs.filled += 1
            else:
                continue
            del self._damaged[path]
            self._counters.repairs += 1
            self._node.wake()
        self._report()

    def _attempt(self, path: str, segment: Segment | None, damage: _Damage) -> bool:
        """Whether the file is intact now. If not, it may still be on its way to being replaced."""
        try:
            if segment is None:
                if self._is_intact_again(path):
                    return True
                self._replace_state(path)
            elif _has_unreadable_header(path):
                self._require_spared()
                self._node.restart(path)
            elif self._repair_segment(path):
                return True
        except (Unrepaired, LogError, OSError) as error:
            if str(error) != damage.logged:
                damage.logged = str(error)
                log.error("Cannot repair a file yet, will try again: %s; %s", error, _REMEDY, extra={"path": path})
        damage.retry_s, damage.pause_s = time.monotonic() + damage.pause_s, min(2 * damage.pause_s, RETRY_MAX_S)
        # Another member can serve those who need what is damaged here.
        self._node.step_down()
        return False

    def _is_intact_again(self, path: str) -> bool:
        """Whether the read error of a snapshot or table file has passed. Other damage does not, so it is not read."""
        with contextlib.suppress(LogError, StorageError, OSError):
            return self._damaged[path].is_unreadable and not self._fault(path, lambda count: None, from_disk=True)
        return False

    def _require_spared(self) -> None:
        if not self._node.can_be_spared():
            raise Unrepaired("that needs a restart, and the other voters are no majority")

    def _repair_segment(self, path: str) -> bool:
        """Repair a segment. Return True if its gaps were filled in place, and False if compaction is to replace it."""
        repairs = self._node.repairs
        if path in repairs.rewrites or (found := self._gaps(path)) is None:
            return False
        fetched = [self._donors.entries(gap.first_index, gap.last_index) for gap in found.gaps]
        self._counters.repair_bytes = self._donors.received_bytes
        fits = not found.gaps or (not found.file.revision and all(each.is_whole for each in fetched))
        # Not every disk heals a bad sector when it is written, so such a segment becomes a new file.
        if fits and not found.has_bad_sector:
            for gap, each in zip(found.gaps, fetched, strict=True):
                if not segment_gaps.fill(found.file, gap, each.records):
                    raise Unrepaired(f"the others' entries from {gap.first_index} on do not fit into this log")
            if (again := self._gaps(path)) is not None and again.gaps:
                raise Unrepaired("the file is still damaged after it was written")
            return True
        committed = self._node.committed()
        index = max(committed.commit_index, *(each.commit_index for each in fetched), found.last_index)
        repairs.want_snapshots(index)
        following = next((each for each in committed.segments if each.base_index == found.last_index + 1), None)
        if following is not None:  # Otherwise the snapshots will seal this segment first.
            fillings = [each.records for each in fetched]
            source = segment_gaps.write_compaction_source(found, fillings, read_header(following.path))
            repairs.rewrites[path] = Rewrite(source, index)
        self._node.wake()
        return False

    def _replace_state(self, path: str) -> None:
        """The file is a snapshot, or belongs to a table."""
        indexes = [snapshot.index_of(each) for each in snapshot.paths(self._snapshots)[:2]]
        tables = self._node.table_paths()
        if path not in tables:
            # The state in memory is whole, so two new snapshots make the file obsolete.
            self._node.repairs.want_snapshots(max(indexes, default=0) + 1)
            self._node.wake()
            return
        # This node still serves, and may not get through a start. So it restarts only if the repair is sure to work.
        self._require_spared()
        if free_bytes(self._data_dir) < 2 * sum(map(os.path.getsize, tables)):
            raise Unrepaired("the disk has no room for another member's table")
        offers = self._donors.snapshots(min(indexes, default=1), self._node.committed().commit_index, checked=True)
        if not any(offer.name for offer in offers):
            raise Unrepaired("no other member offers an intact snapshot")
        self._node.restart(path)


def _has_unreadable_header(path: str) -> bool:
    try:
        read_header(path)
    except CorruptLog as error:
        return error.reason == UNREADABLE
    return False
