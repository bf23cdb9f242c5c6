"""Adds what other members know to a node's answer to `GET /raft`.

The leader knows how far each member's log is. Only the member itself knows which files it has. Concurrent requests
share one round of questions, and get what has arrived after a short time.
"""

from __future__ import annotations

from asyncio import TimerHandle
from collections.abc import Callable
from typing import Any

import orjson

from raftchat.config import Config
from raftchat.node.driver_interfaces import Network
from raftchat.peers.codec import ViewAnswer, ViewRequest, WireMessage
from raftchat.peers.member_fields import FieldsByNode

PROGRESS = frozenset(
    (
        *("MatchIndex", "State", "Lag", "LastContactMs", "InflightBytes", "Recovering", "DiskFull", "Waiting"),
        *("CaughtUp", "Rounds", "RemovalHeldBack", "Snapshot"),
    )
)
"""The fields of a member that the leader knows."""
OWN = frozenset(
    (
        "FailedRead",
        "Upgrade",
        "OtherHistories",
        "RejectsLeader",
        "MissedOptions",
        "DnsCommand",
        "Bucket",
        *("ReplacedCode", "ClockUnsynchronized", "RoundTripsMs", "OldUpgradeBackups"),
        *("Crashes", "StalledThread"),
        *("FlushingMs", "Ping"),
        *("Files", "Options", "Recovering", "Waiting", "Version", "TimeMs", "Disk", "Damage", "Stuck"),
        *("Certificates", "Backup", "Offsite", "InternalError"),
    )
)
"""The fields that a member reports about itself."""
Reply = Callable[[bytes], None]


class MemberReports:
    def __init__(
        self,
        config: Config,
        node_id: int,
        own: Callable[[], dict[str, Any]],
        transport: Network,
        call_later: Callable[[float, Callable[[], None]], TimerHandle],
    ) -> None:
        """`own()`: this node's status (`status.py`). `call_later(seconds, function)`."""
        self._timeout_s = config.view_timeout_ms / 1000
        self._node_id = node_id
        self._own = own
        self._transport = transport
        self._call_later = call_later
        self._request = 0
        self._leader = 0
        """When the current round began."""
        self._awaited: set[int] = set()
        self._silent: set[int] = set()
        """Followers that missed a round. They are asked but not awaited, so that a hung one delays only one request."""
        self._answers: dict[int, FieldsByNode] = {}
        self._recovering: set[int] = set()
        """By their last answers. A late answer must not look like the end of a recovery."""
        self._waiting: list[Reply] = []
        self._timer: TimerHandle | None = None

    def ask(self, reply: Reply) -> None:
        """Call `reply` once with the status as JSON."""
        self._waiting.append(reply)
        if self._awaited:
            return
        own = self._own()
        self._request, self._leader, self._answers = self._request + 1, own["Leader"], {}
        for member in own["Members"]:
            node, leads = member["ID"], member["ID"] == self._leader
            if node == self._node_id:
                continue
            if self._transport.send(node, ViewRequest(self._request)) and (leads or node not in self._silent):
                self._awaited.add(node)
        self._transport.flush()
        if self._awaited:
            self._timer = self._call_later(self._timeout_s, self._end)
        else:
            self._end()

    def take(self, sender: int, message: WireMessage | ViewRequest | ViewAnswer) -> WireMessage | None:
        """Handle a view message. Return any other message to the caller."""
        match message:
            case ViewRequest(request):
                self._answer(sender, request)
            case ViewAnswer():
                self._answered(sender, message)
            case _:
                return message
        return None

    def _answer(self, sender: int, request: int) -> None:
        own = self._own()
        known = PROGRESS if own["Leader"] == self._node_id else frozenset()
        fields = {
            str(member["ID"]): _picked(member, known | OWN if member["ID"] == self._node_id else known)
            for member in own["Members"]
        }
        self._transport.send(sender, ViewAnswer(request, {node: each for node, each in fields.items() if each}))
        self._transport.flush()

    def _answered(self, sender: int, answer: ViewAnswer) -> None:
        self._silent.discard(sender)
        self._recovering.discard(sender)
        if answer.members.get(str(sender), {}).get("Recovering"):
            self._recovering.add(sender)
        if answer.request == self._request and self._awaited:
            self._answers[sender] = answer.members
            self._awaited.discard(sender)
            if not self._awaited:
                self._end()

    def _end(self) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._silent |= self._awaited
        self._awaited, self._timer = set(), None
        waiting, self._waiting = self._waiting, []
        data = orjson.dumps(self._merged())
        for reply in waiting:
            reply(data)

    def _merged(self) -> dict[str, Any]:
        own, progress = self._own(), self._answers.get(self._leader, {})
        if any("Lag" in fields for fields in progress.values()):  # Else it no longer leads.
            own["ProgressFrom"] = self._leader
        for member in own["Members"]:
            node = member["ID"]
            itself = member if node == self._node_id else self._answers.get(node, {}).get(str(node), {})
            member |= _picked(progress.get(str(node), {}), PROGRESS) | _picked(itself, OWN)
            if node in self._recovering:
                member["Recovering"] = True
        return own


def _picked(fields: dict[str, Any], names: frozenset[str]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if name in names}
