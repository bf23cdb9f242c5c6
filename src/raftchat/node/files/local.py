"""This node's files: stores and serves them for other threads, and cleans up in the maintenance thread."""

from __future__ import annotations

import errno
import logging
import threading
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import wait
from math import inf
from typing import IO, Any

from raftchat._log import CorruptLog
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.datadir import table_files
from raftchat.datadir.deallocation import STEP_BYTES, freed_in_steps
from raftchat.datadir.file_store import FileStore
from raftchat.ipc.cluster_time import boot_ms, wall_ms
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.inventory import Inventory
from raftchat.node.files.puller import Puller, Sources

log = logging.getLogger(__name__)

_KEEP_WAIT_S = 0.4
"""A request to keep files waits this long for their fetches, then answers FETCHING."""
_CONFIRM_INTERVAL_MS = 1_000
_DELETING_MAX_MS = 500
"""Time for deleting in one maintenance round."""
_WALKING_MAX_MS = 50
"""Time for comparing everything in one round."""
_WALK_RETRY_MS = 1_000
_NOT_OPENED = (errno.ENOENT, errno.EMFILE, errno.ENFILE, errno.ENOMEM, errno.EACCES)
"""These errors of a directory's flush come from opening it, and lose nothing."""


class LocalFiles:
    def __init__(
        self,
        config: Config,
        data_dir: str,
        sources: Sources,
        commit_index: Callable[[], int],
        confirm: Callable[[], None],
    ) -> None:
        """`confirm()` asks the leader for a read index, and passes it to `inventory.confirmed`."""
        self._config = config
        self._confirm = confirm
        self._sources = sources
        self.store = FileStore(data_dir, config.file_reserve_bytes)
        self.inventory = Inventory(config, self.store, boot_ms())
        self.puller = Puller(self.store, self.inventory, sources, commit_index, self.place)
        self.wake: Callable[[], None] = lambda: None
        """Asks for a maintenance round."""
        self.shrink_cache: Callable[[ChatState, float], float] = lambda state, now_ms: inf
        """Part of each round. Returns when it has to go on."""
        self.time_ms: Callable[[], int] = wall_ms
        """The cluster's time of day."""
        self.on_flush_failed: Callable[[OSError], object] = lambda error: None
        """Has to end the process. Called in any thread."""
        self._flush_error: OSError | None = None
        self._flushing = threading.Lock()
        self._count = self._size_bytes = 0
        self._shown = 0, 0
        self._failure = ""
        self._damaged_tables: set[str] = set()
        self._offset_ms = self._scan_ms = self._check_ms = self._confirm_ms = self._retry_ms = -inf
        self._is_scarce = self._has_temporary = False

    # In any thread. Only `status` never blocks.

    def status(self) -> dict[str, Any]:
        inventory = self.inventory
        index, missing = inventory.checked_index, inventory.missing
        arriving = sum(digest not in missing for digest in self.puller.fetching.copy())
        is_whole = missing.is_whole
        count = len(missing.wanted) + missing.unlisted + len(missing.gone) + arriving
        failure = self._failure or (self.puller.failure if missing.wanted else "")
        return {
            "Count": self._count,
            "Bytes": self._size_bytes,
            "Missing": count if index is not None and (count or is_whole) else None,
            "Gone": len(missing.gone),
            "GoneOfMessages": inventory.count_gone_of_messages(),
            "Unused": max(0, len(inventory.surplus) - len(inventory.evicted)),
            "CheckedIndex": index or 0,
            "CompleteIndex": inventory.complete_index,
            "FetchedBytes": self.puller.fetched_bytes,
            **({"Error": failure} if failure else {}),
        }

    def place(self, temporaries: Mapping[str, str]) -> None:
        """Rename flushed files, given as {digest: temporary path}, and flush the directory once. Raises OSError."""
        for digest, temporary in temporaries.items():
            self.inventory.promise(digest, boot_ms())
            self.store.place(temporary, digest)
        self._sync()
        for digest in temporaries:
            self.inventory.arrived(digest)
        self.wake()

    def _sync(self) -> None:
        """A second flush may succeed although the names are not on the disk, so the first failure is final."""
        with self._flushing:
            if self._flush_error is not None:
                raise self._flush_error
            try:
                self.store.sync()
            except OSError as error:
                if error.errno not in _NOT_OPENED:
                    self._flush_error = error
                    self.on_flush_failed(error)
                raise

    def keep(self, digests: Sequence[str], source: int) -> Holding:
        """Promise to keep these files, and fetch the missing ones, from `source` if it has them. Raises OSError."""
        lacking = [digest for digest in digests if not self.inventory.promise(digest, boot_ms())]
        done, running = wait([self.puller.fetch(digest, source) for digest in lacking], _KEEP_WAIT_S)
        holding = max([Holding.FETCHING if running else Holding.STORED, *(fetch.result() for fetch in done)])
        if holding is Holding.STORED:
            self._sync()  # Another thread, or an earlier process, may have renamed a file without flushing yet.
        return holding

    def open(self, digest: str) -> IO[bytes] | None:
        if self.inventory.has(digest):
            return open(self.store.path(digest), "rb", buffering=0)
        self.inventory.recheck(digest)  # This node may not know yet that it lacks the file.
        self.wake()
        return None

    def check(self, digest: str) -> None:
        """Have a file fetched again if it is damaged or has disappeared."""
        try:
            is_damaged = self.inventory.has(digest) and not self.store.is_intact(digest)
        except OSError:
            is_damaged = self.store.has(digest)
        if is_damaged:
            log.error("A file is damaged: fetching it from another member", extra={"path": self.store.path(digest)})
            self.inventory.damaged.add(digest)
        self.inventory.recheck(digest)
        self.wake()

    # In the maintenance thread

    def round(self, state: ChatState) -> float:
        """Returns when the next round is due even without a commit."""
        now_ms = boot_ms()
        if now_ms >= self._retry_ms:
            try:
                due_ms = self._round(state, now_ms)
            except OSError as error:
                log.warning("Cannot clean up files: %s", error)
                self._failure = str(error)
                self._retry_ms = now_ms + self._config.store_retry_ms
            except CorruptLog as error:
                if error.path not in self._damaged_tables:
                    self._damaged_tables.add(error.path)
                    log.error("Not all files are checked, as the table is damaged: %s", table_files.explained(error))
                return now_ms  # The step that met the damage is not repeated.
            else:
                self._failure = ""
                return due_ms
        return self._retry_ms

    def _round(self, state: ChatState, now_ms: float) -> float:
        config, inventory = self._config, self.inventory
        time_ms = self.time_ms()
        # The expiry times of unposted uploads were computed before the clock was set.
        was_time_set = abs(time_ms - now_ms - self._offset_ms) > config.clock_leap_max_ms
        if scans := now_ms >= self._scan_ms or was_time_set:
            self._offset_ms = time_ms - now_ms
            self._scan_ms = now_ms + config.file_scan_interval_ms
        shown = len(state.files.references), state.files.pictures_revision
        is_news, self._shown = scans or state.files.changed != set() or shown != self._shown, shown
        inventory.follow(state, now_ms, time_ms, scarce=self._is_scarce, everything=scans)
        while (walks_on := inventory.walk()) and boot_ms() - now_ms < _WALKING_MAX_MS:
            pass
        while (cache_ms := self.shrink_cache(state, now_ms)) <= now_ms and boot_ms() - now_ms < _WALKING_MAX_MS:
            pass
        self._count, self._size_bytes = state.files.references.files, state.files.references.size_bytes
        fetch_ms = self._fetch_missing(state, now_ms)
        # Storing a file sets the time by this node's clock, which may be behind the log's.
        if is_news or wall_ms() < state.applied_time_ms:
            self.store.note_entries(state.applied_time_ms)
        if now_ms >= self._check_ms:
            self._check_ms = now_ms + config.store_retry_ms
            self._has_temporary = self.store.remove_abandoned()
            self._is_scarce = bool(inventory.surplus) and not self.store.has_space(config.upload_max_bytes)
        for digest in inventory.deletable():
            with freed_in_steps(self.store.path(digest), self._pause):
                inventory.delete(digest)
            if boot_ms() - now_ms > _DELETING_MAX_MS:
                return now_ms
        if now_ms >= max(inventory.due_ms, self._confirm_ms):
            self._confirm_ms = now_ms + _CONFIRM_INTERVAL_MS
            self._confirm()
        look_ms = self._check_ms if inventory.surplus or self._has_temporary else inf
        walk_ms = now_ms if walks_on else now_ms + _WALK_RETRY_MS if inventory.is_walking else inf
        return min(self._scan_ms, walk_ms, cache_ms, look_ms, fetch_ms, max(inventory.due_ms, self._confirm_ms))

    def _fetch_missing(self, state: ChatState, now_ms: float) -> float:
        """Start to fetch missing files, or return when to try again.

        A node with a bucket first catches up with the log, whose later entries record that most files are there.
        """
        if self.inventory.missing.wanted and self.puller.from_bucket and self._sources.is_in_past(state.applied_index):
            return now_ms + self._config.store_interval_ms
        self.puller.catch_up()
        return inf

    def _pause(self) -> bool:
        time.sleep(STEP_BYTES / self._config.unlink_rate_max_bytes_per_s)
        return False
