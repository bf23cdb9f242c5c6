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

    def is_foreign_to(self, team: str) -> bool:
        """Whether the marker belongs to a team other than `team`. A missing marker belongs to none."""
        return self.team not in ("", team)


ABSENT = Marker("", "", 0, 0)
"""Stands for a prefix with neither a marker nor files."""
ABSENT_BESIDE_FILES = Marker("", "unknown", 0, 0)
"""Stands for a prefix with files, but without a marker."""
