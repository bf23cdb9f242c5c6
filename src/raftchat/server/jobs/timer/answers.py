"""On the leader: ends the streamed answers that nobody continues. On every node: keeps their tails."""

from __future__ import annotations

import asyncio
import logging

from raftchat.chat.bots.answers import Answer
from raftchat.server.core.actions.streamed_answers import abandon_answer
from raftchat.server.core.bot_endpoints.status import status_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.answer_tails import AnswerTails
from raftchat.server.core.services.faults import Postponed
from raftchat.server.core.services.services import Services, leads

log = logging.getLogger(__name__)

IDLE_S = 60
CONNECTED_IDLE_S = 300
"""A bot whose socket is open may be waiting for a tool."""
AGE_MAX_MS = 30 * 60_000
"""Empty pieces could keep an answer open for ever, and its room's outgoing hooks wait for it."""
_LOOK_S = 0.5


class AnswerDuties:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._tails = AnswerTails.of(services)
        self._tails.is_acceptor = True
        self._postponed = Postponed(services.faults, services.clock_s, "ending an abandoned answer")

    async def run(self) -> None:
        """For one worker of each node."""
        services, failures = self._services, set[str]()
        while True:
            await asyncio.sleep(_LOOK_S)
            if not leads(services):
                continue
            told, failures = failures, set()
            for id, answer in list(services.replica.state.answers.open.items()):
                try:
                    with self._postponed.on_error(id):
                        is_open = id in services.replica.state.answers.open
                        if is_open and id not in self._postponed and self._is_over(id, answer):
                            await abandon_answer(services, id)
                except Problem as problem:
                    if problem.code not in {*told, *failures, "answer_ended"}:
                        log.warning("An answer that its bot has abandoned cannot be ended yet: %s", problem.code)
                    failures.add(problem.code)

    def _is_over(self, id: int, answer: Answer) -> bool:
        replica = self._services.replica
        place = replica.state.bot_places.by_bot.get(answer.bot)
        endpoint = replica.state.bot_endpoints.by_bot.get(answer.bot)
        is_active = endpoint is not None and status_of(self._services, endpoint).state == "active"
        patience_s = CONNECTED_IDLE_S if is_active or (place is not None and place.holder) else IDLE_S
        return self._tails.idle_s(id) >= patience_s or replica.log_time_ms - answer.begun_ms >= AGE_MAX_MS
