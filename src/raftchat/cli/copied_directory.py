"""Refuses to start a cluster's only voter on a copy of its directory, until the operator has said what the copy is.

A backup that was put back and a directory that was moved look the same, and no other member can tell them apart. Taking
a backup for the original revives ended logins, and taking a move for a restore ends every token for good.
"""

from __future__ import annotations

import os
import shlex

from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import hard_state, identity, incarnation, lock, ownership, run_mark


def require_original(data_dir: str) -> None:
    """Raise NodeFailed for an only voter's copy. It writes nothing, so that a restore still sees a copy."""
    with ownership.as_node_failure(data_dir):
        if not _is_used_copy(data_dir) or (own := identity.load(data_dir)) is None:
            return
        # Imported late: they would delay every start.
        from raftchat._log import LogError
        from raftchat.cli import systemd
        from raftchat.node.repair.at_start import newest_membership

        try:
            if newest_membership(data_dir, own).voters.keys() != {own.member_id}:
                return
        except LogError:
            return  # The start reports the damage.
    path = shlex.quote(data_dir)
    restore = f"--id {own.member_id} --cluster {',' * (own.member_id - 1)}{own.own_url} --data-dir NEW_DIRECTORY"
    if systemd.has_config() and data_dir == str(systemd.DATA):
        restore = "--installed"
    raise NodeFailed(
        CANNOT_START,
        f"{data_dir} is a copy. If it is older than its original, ended logins would work again, and message IDs "
        "would be given twice\n"
        f"If it is a backup, run: raft-chat restore {path} {restore}\n"
        f"If it was only moved, after its node had stopped for the last time, run: raft-chat trust {path}",
    )


def _is_used_copy(data_dir: str) -> bool:
    """Whether this is a copy of a directory on which a node has run. A fresh restore or import has served nothing."""
    if not os.path.exists(os.path.join(data_dir, hard_state.FILE_NAME)) or lock.is_rotated_backup(data_dir):
        return False  # The lock refuses a dated backup.
    if run_mark.is_outdated(data_dir) or incarnation.why_recovering(data_dir) == incarnation.COPIED:
        return True
    return lock.is_copy(data_dir) and hard_state.was_written(data_dir)
