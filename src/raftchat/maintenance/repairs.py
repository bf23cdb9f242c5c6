"""What the repair of damaged files asks of maintenance (`node/repair/`). One thread asks, the other acts."""

from __future__ import annotations

from typing import NamedTuple

from msgspec import Struct, field

from raftchat.maintenance.interfaces import Segment


class Rewrite(NamedTuple):
    """An order to compact a temporary copy, and to replace a damaged segment by the result."""

    source: Segment
    """A temporary file with the segment's intact records, and what other members have of the rest."""
    snapshot_index: int
    """Both snapshots must reach this entry first. Older ones may refer to records that the source lacks."""


class Repairs(Struct):
    rewrites: dict[str, Rewrite] = field(default_factory=dict)
    """By the damaged segment's path. Maintenance takes each order out, and deletes its source."""
    obsolete: int = 0
    """Counts the damaged files that were replaced. Each ends the grace period, or new copies would have the damage."""
    snapshot_index: int = 0
    """Snapshots are taken at once, until both reach this entry."""
    filled: int = 0
    """Counts the repairs in place. After each, the segments that were unreadable are tried again."""

    def want_snapshots(self, index: int) -> None:
        self.snapshot_index = max(self.snapshot_index, index)
