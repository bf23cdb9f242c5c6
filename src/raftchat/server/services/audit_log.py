"""Writes a log line for each action of an administrator or of a room's owner, when it is applied."""

from __future__ import annotations

import logging
from collections.abc import Sequence
from itertools import takewhile

from raftchat.chat.accounts import AuditRecord
from raftchat.server.services.replica import Replica

log = logging.getLogger(__name__)


class AuditLog:
    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self._last_ids: dict[str, int] = {}
        """The ID of the last record seen in each audit trail."""

    def skip_present(self) -> None:
        """The actions in a snapshot were logged when they happened, perhaps by the cluster that was copied."""
        self._last_ids = {who: trail[-1].id if trail else 0 for who, trail in self._trails()}

    def applied(self) -> None:
        """Called after each applied slice."""
        for who, trail in self._trails():
            if trail and trail[-1].id > (last_id := self._last_ids[who]):
                self._last_ids[who] = trail[-1].id
                # Actions that are replayed at start were logged when they happened.
                if self._replica.replayed:
                    _log_after(last_id, who, trail)

    def _trails(self) -> tuple[tuple[str, Sequence[AuditRecord]], ...]:
        state = self._replica.state
        return ("An administrator", state.accounts.audit), ("An owner", state.access.acts)


def _log_after(last_id: int, who: str, trail: Sequence[AuditRecord]) -> None:
    new = list(takewhile(lambda record: record.id > last_id, reversed(trail)))
    for record in reversed(new):
        log.info("%s acts: %s", who, f"{record.what} {record.of}".strip(), extra=record.log_fields())
