"""Asks the other members for their wall clocks, and publishes the time that `cluster_clock.py` chooses from them.

The question is a `ViewRequest`, whose answer has the member's clock. It is sent as soon as a
connection exists, so a candidate knows the clock of each voter before it has that voter's vote.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable

from raftchat.common.units import TIME_MAX_MS
from raftchat.ipc.cluster_time import boot_ms, wall_ms
from raftchat.node.cluster_clock import ClusterClock
from raftchat.node.driver_interfaces import Network
from raftchat.node.round_trips import RoundTrips
from raftchat.peers.codec import AnyMessage, ViewAnswer, ViewRequest

_FIRST_REQUEST = 1 << 61
"""The base to which a clock request's number adds the boot clock. `MemberReports` numbers its requests from 1."""
_LOOK_S = 1.0
_ASK_INTERVAL_MS = 10_000
"""How often the members are asked for their clocks while these agree. Otherwise they are asked at each check."""
_PUBLISHED_ERROR_MAX_MS = 250


class ClockWatch:
    def __init__(
        self,
        node_id: int,
        clock: ClusterClock,
        network: Network,
        members: Callable[[], Iterable[int]],
        publish: Callable[[int | None], None],
        on_restart: Callable[[], None],
    ) -> None:
        """`publish(offset)` is called when `ClusterClock.offset_ms` changes. If `ClusterClock.restarts` has changed
        too, `on_restart()` is called afterwards."""
        self._node_id = node_id
        self._clock = clock
        self._network = network
        self._members = members
        self._publish = publish
        self._on_restart = on_restart
        self._published_ms: int | None = None
        self._restarts = 0
        self._round_trips = RoundTrips()
        self._answered: set[int] = set()

    async def run(self) -> None:
        clock, asked_ms = self._clock, boot_ms()
        while True:
            await asyncio.sleep(_LOOK_S)
            clock.choose(wall_ms(), boot_ms())
            self._publish_change()
            if clock.is_wrong or not clock.has_majority or boot_ms() - asked_ms >= _ASK_INTERVAL_MS:
                asked_ms = boot_ms()
                self.ask(*(node for node in self._members() if node != self._node_id))

    def ask(self, *nodes: int) -> None:
        for node in nodes:
            self._network.send(node, ViewRequest(_FIRST_REQUEST + int(boot_ms())))
        self._network.flush()

    def take(self, sender: int, message: AnyMessage) -> bool:
        """Handle a question about this node's clock, or an answer. Return False for any other message."""
        if not isinstance(message, (ViewRequest, ViewAnswer)) or message.request < _FIRST_REQUEST:
            return False
        if isinstance(message, ViewRequest):
            self._network.send(sender, ViewAnswer(message.request, {str(self._node_id): {"TimeMs": wall_ms()}}))
            self._network.flush()
            if sender not in self._answered:  # It has dropped its answer if it was still dialling this node.
                self.ask(sender)
            return True
        self._answered.add(sender)
        time_ms, asked_ms = message.members.get(str(sender), {}).get("TimeMs"), message.request - _FIRST_REQUEST
        if type(time_ms) is int and 0 <= time_ms < TIME_MAX_MS and asked_ms <= boot_ms():
            self._round_trips.add(sender, boot_ms() - asked_ms, boot_ms())
            self._clock.heard(sender, time_ms, asked_ms, wall_ms(), boot_ms())
            self._publish_change()
        return True

    def as_member(self) -> dict[str, dict[str, int]]:
        """Return the fields for this node's member in `GET /raft`."""
        shortest_ms = self._round_trips.shortest_ms()
        return {"RoundTripsMs": shortest_ms} if shortest_ms else {}

    def _publish_change(self) -> None:
        old_ms, new_ms = self._published_ms, self._clock.offset_ms
        if (old_ms is None) != (new_ms is None) or abs((old_ms or 0) - (new_ms or 0)) > _PUBLISHED_ERROR_MAX_MS:
            self._published_ms = new_ms
            self._publish(new_ms)
        if self._restarts != self._clock.restarts:
            self._restarts = self._clock.restarts
            self._on_restart()
