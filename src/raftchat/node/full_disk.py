"""Detects a full disk, so that the node refuses posts and keeps everything else working.

The disk counts as full when an append fails, or when the next segment cannot be created near the end of the active one.
The end of a segment is reserved for Raft's own entries, so elections and reads work even if all disks are full.
Commands may use half of that reserve, because some of them free space. The last resort is the ballast
(`maintenance/ballast.py`).
"""

from __future__ import annotations

import logging

from raftchat.config import KIB, Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.node.driver_interfaces import NodeLog
from raftchat.node.leader_contact import LeaderContact

log = logging.getLogger(__name__)

RESERVE_MAX_BYTES = 64 * KIB
"""Each election takes some 50 bytes of it."""


class FullDisk:
    def __init__(self, config: Config, node_log: NodeLog, contact: LeaderContact) -> None:
        self._log = node_log
        self._leader_contact = contact
        self._retry_ms = config.full_disk_retry_ms
        reserve_bytes = min(RESERVE_MAX_BYTES, config.segment_size_bytes // 16)
        self.usable_bytes = config.segment_size_bytes - reserve_bytes
        self._for_commands_bytes = config.segment_size_bytes - reserve_bytes // 2
        self._no_next_segment = False
        """The next segment cannot be created."""
        self._posts_paused = False
        """The ballast was released, and posts must not use its space."""
        self._probe_again_ms = 0.0
        self._full_at: int | None = None
        """The log's last index when the full disk was logged; None: not logged, or no longer full."""
        self._stuck_at = -1
        """Last index of the log when something could not be appended."""

    @property
    def is_full(self) -> bool:
        """Whether posts are refused."""
        return self._no_next_segment or self._posts_paused

    @property
    def is_stuck(self) -> bool:
        """Whether the last append failed for lack of space."""
        return self.is_full and self._stuck_at == self._log.last_index

    def pause_posts(self, wait: bool) -> None:
        """The ballast was released (True) or restored (False)."""
        self._posts_paused = wait
        # If the disk is still full, the next iteration detects it.
        self._no_next_segment = False

    def fits_posts(self, size_bytes: int) -> bool:
        """Whether posts of this size can be appended without touching what commands and Raft itself need."""
        if self._log.active_used_bytes + size_bytes > self.usable_bytes:
            self._probe()
            return not self.is_full
        return not self._posts_paused

    def fits_commands(self, size_bytes: int) -> bool:
        """Whether commands of this size can be appended, after `fits_posts` returned False."""
        if self._posts_paused or self._log.active_used_bytes + size_bytes <= self._for_commands_bytes:
            return True
        self._stuck_at = self._log.last_index
        return False

    def raise_unless_disk_full(self, error: OSError) -> None:
        """Re-raise `error`, unless it means a full disk and the log is still usable."""
        if error.errno not in DISK_FULL or self._log.failed:
            raise error
        self._stuck_at = self._log.last_index
        self._found_full(error)

    def check(self) -> None:
        """Called once per iteration: the disk may have filled up, or have space again."""
        if self.is_full or self._log.active_used_bytes > self.usable_bytes:
            self._probe()
        if self._full_at is not None and not self.is_full and self._log.last_index > self._full_at:
            log.info("There is room on the disk again")
            self._full_at = None

    def _probe(self) -> None:
        if self._posts_paused or (self._no_next_segment and self._leader_contact.now_ms < self._probe_again_ms):
            return  # A new segment file would use the space that is needed to free more.
        try:
            self._log.prepare()  # Usually the maintenance thread has already done this.
        except OSError as error:
            # The log reports any other failure at the next append.
            if error.errno in DISK_FULL:
                self._found_full(error)
        else:
            self._no_next_segment = False

    def _found_full(self, error: OSError) -> None:
        if self._full_at is None:
            log.error("The disk is full: posts have to wait until there is room", extra={"error": str(error)})
            self._full_at = self._log.last_index
        self._no_next_segment = True
        self._probe_again_ms = self._leader_contact.now_ms + self._retry_ms
