"""What a worker keeps for all its WebSockets together."""

from __future__ import annotations

import asyncio

from raftchat.server.core.services.bot_sockets import BotSockets
from raftchat.server.core.services.fanout.hub import Detail
from raftchat.server.core.services.fanout.reaction_frames import CrowdFrames, ReactionFrames
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.websocket.audience import Audience
from raftchat.server.drivers.websocket.socket_login import SocketLogins

_RESUMES_PER_ITERATION = 32


class OpenSockets(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.logins = SocketLogins(services.replica)
        services.replica.faults.close_all_sockets = self.logins.fail_all
        BotSockets.of(services).counters["all"] = self.logins.count
        self.audience = Audience(services.hub, services.replica, services.visibility, services.focuses)
        needs = services.replica, services.visibility, self.audience.sockets_of, services.focuses
        self.reactions = {Detail.COMPACT: ReactionFrames(*needs), Detail.WHOLE: CrowdFrames(*needs)}
        self.resumes = asyncio.Semaphore(_RESUMES_PER_ITERATION)
        """Limits the sockets that read history in one iteration of the event loop."""

    def tick(self) -> None:
        self.logins.sweep()

    def recover(self) -> None:
        self.logins.fail_all()
