"""Checks the disk space for an incoming snapshot, which lies beside the log until it is installed.

The log has priority: if it runs out of space, the received files are deleted.
"""

from __future__ import annotations

import contextlib
import logging
from collections.abc import Callable

from raftchat.common.units import format_size
from raftchat.config import Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.datadir.incoming import Incoming

log = logging.getLogger(__name__)

RESERVE_SEGMENTS = 3
"""Space that stays free: two segments for the log meanwhile, and one to continue after the snapshot."""
INDEX_SHARE = 8
"""An index takes at most about 1/8 of its segment's size: 8 bytes for a post of 80 or more."""
DISK_CHECKS_MAX = 3
"""Without space, ask the sender again after this many disk checks (twice a minute): its snapshot may have shrunk."""


class NoSpace(Exception):
    """The snapshot does not fit on the disk. The message is for the user, with the remedy."""


class SnapshotSpace:
    def __init__(
        self,
        config: Config,
        incoming: Incoming,
        free_bytes: Callable[[], int],
        own_bytes: Callable[[], int] = lambda: 0,
    ) -> None:
        """`free_bytes()`: free disk space. `own_bytes()`: size of the log and its snapshots. Both raise OSError."""
        self._own_bytes = own_bytes
        self._incoming = incoming
        self._free_bytes = free_bytes
        self._reserve_bytes = RESERVE_SEGMENTS * config.segment_size_bytes
        self._retry_s = config.transfer_retry_ms / 1000
        self._check_s = config.store_retry_ms / 1000
        self._quick_tries = config.transfer_attempts_max
        self._tries = 0
        self._needed_bytes = 0

    def available_bytes(self) -> int | None:
        """Bytes available for a snapshot's files, including those received. None: the disk cannot be queried."""
        try:
            return self._usable_bytes() * INDEX_SHARE // (INDEX_SHARE + 1)
        except OSError:
            return None

    def require(self, snapshot_bytes: int) -> None:
        """`snapshot_bytes`: the size of all its files, including those received. Raises NoRoom, OSError."""
        self._needed_bytes = snapshot_bytes + snapshot_bytes // INDEX_SHARE
        if not self._fits():
            remedy = "make room there, or give this node a larger disk (docs/admin/troubleshooting.md)"
            if self._fits_without_log():
                remedy = "the local log will be deleted to make room"
            raise NoSpace(
                f"there is no room for it: it takes {format_size(self._needed_bytes)} beside the log, and the "
                f"disk of {self._incoming.data_dir} has {format_size(self._usable_bytes())} for it. There may be "
                f"less to send soon; if not, {remedy}"
            )
        self._tries = 0

    def _usable_bytes(self, own_bytes: int = 0) -> int:
        # Received files count as space: they belong to the snapshot, or are deleted when it is fetched.
        return max(0, self._free_bytes() + self._incoming.size_bytes() + own_bytes - self._reserve_bytes)

    def _fits(self) -> bool:
        return self._usable_bytes() >= self._needed_bytes

    def _fits_without_log(self) -> bool:
        return self._usable_bytes(self._own_bytes()) >= self._needed_bytes

    def should_discard_log(self) -> bool:
        """Whether to delete the log to make space. Only after some attempts, since the shortage may pass."""
        with contextlib.suppress(OSError):
            return self._tries >= self._quick_tries and self._fits_without_log()
        return False

    def pause(self, error: Exception, wait: Callable[[float], bool]) -> None:
        """Wait after an attempt that failed with `error`. `wait(seconds)` returns whether the fetch was cancelled."""
        if not isinstance(error, NoSpace) and not (isinstance(error, OSError) and error.errno in DISK_FULL):
            wait(self._retry_s)
            return
        self._free_space_for_log()
        self._tries += 1
        if self._tries <= self._quick_tries:
            # After this many requests the leader sends entries instead, if its log has them.
            wait(self._retry_s)
            return
        for _ in range(DISK_CHECKS_MAX):
            if wait(self._check_s) or self._may_fit():
                return
            self._free_space_for_log()

    def _may_fit(self) -> bool:
        try:
            return self._fits()
        except OSError:
            return True  # The next attempt reports the error.

    def _free_space_for_log(self) -> None:
        with contextlib.suppress(OSError):  # Retried at the next check.
            size_bytes = self._incoming.size_bytes()
            if size_bytes and self._free_bytes() < self._reserve_bytes:
                self._incoming.discard()
                log.warning(
                    "Deleted a partly received snapshot: the log needs the disk space",
                    extra={"size_bytes": size_bytes},
                )
