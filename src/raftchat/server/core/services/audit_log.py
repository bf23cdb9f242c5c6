"""Writes a log line for each action of an administrator or of a room's owner, when it is applied."""

from __future__ import annotations

import logging

from raftchat.chat.accounts.reset_links import ASKED_BY_ANYBODY
from raftchat.chat.audit.audit import Audited
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.faults import carry_on

log = logging.getLogger(__name__)


def log_actions(replica: Replica) -> None:
    """From now on. One worker of a node does this."""

    def log_new(applied: Slice) -> None:
        # Actions that are replayed at start were logged when they happened, perhaps by the cluster that was copied.
        if not replica.replayed:
            return
        for record, is_of_admin in applied.events(Audited):
            fields = {"entry": record.id, "by": record.by or "loopback", "from": record.address, "what": record.what}
            fields |= {"of": record.of} | ({"values": dict(record.values)} if record.values else {})
            who = "An administrator" if is_of_admin else "An owner"
            if record.what == ASKED_BY_ANYBODY:
                who = "Somebody"
                del fields["by"]
            log.info("%s acts: %s", who, f"{record.what} {record.of}".strip(), extra=fields)

    replica.subscribe(log_new, only=(Audited,), recover=carry_on)
