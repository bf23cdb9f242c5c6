"""On the leader, proposes the steps that remove dead rows (`chat/vacuum.py`): one in each round."""

from __future__ import annotations

import logging
from math import inf

from raftchat.chat.state import ChatState
from raftchat.chat.vacuum import VacuumStep
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, LogOwner, LogView

log = logging.getLogger(__name__)

_STEPS_WHEN_FULL = 64
"""Files are deleted only after their rows, and on a full disk no post waits for these steps."""
_WAIT_MAX_MS = 60_000


class Vacuuming:
    def __init__(self, config: Config, owner: LogOwner, clock: Clock) -> None:
        self._step_rows = config.vacuum_step_rows
        self._owner = owner
        self._clock = clock
        self._proposed = 0, 0
        """Term and index of the last step."""
        self._began_ms: float | None = None
        self._waiting_since_ms = inf
        self.due_ms = inf
        self.has_proposed = False
        """In the last round."""
        self.stuck = ""
        """For `Counters.stuck`."""

    def round(self, view: LogView, state: ChatState, *, crowded: bool, full: bool) -> None:
        """`crowded`: see `Tables.is_crowded`."""
        self.due_ms, self.has_proposed, now_ms = inf, False, self._clock.monotonic_ms()
        if not (view.leads and state.dead):
            if self._began_ms is not None and not state.dead:
                log.info("Vacuumed what was removed", extra={"took_ms": round(now_ms - self._began_ms)})
            self._began_ms, self._waiting_since_ms, self.stuck = None, inf, ""
            return
        if self._began_ms is None:
            self._began_ms = now_ms
            counts = {"rooms": len(state.dead.messages), "accounts": len(state.dead.accounts)}
            log.info("Vacuuming reactions, edits and files of what was removed", extra=counts)
        if self._proposed > (view.term, state.applied_index):
            return  # Its commit brings the next round.
        self._waiting_since_ms = min(self._waiting_since_ms, now_ms)
        if now_ms >= (late_ms := self._waiting_since_ms + _WAIT_MAX_MS):
            why = "waits for a snapshot" if crowded else "cannot write to the log"
            self.stuck = f"the vacuum {why}, so reactions and files of removed messages stay on the disk"
        if crowded:
            self.due_ms = inf if self.stuck else late_ms
            return
        index = self._owner.propose([VacuumStep(self._step_rows * (_STEPS_WHEN_FULL if full else 1)).command()])
        self.has_proposed = index is not None
        if index is None:
            self.due_ms = now_ms
        else:
            self._proposed, self._waiting_since_ms, self.stuck = (view.term, index), inf, ""
