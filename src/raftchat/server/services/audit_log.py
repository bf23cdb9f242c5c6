"""Writes a log line for each action of an administrator or of a room's owner, when it is applied."""

from __future__ import annotations

import logging
from itertools import takewhile

from raftchat.server.services.applying.applied import Slice
from raftchat.server.services.applying.replica import Replica
from raftchat.server.services.faults import carry_on

log = logging.getLogger(__name__)


def log_actions(replica: Replica) -> None:
    """From now on. One worker of a node does this."""

    def log_new(applied: Slice) -> None:
        # Actions that are replayed at start were logged when they happened, perhaps by the cluster that was copied.
        if not replica.replayed:
            return
        state = replica.state
        for who, trail in (("An administrator", state.accounts.audit), ("An owner", state.access.acts)):
            if trail and trail[-1].id >= applied.first_index:
                new = list(takewhile(lambda record: record.id >= applied.first_index, reversed(trail)))
                for record in reversed(new):
                    log.info("%s acts: %s", who, f"{record.what} {record.of}".strip(), extra=record.log_fields())

    replica.subscribe(log_new, recover=carry_on)
