"""Retention policies and their JSON form in requests, answers, log and snapshots. `retention.py` enforces them."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Collection
from dataclasses import dataclass, replace
from typing import Any

from raftchat.chat.errors import Refused
from raftchat.common.units import parse_duration_ms, parse_size
from raftchat.config import EMPTY_ROOM_AGE_DEFAULT_MS

POLICY_MAX = 2**53 - 1
"""The largest limit, in milliseconds, bytes or items. Every JSON parser represents it exactly."""
KEEP_LEVEL = 7
"""From this feature level on, the log merges a change into the stored policy."""
_UNIT = re.compile(r"(?:(?i:ms|[shd])|m)\s*\Z")
"""The unit of an age. `M` is excluded because it might mean months."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Policy:
    """What a room, or the cluster, may keep. None: no limit.

    A room's `max_messages` and `max_bytes` are its own; the cluster's count all rooms together. A room's `max_age_ms`
    replaces the cluster's for it (`own_age_ms`). The last two limits are for the cluster only.
    """

    max_age_ms: int | None = None
    max_messages: int | None = None
    max_bytes: int | None = None
    """Size of the records in the log."""
    max_file_bytes: int | None = None
    """Size of the files of messages. `files/state.py` enforces it."""
    max_rooms: int | None = None
    empty_room_age_ms: int | None = EMPTY_ROOM_AGE_DEFAULT_MS
    """An empty room is removed this long after its last message or trim. None: never."""
    by_owner: bool = False
    """A room policy that no administrator set. It can never keep messages longer than the cluster's current policy. Not
    a JSON member, because clients must not set it."""

    @property
    def removes_messages(self) -> bool:
        """Whether the policy has a limit by which messages or their files are removed."""
        limits = self.max_age_ms, self.max_messages, self.max_bytes, self.max_file_bytes, self.max_rooms
        return any(limit is not None for limit in limits)

    def own_age_ms(self, cluster: Policy) -> int | None:
        """This room policy's age limit if it is in effect; None if the cluster's applies."""
        own_ms, cluster_ms = self.max_age_ms, cluster.max_age_ms
        longer = own_ms is not None and cluster_ms is not None and own_ms > cluster_ms
        return None if self.by_owner and longer else own_ms

    def effective(self, cluster: Policy) -> Policy:
        """The effective policy of the room, including the cluster's age limit."""
        own_ms = self.own_age_ms(cluster)
        return replace(self, max_age_ms=cluster.max_age_ms if own_ms is None else own_ms)

    def keeping(self, stored: Policy | None, names: Collection[str]) -> Policy:
        """This policy with the named limits of the stored one. Who set `MaxAge` stays with it."""
        stored = stored or Policy()
        kept = {_MEMBERS[name][0]: getattr(stored, _MEMBERS[name][0]) for name in names}
        keeps_age = "MaxAge" in names and stored.max_age_ms is not None
        return replace(self, **kept, by_owner=stored.by_owner if keeps_age else self.by_owner)

    @classmethod
    def from_json(cls, value: Any, *, cluster: bool) -> Policy:
        """Parse a decoded JSON object. Durations are seconds or `"30d"`, sizes bytes or `"1GiB"`; null is no limit. A
        duration string with `M` or without a unit is refused, because a wrong guess would remove messages.

        What is missing is as in `Policy()`. Raises Refused: `body_wrong_type`, `retention_unknown_member`,
        `retention_wrong_type`, `retention_invalid`, `retention_out_of_range`.
        """
        if type(value) is not dict:
            raise Refused("body_wrong_type", "A retention policy must be a JSON object.")
        members = _MEMBERS if cluster else _ROOM_MEMBERS
        limits: dict[str, Any] = {}
        for name, given in value.items():
            if name not in members:
                known = ", ".join(members)
                raise Refused("retention_unknown_member", f"{name} is not a member of this policy; there are {known}.")
            attribute, read, least = members[name]
            if given is None:
                limits[attribute] = None
                continue
            limit = read(name, given)
            if not least <= limit <= POLICY_MAX:
                raise _out_of_range(name, limit < least)
            limits[attribute] = limit
        return cls(**limits)

    def to_json(self, *, cluster: bool) -> dict[str, int | str | None]:
        """All members, in a form that `from_json` reads back exactly. Durations are seconds if they are whole."""
        return self._members(cluster, lambda ms: ms // 1000 if ms % 1000 == 0 else f"{ms}ms")

    def shown(self, *, cluster: bool) -> dict[str, int | float | None]:
        """As `to_json`, for clients: durations are always a number of seconds. Exact up to some ten thousand years."""
        return self._members(cluster, _seconds)

    def _members(self, cluster: bool, duration: Callable[[int], Any]) -> dict[str, Any]:
        members = {}
        for name, (attribute, read, _) in (_MEMBERS if cluster else _ROOM_MEMBERS).items():
            limit: int | None = getattr(self, attribute)
            if limit is None and name == "MaxFileBytes":
                continue  # Nodes below feature level 2 would halt at this member.
            members[name] = duration(limit) if limit is not None and read is _duration_ms else limit
        return members


def limit_names(*, cluster: bool) -> list[str]:
    return list(_MEMBERS if cluster else _ROOM_MEMBERS)


def _seconds(duration_ms: int) -> int | float:
    return duration_ms // 1000 if duration_ms % 1000 == 0 else duration_ms / 1000


def _out_of_range(name: str, is_small: bool) -> Refused:
    _, read, least = _MEMBERS[name]
    bound: float = least if is_small else POLICY_MAX
    which, key = ("small: at least", "min") if is_small else ("large: at most", "max")
    shown = str(bound)
    if read is _duration_ms:
        bound = _seconds(int(bound))
        shown, key = f"{bound} seconds", f"{key}_seconds"
    elif read is _size_bytes:
        shown, key = f"{bound} byte{'s' if bound > 1 else ''}", f"{key}_bytes"
    return Refused("retention_out_of_range", f"{name} is too {which} {shown}; null is no limit.", **{key: bound})


def _whole(given: Any) -> Any:
    """JSON knows one kind of number: 1.0 is whole, too (JSON Schema, Validation, 6.1.1)."""
    return int(given) if type(given) is float and given.is_integer() else given


def _count(name: str, given: Any) -> int:
    count = _whole(given)
    if type(count) is not int:
        raise Refused("retention_wrong_type", f"{name} must be a whole number or null.")
    return count


def _size_bytes(name: str, given: Any) -> int:
    if type(given) is str:
        try:
            return parse_size(given)
        except ValueError as error:
            raise Refused("retention_invalid", f"{name}: {error}") from None
    size = _whole(given)
    if type(size) is not int:
        raise Refused("retention_wrong_type", f'{name} must be a number of bytes, a size like "64MiB", or null.')
    return size


def _duration_ms(name: str, given: Any) -> int:
    if type(given) is str:
        try:
            limit_ms = parse_duration_ms(given, "s")
        except ValueError:
            limit_ms = None
        # Zero needs no unit.
        if limit_ms is None or (limit_ms and not _UNIT.search(given)):
            raise Refused(
                "retention_invalid",
                f"{name}: {given[:100]!r} is not an age. Write it with its unit, as 500ms, 90s, 15m (minutes), 12h or "
                "30d, or as a JSON number of seconds.",
            )
        return limit_ms
    if type(given) is int:
        return given * 1000
    if type(given) is not float or not math.isfinite(given):
        raise Refused("retention_wrong_type", f'{name} must be a number of seconds, a duration like "30d", or null.')
    # A huge float could overflow when multiplied. A tiny negative value must not round to zero.
    limit_ms = round(given * 1000) if abs(given) < 1e300 else round(given) * 1000
    return min(limit_ms, -1) if given < 0 else limit_ms


_Member = tuple[str, Callable[[str, Any], int], int]
_ROOM_MEMBERS: dict[str, _Member] = {
    "MaxAge": ("max_age_ms", _duration_ms, 1),
    "MaxMessages": ("max_messages", _count, 1),
    "MaxBytes": ("max_bytes", _size_bytes, 1),
    "MaxFileBytes": ("max_file_bytes", _size_bytes, 1),
}
_MEMBERS: dict[str, _Member] = {
    **_ROOM_MEMBERS,
    "MaxRooms": ("max_rooms", _count, 1),
    "EmptyRoomAge": ("empty_room_age_ms", _duration_ms, 0),
}
