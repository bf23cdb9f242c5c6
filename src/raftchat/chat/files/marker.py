"""The marker, which says whose files a bucket's prefix holds, and which cluster may change them.

A store with versioning keeps each write, so the owner renews the marker only with a reason, and the log records that.
An earlier marker than the recorded one therefore shows an old copy of the bucket.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

_Token = Annotated[str, msgspec.Meta(pattern=r"\A[0-9a-z]{0,64}\Z")]
_Number = Annotated[int, msgspec.Meta(ge=0, lt=10**14)]


class Marker(msgspec.Struct, frozen=True, rename="pascal"):
    team: _Token
    """The same for a cluster and all that are restored or recovered from it."""
    claim: _Token
    """Identifies the one cluster that may write. It changes with each period, so two clones cannot both keep it."""
    period: _Number
    time_ms: _Number
    """When that cluster's leader last renewed the marker (`server/jobs/bucket/ownership.py`)."""
    epoch: Annotated[int, msgspec.Meta(ge=0)] = 0
    """The epoch of the cluster that may write."""
    is_versioned: bool = False
    """Whether the bucket may hold former versions of objects. They stay after its versioning is turned off."""

    def is_foreign_to(self, team: str) -> bool:
        """Whether the marker belongs to a team other than `team`. A missing marker belongs to none."""
        return self.team not in ("", team)

    @property
    def renewal(self) -> tuple[int, int]:
        """Orders the markers of one cluster, the latest last."""
        return self.period, self.time_ms

    def is_later_than(self, other: Marker) -> bool:
        """Whether one cluster has written both markers, and this one later."""
        return (self.team, self.epoch) == (other.team, other.epoch) and self.renewal > other.renewal


class Inquiry(msgspec.Struct, frozen=True, rename="pascal"):
    """Asks whether the owner still runs, before another cluster claims. The owner answers by renewing its marker."""

    renewal: tuple[_Number, _Number]
    """The `Marker.renewal` that the asking cluster has found."""
    time_ms: _Number


OUTDATED_HEARTBEATS = 3
"""A running owner answers an inquiry within this time, and a marker that is younger counts as current."""
ABSENT = Marker("", "", 0, 0)
"""Stands for a prefix with neither a marker nor files."""
ABSENT_BESIDE_FILES = Marker("", "unknown", 0, 0)
"""Stands for a prefix with files, but without a marker."""
