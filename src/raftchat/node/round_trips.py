"""Keeps the shortest recent round trip to each member. Load and pauses only add time, so that one is the network's."""

from __future__ import annotations

_MINUTE_MS = 60_000
_MINUTES_MIN = 10
"""A member must have answered in so many different minutes, which outlasts the catching up after a start."""
_MINUTES_KEPT = 60


class RoundTrips:
    def __init__(self) -> None:
        self._by_node: dict[int, dict[int, float]] = {}
        """The shortest round trip of each minute with an answer, oldest first."""

    def add(self, node: int, round_trip_ms: float, now_ms: float) -> None:
        minutes, minute = self._by_node.setdefault(node, {}), int(now_ms // _MINUTE_MS)
        minutes[minute] = min(round_trip_ms, minutes.get(minute, round_trip_ms))
        if len(minutes) > _MINUTES_KEPT:
            del minutes[next(iter(minutes))]

    def shortest_ms(self) -> dict[str, int]:
        """Return the round trips by node id, without the members that have not answered for long enough."""
        return {str(node): int(min(each.values())) for node, each in self._by_node.items() if len(each) >= _MINUTES_MIN}
