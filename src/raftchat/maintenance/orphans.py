"""On the leader, has the cluster forget names of removed files, unused emoji, and the recipients of expired invites
(`chat/messages/orphans.py`)."""

from __future__ import annotations

from math import inf

from raftchat.chat.files.uploads import Upload
from raftchat.chat.messages import orphans
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, LogOwner, LogView
from raftchat.maintenance.trusted_time import TrustedTime


class Orphans:
    def __init__(self, config: Config, time: TrustedTime, owner: LogOwner, clock: Clock) -> None:
        self._time = time
        self._owner = owner
        self._clock = clock
        self._interval_ms = max(config.delete_grace_ms, config.roll_interval_ms)
        self._seen: set[Upload] = set()
        """The posted uploads that no message showed at the last look."""
        self.due_ms = inf

    def round(self, view: LogView, state: ChatState) -> None:
        now_ms = self._clock.monotonic_ms()
        has_candidates = state.files.uploads or state.conversation or state.team.invites
        if not view.leads or not has_candidates:
            self.due_ms = inf
            return
        if now_ms < self.due_ms < inf:
            return
        trust = self._time.read(state.applied_time_ms)
        if trust.settling:  # The entry's timestamp would end all uploads that are too old by the doubted clock.
            self.due_ms = now_ms + trust.settling[1] - self._clock.wall_ms()
            return
        self.due_ms = now_ms + self._interval_ms
        # An upload waits for a second look: until its bytes are deleted, a post may name it again.
        unshown = set(state.files.unshown_uploads())
        stale, self._seen = unshown & self._seen, unshown
        has_expired = state.files.uploads.has_expired(trust.now_ms) or state.team.has_expired_recipient(trust.now_ms)
        if stale or has_expired or state.conversation.has_unused_emoji():
            self._owner.propose([orphans.forget_orphans(max((upload.expires_ms for upload in stale), default=0))])
