"""Keeps *answer tails*: an open answer's text that is not in the log yet, in the memory of a majority of the voters.

An entry for each piece would cost the log twenty times a model's text. A buffer in one worker would lose acknowledged
pieces with its node, and the next piece may reach any worker. So a tail is a replicated register, changed as in
CASPaxos (Rystsov, 2018): a *prepare* round reads it, and an *accept* round writes it.

One worker of each node is an acceptor. One that has restarted has forgotten its promises, and so abstains from prepare
rounds until it has accepted a tail again. All workers overhear the accept rounds, to show the text.
"""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import Any, Literal

from msgspec import Struct, convert, field, to_builtins

from raftchat.server.core.http.problems import Problem, no_leader
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_REPEAT_S = 0.25
_VOTERS_KEPT_S = 2.0
_BACKOFF_MAX_S = 0.02

Ballot = tuple[int, str]
"""A counter, and a name that no other proposal has."""
_FIRST: Ballot = (0, "")


class Tail(Struct, frozen=True, array_like=True):
    text: str = ""
    offset: int = 0
    """The characters before it, which the log has."""
    index: int = 0
    """The log has these from this index on."""
    pieces: tuple[str, ...] = ()
    """The names of the last ones, so that none is added twice."""
    ending: str = ""
    """Once no piece may follow: the message's last `Streaming`."""


class TailLost(Exception):
    """No majority of the voters remembers the tail."""

    def __init__(self, newest: Tail | None) -> None:
        self.newest = newest
        """Of those that still have one."""


class _Request(Struct, array_like=True):
    id: int
    ballot: Ballot
    tail: Tail | None
    """None in a prepare round."""

    @property
    def round(self) -> tuple[int, Ballot, bool]:
        return self.id, self.ballot, self.tail is None


class _Reply(Struct, array_like=True):
    round: tuple[int, Ballot, bool]
    node: int
    verdict: Literal["yes", "outvoted", "forgotten"]
    ballot: Ballot = _FIRST
    """Of `tail`, or the higher one that was promised."""
    tail: Tail | None = None


class _Register(Struct):
    changed_s: float
    promised: Ballot = _FIRST
    accepted: Ballot = _FIRST
    tail: Tail | None = None


class _Round(Struct):
    replies: dict[int, _Reply] = field(default_factory=dict)
    answered: asyncio.Event = field(default_factory=asyncio.Event)


def _newest(promises: list[_Reply]) -> Tail | None:
    return max(promises, key=lambda promise: promise.ballot).tail if promises else None


class AnswerTails(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.on_change: Callable[[int], None] = lambda _: None
        """Is told the ID of an answer that has grown."""
        self.is_acceptor = False
        self._node = 0
        """An acceptor learns it at its first request, so that other teams' workers never ask."""
        self._learning: asyncio.Task[None] | None = None
        self._registers: dict[int, _Register] = {}
        self._rounds: dict[tuple[int, Ballot, bool], _Round] = {}
        self._voters: frozenset[int] = frozenset()
        self._voters_until_s = 0.0
        services.signals.on("tail request", lambda each: self._on_request(convert(each, _Request)), list)
        services.signals.on("tail reply", lambda each: self._on_reply(convert(each, _Reply)), list)

    def text(self, id: int, tail: Tail | None = None) -> str:
        """All of an open answer that this worker has heard of, or that it has with this tail."""
        logged, tail = self._services.replica.state.answers.open[id].text, tail or self._register(id).tail
        return logged if tail is None or tail.offset > len(logged) else logged + tail.text[len(logged) - tail.offset :]

    def idle_s(self, id: int) -> float:
        return self._services.clock_s() - self._register(id).changed_s

    async def begin(self, id: int, tail: Tail) -> None:
        """A repeat changes nothing. Raises Problem."""
        await self._ask(_Request(id, _FIRST, tail), self._deadline_s())

    async def change(self, id: int, changed: Callable[[Tail], Awaitable[Tail]]) -> Tail:
        """`changed` may be called again, also with its own result. Raises Problem, TailLost, and what that raises.

        After `outcome_unknown`, a minority may have the changed tail, and the next change may find it.
        """
        services, register, deadline_s, tail = self._services, self._register(id), self._deadline_s(), None
        try:
            while services.clock_s() < deadline_s:
                ballot = register.promised[0] + 1, services.random_bytes(8).hex()
                if newest := _newest(await self._ask(_Request(id, ballot, None), deadline_s)):
                    tail, deadline_s = await changed(newest), deadline_s if tail else self._deadline_s()
                    if await self._ask(_Request(id, ballot, tail), deadline_s):
                        return tail
                await asyncio.sleep(random.random() * _BACKOFF_MAX_S)
            raise no_leader()
        except Problem as problem:
            raise (Problem("outcome_unknown") if tail and problem.retryable else problem) from None

    def tick(self) -> None:
        state = self._services.replica.state
        for id in [id for id in self._registers if id <= state.applied_index and id not in state.answers.open]:
            del self._registers[id]

    def _deadline_s(self) -> float:
        return self._services.clock_s() + self._services.config.leader_wait_max_ms / 1000

    def _register(self, id: int) -> _Register:
        if id not in self._registers:
            self._registers[id] = _Register(self._services.clock_s())
        return self._registers[id]

    async def _status(self) -> dict[str, Any]:
        try:
            return await self._services.link.status(self._services.config.status_timeout_ms)
        except TimeoutError, ConnectionError:
            raise no_leader() from None

    async def _current_voters(self) -> frozenset[int]:
        if self._services.clock_s() >= self._voters_until_s:
            self._voters = frozenset(
                each["ID"] for each in (await self._status())["Members"] if each["Role"] == "voter"
            )
            self._voters_until_s = self._services.clock_s() + _VOTERS_KEPT_S
        return self._voters

    async def _ask(self, request: _Request, deadline_s: float) -> list[_Reply]:
        """The consent of a majority. Empty if a higher ballot is in the way."""
        services, voters = self._services, await self._current_voters()
        majority, round, repeat_s = len(voters) // 2 + 1, self._rounds.setdefault(request.round, _Round()), 0.0
        try:
            while True:
                replies = [reply for node, reply in round.replies.items() if node in voters]
                if len(consenting := [reply for reply in replies if reply.verdict == "yes"]) >= majority:
                    return consenting
                if higher := [reply.ballot for reply in replies if reply.verdict == "outvoted"]:
                    register = self._register(request.id)
                    register.promised = max(register.promised, *higher)
                    return []
                if (now_s := services.clock_s()) >= deadline_s or len(replies) == len(voters):
                    raise TailLost(_newest(consenting)) if len(replies) >= majority else no_leader()
                if now_s >= repeat_s:
                    services.signals.send("tail request", to_builtins(request))
                    repeat_s = now_s + _REPEAT_S
                round.answered.clear()
                timer = asyncio.get_running_loop().call_later(_REPEAT_S, round.answered.set)
                await round.answered.wait()
                timer.cancel()
        finally:
            self._rounds.pop(request.round, None)

    def _on_request(self, request: _Request) -> None:
        register, reply = self._register(request.id), _Reply(request.round, self._node, "yes")
        if request.ballot < register.promised:
            reply.verdict, reply.ballot = "outvoted", register.promised
        elif request.tail is not None:
            register.promised = register.accepted = request.ballot
            register.tail, register.changed_s = request.tail, self._services.clock_s()
            self.on_change(request.id)
        elif register.tail is None:
            reply.verdict = "forgotten"
        else:
            register.promised, reply.ballot, reply.tail = request.ballot, register.accepted, register.tail
        if self._node:
            self._send(reply)
        elif self.is_acceptor and (self._learning is None or self._learning.done()):
            self._learning = asyncio.create_task(self._learn_node(reply))

    async def _learn_node(self, reply: _Reply) -> None:
        with suppress(Problem):  # The request is repeated.
            self._node = reply.node = (await self._status())["ID"]
            self._send(reply)

    def _send(self, reply: _Reply) -> None:
        self._services.signals.send("tail reply", to_builtins(reply))

    def _on_reply(self, reply: _Reply) -> None:
        if (round := self._rounds.get(reply.round)) is not None:
            round.replies[reply.node] = reply
            round.answered.set()
