"""Explains the end of a node's processes if the disk could not read one of their files."""

from __future__ import annotations

import os

from raftchat.console.exits import RUNTIME, Damaged
from raftchat.datadir import found_damage
from raftchat.datadir.bad_sectors import UNREADABLE, has_bad_sector
from raftchat.datadir.ownership import log_directory


def bus_error(data_dir: str) -> Damaged | None:
    """Return the damage for which SIGBUS has ended the Raft process, or None if it has named no file."""
    for name in found_damage.take(data_dir):
        path = os.path.join(log_directory(data_dir), name)
        if has_bad_sector(path):
            return Damaged(f"{path}: {UNREADABLE}", path)
        # The error has passed, or the disk is full. With this code, a service manager keeps starting the node.
        return Damaged(f"the Raft process was killed by SIGBUS at {path}", path, code=RUNTIME)
    return None


def with_remedy(damage: Damaged, data_dir: str) -> Damaged:
    """Add what to do, if the node has to end because of a bad sector."""
    if not has_bad_sector(damage.path):
        return damage
    return Damaged(
        f"{damage}. This disk is failing: replace it. With three or more voters, start the other nodes, and then this "
        "one with an empty directory. With two, restore the cluster from the other's directory. A single node needs "
        f"`raft-chat restore {data_dir} --data-dir NEW`, with its --cluster and with NEW on the new disk. If that "
        "refuses, restore a backup from another disk, or add --up-to-fault, which says what it loses",
        damage.path,
    )
