"""Makes the server that presents a valid join token a member. Each step can be repeated (`chat/join_tokens.py`)."""

from __future__ import annotations

import asyncio
import logging
from itertools import count

import msgspec

from raftchat.chat.join_tokens import Admit, ClaimToken
from raftchat.ipc.join_requests import JoinAnswer, JoinRequest
from raftchat.ipc.membership_requests import IN_PROGRESS, Action, Change
from raftchat.join_token import digest_of
from raftchat.server.access.commits import commit_account_change
from raftchat.server.http.problems import Problem
from raftchat.server.routes.cluster import change_members, raft_status
from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services

log = logging.getLogger(__name__)

_RACES = ("member_exists", "url_in_use", IN_PROGRESS)
"""Another change came first."""


class Admissions(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._tasks: set[asyncio.Task[None]] = set()

    def answer(self, context: int, request: bytes) -> None:
        """`request`: JSON, as in `ipc/join_requests.py`."""
        task = asyncio.create_task(self._answer(context, msgspec.json.decode(request, type=JoinRequest)))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    async def _answer(self, context: int, request: JoinRequest) -> None:
        try:
            answer = await _admit(self._services, request)
        except Problem as problem:
            answer = JoinAnswer(problem.detail, is_temporary=problem.code in _RACES or problem.status >= 500)
            # A stranger could fill the log with guesses.
            if not answer.is_temporary and problem.code != "join_token_unknown":
                log.warning("A server cannot join: %s", problem.detail, extra={"from": request.address})
        except Exception as error:
            self._services.faults.note("admitting a new server", error)
            answer = JoinAnswer("That node has failed: see its log.", is_temporary=True)
        self._services.link.answer_join(context, msgspec.json.encode(answer))


async def _admit(services: Services, request: JoinRequest) -> JoinAnswer:
    await services.wait_current()
    state, digest, claim = services.replica.state, digest_of(request.secret), digest_of(request.claim)
    if refusal := state.join_tokens.refusal(state, digest, claim, services.replica.log_time_ms):
        raise Problem(refusal)
    await commit_account_change(services, None, ClaimToken(digest, claim).command())
    if not state.join_tokens.tokens[digest].node:
        members = await _members(services)
        # A member at this URL has lost its directory, or is this newcomer after an interrupted attempt.
        node = next((node for node, url in members.items() if url == request.url), 0)
        if not node:
            node = next(node for node in count(1) if node not in members)
            await change_members(services, Change(Action.ADD, node, request.url))
        await commit_account_change(services, None, Admit(digest, node, request.url, request.address).command())
    token, members = state.join_tokens.tokens[digest], await _members(services)
    if members.get(token.node) != token.url:
        raise Problem("join_token_used", "The member that this token admitted was removed. Make a new token.")
    return JoinAnswer(node=token.node, members=members)


async def _members(services: Services) -> dict[int, str]:
    status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent")
    return {member["ID"]: member["URL"] for member in status["Members"]}
