"""Keeps this version from starting in a cluster whose nodes are too old to run beside it."""

from __future__ import annotations

import os
from pathlib import Path

from raftchat._log import LogError
from raftchat.cli import admin_sockets
from raftchat.console.exits import CANNOT_START, NodeFailed
from raftchat.datadir import identity, joined
from raftchat.datadir.errors import StorageError
from raftchat.node.repair.at_start import newest_membership
from raftchat.node.takeover.survey import survey
from raftchat.node.takeover.verdict import NoView, Place
from raftchat.peers import key_file
from raftchat.peers.handshake_messages import too_old
from raftchat.peers.security import PeerSecurity


def require_no_older_node(data_dir: str, security: PeerSecurity) -> None:
    """Ask the members of the directory's cluster, itself included, and raise NodeFailed if one is too old.

    Nothing is written, so the old version still opens the directory. `security`: by the node's options.
    """
    try:
        if (own := identity.load(data_dir)) is None:
            return
        if not security.authenticates and os.path.exists(path := os.path.join(data_dir, joined.KEY_NAME)):
            # Not `key_file.load`, which refuses root a file of the node's user.
            security = PeerSecurity(key_file.parse(Path(path).read_bytes(), path))
        places = [Place(*member) for member in sorted(newest_membership(data_dir, own).members.items())]
    except StorageError, LogError, OSError, ValueError:
        return  # The start reports or repairs it, and the handshake refuses an older node too.
    if len(places) == 1 and admin_sockets.node_of(data_dir):
        return  # A sole member runs beside nobody. It only needs that socket to be restarted, which 0.4.0 lacks.
    for place, answer in survey(places, own.member_id, security).items():
        if answer is NoView.TOO_OLD:
            raise NodeFailed(CANNOT_START, too_old(str(place)))
