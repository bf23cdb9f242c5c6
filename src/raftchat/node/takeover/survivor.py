"""Reads the survivor's data directory, and commits a takeover there, in place.

Replacing the file `identity` is the only step that decides. Before it, the directory is that of the old member. After
it, whoever opens the directory first finishes the takeover (`node/open_directory.py`).
"""

from __future__ import annotations

import os
import secrets
import time
from collections.abc import Iterable
from contextlib import closing
from typing import NamedTuple

import msgspec

from raftchat.config import Config
from raftchat.datadir import histories, identity, incarnation, lock, removed, run_mark
from raftchat.datadir.errors import StorageError
from raftchat.datadir.files import write_durably
from raftchat.datadir.identity import Identity
from raftchat.node.open_directory import open_directory
from raftchat.node.repair.at_start import newest_membership
from raftchat.node.takeover import entries
from raftchat.raft import Membership

_EPOCHS = 2**16
"""The epoch grows by a random number up to this, so that two survivors differ. A restore's step is far greater, so
that browsers take even a restored backup of the ended epoch for the newer cluster."""


class Survivor(NamedTuple):
    own: Identity
    membership: Membership
    recovering: str
    """Why the node may lack entries that it has acknowledged; empty if it lacks none."""

    @property
    def is_alone(self) -> bool:
        """Whether the node needs no other member to lead, at least once it has finished its takeover."""
        is_only_voter = self.membership.voters.keys() == {self.own.member_id} and not self.recovering
        return is_only_voter or self.own.takeover is not None


def read(data_dir: str) -> Survivor:
    """Read the directory without changing it. Raises StorageError if it is not a member's, OSError."""
    if (own := identity.load(data_dir)) is None:
        raise StorageError(f"{data_dir} is not the data directory of a node")
    if lock.is_complete_backup(data_dir):
        raise StorageError(f"{data_dir} is a backup: use `raft-chat restore`")
    if os.path.exists(os.path.join(data_dir, removed.FILE_NAME)):
        raise StorageError(
            f"The cluster has gone on without node {own.member_id}. Run this command on one of its servers. If all "
            f"of them are lost, `raft-chat restore` makes a new cluster from a backup, or from {data_dir}"
        )
    return Survivor(own, newest_membership(data_dir, own), incarnation.why_recovering(data_dir))


def take_over(
    config: Config, data_dir: str, log_end: tuple[int, int], complete_time_ms: int, former_urls: Iterable[str] = ()
) -> None:
    """Make the node its cluster's only member. The caller holds the lock. Raises NodeFailed, StorageError, OSError.

    The operator was told `log_end`, the last entry's term and index, and the time up to which nothing is lost.
    `former_urls`: the peer URLs of the members that are left behind.
    """
    opened = open_directory(config, data_dir)
    with closing(opened.log) as log:
        if (log.last_term, log.last_index) != log_end:
            raise StorageError("This node's log has changed meanwhile, so it may have a leader: see `raft-chat status`")
        plan = entries.plan(log, opened.hard_state_file, complete_time_ms, time.time_ns() // 1_000_000)
    former = histories.FormerMembers(plan.time_ms, list(former_urls))
    write_durably(os.path.join(data_dir, histories.FORMER), msgspec.json.encode(former))
    run_mark.remove(data_dir)  # A directory that was moved here is the original from now on.
    epoch = opened.identity.epoch + 1 + secrets.randbelow(_EPOCHS)
    identity.store(data_dir, identity.taking_over(opened.identity, epoch, plan))
    finish(config, data_dir)


def finish(config: Config, data_dir: str) -> None:
    """Carry out the takeover that `identity` has recorded. The caller holds the lock. Raises NodeFailed."""
    open_directory(config, data_dir).log.close()
