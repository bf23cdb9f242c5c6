"""The object `owner.json`, which says whose files a bucket's prefix holds, and which cluster may change them."""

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
    """That cluster's leader renews the marker each `bucket_heartbeat_ms`."""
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


OUTDATED_HEARTBEATS = 3
"""A marker that is not renewed for this long has no running owner, or is in a copy of the bucket."""
ABSENT = Marker("", "", 0, 0)
"""Stands for a prefix with neither a marker nor files."""
ABSENT_BESIDE_FILES = Marker("", "unknown", 0, 0)
"""Stands for a prefix with files, but without a marker."""
