"""Adds the members' progress to a follower's answer to `GET /raft`, by asking the leader.

Concurrent requests share one question. If the leader does not answer soon, they get only this node's own status.
"""

from __future__ import annotations

from asyncio import TimerHandle
from collections.abc import Callable
from typing import Any

import orjson

from raftchat.config import Config
from raftchat.node.driver_interfaces import Network
from raftchat.peers.codec import ViewAnswer, ViewRequest, WireMessage

PROGRESS = frozenset(
    (
        *("MatchIndex", "State", "Lag", "LastContactMs", "InflightBytes", "Recovering", "DiskFull", "Waiting"),
        *("CaughtUp", "Rounds", "RemovalHeldBack", "Snapshot"),
    )
)
"""The fields of a member that only the leader knows."""
Reply = Callable[[bytes], None]


class LeaderView:
    def __init__(
        self,
        config: Config,
        node_id: int,
        own: Callable[[], dict[str, Any]],
        leader: Callable[[], int],
        transport: Network,
        call_later: Callable[[float, Callable[[], None]], TimerHandle],
    ) -> None:
        """`own()`: this node's status (`status.py`). `leader()`: 0 if unknown. `call_later(seconds, function)`."""
        self._timeout_s = config.view_timeout_ms / 1000
        self._node_id = node_id
        self._own = own
        self._leader = leader
        self._transport = transport
        self._call_later = call_later
        self._request = 0
        self._asked = 0
        """The node whose answer is pending; 0: none."""
        self._waiting: list[Reply] = []
        self._timer: TimerHandle | None = None

    def ask(self, reply: Reply) -> None:
        """Call `reply` once with the status as JSON, including the members' progress if the leader reports it."""
        if self._asked:
            self._waiting.append(reply)
            return
        leader = self._leader()
        if leader not in (0, self._node_id):
            self._request += 1
            if self._transport.send(leader, ViewRequest(self._request)):
                self._transport.flush()
                self._asked = leader
                self._waiting.append(reply)
                self._timer = self._call_later(self._timeout_s, self._time_out)
                return
        reply(orjson.dumps(self._own()))

    def take(self, sender: int, message: WireMessage | ViewRequest | ViewAnswer) -> WireMessage | None:
        """Handle a view message. Return any other message to the caller."""
        match message:
            case ViewRequest(request):
                self._answer_follower(sender, request)
            case ViewAnswer():
                self._answered(sender, message)
            case _:
                return message
        return None

    def _answer_follower(self, sender: int, request: int) -> None:
        """Answer a follower. The answer is empty if this node does not lead."""
        members = self._own()["Members"] if self._leader() == self._node_id else []
        fields = {str(member["ID"]): {key: member[key] for key in PROGRESS & member.keys()} for member in members}
        self._transport.send(sender, ViewAnswer(request, fields))
        self._transport.flush()

    def _answered(self, sender: int, answer: ViewAnswer) -> None:
        if self._asked != sender or answer.request != self._request:
            return  # Too late.
        assert self._timer is not None
        self._timer.cancel()
        own = self._own()
        if answer.members:
            own["ProgressFrom"] = sender
            for member in own["Members"]:
                fields = answer.members.get(str(member["ID"]), {})
                member |= {key: fields[key] for key in PROGRESS & fields.keys()}
        self._end(own)

    def _time_out(self) -> None:
        self._end(self._own())

    def _end(self, fields: dict[str, Any]) -> None:
        self._asked = 0
        waiting, self._waiting = self._waiting, []
        data = orjson.dumps(fields)
        for reply in waiting:
            reply(data)
