"""On the leader, raises the cluster's feature level once all members are upgraded and ready."""

from __future__ import annotations

import logging
from math import inf

from raftchat.chat.cluster.feature_level import FIRST, raise_level
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, LogOwner, LogView

log = logging.getLogger(__name__)


class FeatureLevel:
    def __init__(self, config: Config, owner: LogOwner, clock: Clock, setup_code: str) -> None:
        self._setup_code = setup_code
        self._closed = True if config.auth == "required" else False if config.wants_guests else None
        self._owner = owner
        self._clock = clock
        self._retry_ms = config.request_timeout_ms
        self._proposed_ms = -inf
        self.due_ms = inf
        """When the next round is due even without a commit."""

    def round(self, view: LogView, state: ChatState) -> None:
        self.due_ms = inf
        # An imported directory has its level but no setup code, because each node may have imported for itself.
        lacks_code = state.level > FIRST and self._setup_code and not state.team.setup_code
        if not view.leads or (view.level <= state.level and not lacks_code):
            return
        now_ms = self._clock.monotonic_ms()
        if now_ms >= self._proposed_ms + self._retry_ms:
            self._proposed_ms = now_ms
            if view.level > state.level:
                log.info("All members know a higher feature level: raising it", extra={"level": view.level})
            self._owner.propose([raise_level(max(view.level, state.level), self._setup_code, closed=self._closed)])
        # A proposal may be refused, or lost when the leader changes.
        self.due_ms = self._proposed_ms + self._retry_ms
