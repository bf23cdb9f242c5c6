"""Builds and bundles the services of this package."""

from __future__ import annotations

from collections.abc import Callable
from uuid import uuid4

from raftchat.server.services.raft_link import RaftLink
from raftchat.server.services.replica import Replica
from raftchat.server.services.social.notifications import Notifications
from raftchat.server.services.social.presence import Presence
from raftchat.server.services.social.signals import Signals
from raftchat.server.services.social.team_frames import TeamFrames
from raftchat.server.services.social.topic_frames import TopicFrames
from raftchat.server.services.social.typing_frames import TypingFrames
from raftchat.server.services.visibility import RoomVisibility


class Social:
    def __init__(
        self, link: RaftLink, replica: Replica, visibility: RoomVisibility, clock_s: Callable[[], float]
    ) -> None:
        signals, worker = Signals(link, replica), uuid4().hex
        self.presence = Presence(replica, signals, clock_s, worker)
        self.typing = TypingFrames(replica, visibility, signals, clock_s)
        self.topics = TopicFrames(replica, visibility)
        self.team = TeamFrames(replica)
        self.notifications = Notifications(signals, worker)
