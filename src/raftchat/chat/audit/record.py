"""One record of the audit log.

Records stay unless the team sets a limit (`limit.py`), and every administrator reads them. So their values hold no
secret, nothing that a private room hides from administrators, and no text whose erasure is promised: that of a message,
a topic or a profile, and the label or URL of a token, a passkey, a device or a hook.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from raftchat.common.units import rfc3339

_LIST_MAX_BYTES = 16_000

Values = dict[str, str | int | float | bool | list[str] | None]
"""What an operation set, by the names that the API has for it."""


class AuditRecord(NamedTuple):
    id: int
    """Index of its entry."""
    time_ms: int
    by: str
    """The requester's name; empty for a client on a node's own machine."""
    address: str
    what: str
    of: str
    values: Mapping[str, Any] = {}
    """What the operation set. See `Values`."""
    dropped: int = 0
    """How many later records of this account and day are no longer kept."""
    actor: int = 0
    """The requester's ID, if the operation needs no administrator. It is not stored."""

    def old_fields(self) -> tuple[Any, ...]:
        """Return the fields that a snapshot stores below feature level 5: all before `values`."""
        return self[:6]

    def joined(self, later: AuditRecord) -> AuditRecord:
        """Merge two records of the same entry. The first one with a subject (`of`) is named first."""
        first, second = sorted((self, later), key=lambda each: not each.of)
        return first._replace(what=f"{first.what} and {second.what}", values={**second.values, **first.values})


def time_value(time_ms: int) -> str | None:
    """Format a time for an audit record's values. Return None for 0, which means never."""
    return rfc3339(time_ms).decode() if time_ms else None


def list_value(items: Iterable[str]) -> list[str]:
    """Return a list for an audit record's values. A very long one is truncated, and says how many are missing."""
    whole, size_bytes = list(items), 0
    for count, item in enumerate(whole):
        if (size_bytes := size_bytes + len(item.encode()) + len('"",')) > _LIST_MAX_BYTES:
            return [*whole[:count], f"… and {len(whole) - count} more"]
    return whole
