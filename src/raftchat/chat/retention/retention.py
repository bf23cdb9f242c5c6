"""Plans which messages and rooms the retention policies remove. The leader proposes the plan's commands.

A plan is a pure function of the state, the log, and a time from `retention_clock.py`. Planning again before the last
plan is applied gives the same commands. They take effect once, because each is conditional on the state it was made
from. Does not know how disk space is reclaimed.
"""

from __future__ import annotations

import heapq
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, Protocol

from msgspec import Struct, field

from raftchat.chat.commands import Command, RoomTrim, remove_room, trim_json, trim_rooms
from raftchat.chat.entries import Entry
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import ChatState
from raftchat.common.steps import Steps, at_once

_STILL_ACTIVE_MS = 60_000
_COMMAND_OVERHEAD_BYTES = 64
"""A record's header, the brackets of its value, padding."""
_CLUSTERS_SHARE = 4
"""One in this many of a plan's rooms is reserved for the cluster's limits, however many rooms exceed their own."""


class Trim(Protocol):
    """A room's new floor and the messages below it. Implemented by `_log.Trim`."""

    @property
    def floor(self) -> int: ...
    @property
    def messages(self) -> int: ...
    @property
    def bytes(self) -> int: ...
    @property
    def first_id(self) -> int: ...


class Source(Protocol):
    """The needed part of `_log.LogReader`. It must have seen all entries that the state has applied."""

    def entries(self, first_index: int, last_index: int) -> Sequence[Entry]: ...
    def trim(
        self, key: bytes, floor: int, last_index: int, *, messages: int, bytes: int, before_ms: int, below: int
    ) -> Trim: ...
    def nth_oldest(self, floors: Mapping[bytes, int], last_index: int, *, messages: int, bytes: int) -> int: ...


class RoomLoss(NamedTuple):
    key: bytes
    messages: int
    bytes: int
    removed: bool
    """The room itself is removed too."""
    below: int
    """The messages with a lower ID go."""


class Plan(Struct):
    commands: list[Command] = field(default_factory=list)
    """To be proposed in this order."""
    rooms: list[RoomLoss] = field(default_factory=list)
    """Which rooms lose something; each once."""
    unreadable: dict[bytes, Exception] = field(default_factory=dict)
    """Read errors by skipped room. The empty key stands for the cluster's limits."""
    more: bool = False
    """More is due than `rooms_max` or `messages_max` allow: plan again once this plan is applied."""

    @property
    def messages(self) -> int:
        return sum(room.messages for room in self.rooms)

    @property
    def bytes(self) -> int:
        return sum(room.bytes for room in self.rooms)

    def to_json(self) -> dict[str, Any]:
        """The answer to a dry run."""
        return {
            "Messages": self.messages,
            "Bytes": self.bytes,
            "Rooms": [
                {"Name": room.key.decode(), "Messages": room.messages, "Bytes": room.bytes, "Removed": room.removed}
                for room in self.rooms
            ],
        }


def plan(
    state: ChatState,
    source: Source,
    now_ms: int,
    *,
    cluster: Policy | None,
    rooms: Mapping[bytes, Policy],
    record_size_max_bytes: int,
    rooms_max: int | None = None,
    messages_max: int | None = None,
    look_at_all: bool = False,
    faults: tuple[type[Exception], ...] = (),
) -> Plan:
    """Plan what the policies remove at `now_ms` (`RetentionClock`). Without a cluster policy, the defaults apply.

    Whole rooms go first: empty ones, then the least recently active beyond `max_rooms`. Next go messages by age and by
    the rooms' own limits, then the oldest of all until the cluster's limits hold. A plan covers every message beyond a
    limit, so a busy room appears in each. The caller decides how often to plan.

    At most `rooms_max` rooms are examined in detail and changed. The cluster's limits depend on what all rooms lose by
    their own, so they wait if more rooms than that are due. With `look_at_all` they do not wait: the remaining rooms
    are measured too, at some µs each, and trimmed by a later plan. So are the messages beyond `messages_max`, except
    that a room which is removed whole may have more.

    Raises the log's read errors except `faults`. Rooms with those are skipped and listed in `unreadable`.
    """
    planner = _Planner(state, source, now_ms, cluster or Policy(), rooms, rooms_max, faults)
    return planner.plan(record_size_max_bytes, look_at_all=look_at_all, messages_max=messages_max)


def dry_run(
    state: ChatState,
    source: Source,
    now_ms: int,
    *,
    cluster: Policy | None,
    rooms: Mapping[bytes, Policy],
    rooms_max: int,
) -> Steps[Plan]:
    """Work out what retention would remove, in steps. Unlike that of `plan`, the result has no commands.

    Log entries may be applied between the steps, so the rooms may be measured at different moments. Raises the log's
    read errors.
    """
    return _Planner(state, source, now_ms, cluster or Policy(), dict(rooms), rooms_max, ()).dry_run()


def lost_by(state: ChatState, source: Source, now_ms: int, cluster: Policy, record_size_max_bytes: int) -> int:
    """Count the messages that this cluster policy would remove at once, beyond those that the present one does."""
    before, after = (
        plan(
            state, source, now_ms, cluster=each, rooms=state.policies.rooms, record_size_max_bytes=record_size_max_bytes
        )
        for each in (state.policies.cluster, cluster)
    )
    return max(0, after.messages - before.messages)


class _Cut(NamedTuple):
    """A room's new floor, and how much it removes."""

    floor: int
    messages: int
    bytes: int
    first_id: int


class _Limits(NamedTuple):
    """Arguments of `Source.trim`: the minimum to remove."""

    messages: int = 0
    bytes: int = 0
    before_ms: int = 0
    below: int = 0


class _Planner:
    def __init__(
        self,
        state: ChatState,
        source: Source,
        now_ms: int,
        cluster: Policy,
        policies: Mapping[bytes, Policy],
        rooms_max: int | None,
        faults: tuple[type[Exception], ...],
    ) -> None:
        self._state = state
        self._source = source
        self._now_ms = now_ms
        self._cluster = cluster
        self._policies = policies
        self._left = len(state.rooms) if rooms_max is None else rooms_max
        """Rooms that may still be changed."""
        self._faults = faults
        self._removed: dict[bytes, RoomLoss] = {}
        self._cuts: dict[bytes, _Cut] = {}
        self._waiting: dict[bytes, int] = {}
        """The future floors of rooms that exceed their own limits but are left to a later plan."""
        self._messages, self._bytes = state.rooms.message_count, state.rooms.size_bytes
        """The totals that remain after these removals."""
        self._plan = Plan()

    def plan(self, record_size_max_bytes: int, *, look_at_all: bool, messages_max: int | None) -> Plan:
        at_once(self._measure(look_at_all=look_at_all))
        if messages_max is not None:
            self._shorten(messages_max)
        self._plan.commands = [remove_room(key, loss.below - 1) for key, loss in self._removed.items()]
        self._plan.commands += _split(map(trim_json, self._trims()), record_size_max_bytes)
        return self._with_losses()

    def dry_run(self) -> Steps[Plan]:
        yield from self._measure(look_at_all=False)
        return self._with_losses()

    def _measure(self, *, look_at_all: bool) -> Steps[None]:
        self._remove_rooms(self._empty_rooms())
        self._remove_rooms(self._rooms_beyond_max())
        # The backlog of whole rooms does not keep growing, so the cluster's limits can wait for it.
        look_at_all &= not self._plan.more
        yield from self._cut_by_own_limits(share=look_at_all and any(self._beyond_clusters()))
        if self._plan.more and look_at_all and any(self._beyond_clusters()):
            self._look_at_waiting()
        if look_at_all or not self._plan.more:
            yield from self._cut_oldest()

    def _least[T: (bytes, tuple[int, bytes])](self, found: Iterable[T]) -> list[T]:
        """The smallest items, ascending: as many as rooms may still be changed, plus one so `_take` sees a rest.

        A full sort would hold the GIL throughout. With 500,000 rooms, that silences a leader until it is deposed.
        """
        return heapq.nsmallest(self._left + 1, found)

    def _take(self, found: list[bytes]) -> list[bytes]:
        """As many of these rooms as may still be changed."""
        taken = found[: self._left]
        self._left -= len(taken)
        self._plan.more |= len(taken) < len(found)
        return taken

    # Removing whole rooms

    def _empty_rooms(self) -> list[bytes]:
        age_ms = self._cluster.empty_room_age_ms
        if age_ms is None:
            return []
        rooms = self._state.rooms
        return self._least(
            key
            for key in self._state.rooms.empty.difference(self._state.trash.rooms)  # The trash has its own time.
            if self._now_ms - max(rooms[key].last_time_ms, rooms[key].trimmed_time_ms) >= age_ms
        )

    def _rooms_beyond_max(self) -> list[bytes]:
        most = self._cluster.max_rooms
        if most is None:
            return []
        beyond = len(self._state.rooms) - len(self._removed) - most
        if beyond <= 0:
            return []
        # A last ID belongs to one message, hence to one room.
        staying = ((room.last_id, key) for key, room in self._state.rooms.items() if key not in self._removed)
        return [key for _, key in self._least(staying)[:beyond]]

    def _remove_rooms(self, keys: list[bytes]) -> None:
        for key in self._take(keys):
            room = self._state.rooms[key]
            self._removed[key] = RoomLoss(key, room.count, room.bytes, removed=True, below=room.last_id + 1)
            self._messages, self._bytes = self._messages - room.count, self._bytes - room.bytes

    # Removing messages

    def _staying(self, rooms: Iterable[tuple[bytes, Room]]) -> Iterator[tuple[bytes, Room]]:
        """Those rooms that have messages, are readable, and are not removed by this plan."""
        left_out = {*self._removed, *self._plan.unreadable}
        return ((key, room) for key, room in rooms if room.count and key not in left_out)

    def _oldest(self, but: Iterable[bytes]) -> list[tuple[int, bytes]]:
        """(first ID, key) of the remaining rooms with the oldest messages, except those in `but`."""
        left_out = {*self._removed, *self._plan.unreadable, *but}
        rooms = self._state.rooms.items()
        return self._least((room.first_id, key) for key, room in rooms if room.count and key not in left_out)

    def _cut_by_own_limits(self, *, share: bool) -> Steps[None]:
        """`share`: if more rooms are due than may be changed, reserve a share for the cluster's limits."""
        rooms = self._state.rooms
        own = ((key, rooms[key]) for key in self._policies if key in rooms)
        due = {key: room.first_id for key, room in self._staying(own) if self._exceeds(key, room)}
        if self._cluster.max_age_ms is not None:
            due |= {key: first_id for first_id, key in self._older_than(self._cluster.max_age_ms)}
        oldest = self._least((first_id, key) for key, first_id in due.items())
        others = self._left // _CLUSTERS_SHARE if share and len(oldest) > self._left else 0
        self._left -= others
        kept_messages = kept_bytes = 0
        for key in self._take([key for _, key in oldest]):
            if (room := rooms.get(key)) is not None:  # The room may have been removed while a dry run was paused.
                self._cut(key, self._own_limits(key))
                if cut := self._cuts.get(key):
                    kept_messages += room.count - cut.messages
                    kept_bytes += room.bytes - cut.bytes
            yield
        self._left += others
        # The totals may have changed during the pauses. A room that was cut counts as it was then, the others as now.
        planned = [rooms[key] for key in (*self._removed, *self._cuts) if key in rooms]
        self._messages = rooms.message_count - sum(room.count for room in planned) + kept_messages
        self._bytes = rooms.size_bytes - sum(room.bytes for room in planned) + kept_bytes

    def _own_limits(self, key: bytes) -> _Limits:
        room, policy = self._state.rooms[key], self._policies.get(key, _NO_POLICY)
        own_age_ms = policy.own_age_ms(self._cluster)
        max_age_ms = self._cluster.max_age_ms if own_age_ms is None else own_age_ms
        by_age = (0, 0) if max_age_ms is None else self._too_old(max_age_ms)
        return _Limits(_beyond(room.count, policy.max_messages), _beyond(room.bytes, policy.max_bytes), *by_age)

    def _too_old(self, age_ms: int) -> tuple[int, int]:
        """Return a date and an index. A message with an earlier date or a lower ID is older than `age_ms`."""
        return self._state.time_corrections.certainly_older(max(0, self._now_ms - age_ms), self._now_ms)

    def _look_at_waiting(self) -> None:
        """Measure what the deferred rooms will lose, so that the cluster's limits do not remove it elsewhere too."""
        ages = self._cluster.max_age_ms is not None
        # Messages age in ID order, so none after the first young message is too old.
        young = (cut.first_id for key, cut in self._cuts.items() if cut.first_id and key not in self._policies)
        first_young = min(young, default=self._state.applied_index + 1) if ages else 0
        for key, room in self._staying(self._state.rooms.items()):
            if key not in self._cuts and (room.first_id < first_young or key in self._policies):
                trim = self._trim(key, room.floor, self._own_limits(key))
                if trim is not None and trim.messages:
                    self._waiting[key] = trim.floor

    def _exceeds(self, key: bytes, room: Room) -> bool:
        policy = self._policies[key]
        if _beyond(room.count, policy.max_messages) or _beyond(room.bytes, policy.max_bytes):
            return True
        own_age_ms = policy.own_age_ms(self._cluster)
        if own_age_ms is None:
            return False
        try:
            return self._is_older(room.first_id, own_age_ms)
        except self._faults as error:
            self._plan.unreadable[key] = error
            return False

    def _older_than(self, age_ms: int) -> list[tuple[int, bytes]]:
        """Return (first ID, key) of the rooms whose first message exceeds the cluster's age limit, up to `_least`.

        Messages age in the order of their IDs, so a binary search over the first IDs needs few lookups.
        """
        others = {key for key, policy in self._policies.items() if policy.own_age_ms(self._cluster) is not None}
        oldest = self._oldest(others)
        are_all = len(oldest) <= self._left
        low, high = 0, len(oldest)
        while low < high:
            middle = (low + high) // 2
            first_id, key = oldest[middle]
            try:
                too_old = self._is_older(first_id, age_ms)
            except self._faults as error:
                self._plan.unreadable[key] = error
                del oldest[middle]
                high -= 1
                continue
            low, high = (middle + 1, high) if too_old else (low, middle)
        # Unreadable rooms shorten the list, so `_take` would not notice that more may follow.
        self._plan.more |= not are_all and low == len(oldest)
        return oldest[:low]

    def _is_older(self, index: int, age_ms: int) -> bool:
        before_ms, below = self._too_old(age_ms)
        (entry,) = self._source.entries(index, index)
        return entry.time_ms < before_ms or index < below

    def _cut_oldest(self) -> Steps[None]:
        """Enforce the cluster's limits on what the other rules have left."""
        beyond_messages, beyond_bytes = self._beyond_clusters()
        if not beyond_messages and not beyond_bytes:
            return
        floors = {key: room.floor for key, room in self._staying(self._state.rooms.items())}
        floors |= self._waiting
        floors |= {key: cut.floor for key, cut in self._cuts.items()}
        try:
            below = self._source.nth_oldest(
                floors, self._state.applied_index, messages=beyond_messages, bytes=beyond_bytes
            )
        except self._faults as error:
            # Without the unreadable part, the oldest messages cannot be determined.
            self._plan.unreadable[b""] = error
            return
        yield
        again = sorted((cut.first_id, key) for key, cut in self._cuts.items() if 0 < cut.first_id < below)
        more = [key for first_id, key in self._oldest(self._cuts) if first_id < below]
        for key in [*(key for _, key in again), *self._take(more)]:
            if key in self._state.rooms:
                self._cut(key, _Limits(below=below))
            yield

    def _beyond_clusters(self) -> tuple[int, int]:
        """How many messages, and bytes, are beyond the cluster's limits."""
        cluster = self._cluster
        return _beyond(self._messages, cluster.max_messages), _beyond(self._bytes, cluster.max_bytes)

    def _cut(self, key: bytes, limits: _Limits) -> None:
        """Raise the room's planned floor until `limits` are met."""
        room, before = self._state.rooms[key], self._cuts.get(key)
        trim = self._trim(key, before.floor if before else room.floor, limits)
        if trim is not None and trim.messages:
            gone = before or _Cut(room.floor, 0, 0, room.first_id)
            self._cuts[key] = _Cut(trim.floor, gone.messages + trim.messages, gone.bytes + trim.bytes, trim.first_id)

    def _trim(self, key: bytes, floor: int, limits: _Limits) -> Trim | None:
        """Measure a trim and subtract it from the totals. None if the log is unreadable there."""
        try:
            trim = self._source.trim(key, floor, self._state.applied_index, **limits._asdict())
        except self._faults as error:
            self._plan.unreadable[key] = error
            return None
        self._messages, self._bytes = self._messages - trim.messages, self._bytes - trim.bytes
        return trim

    def _shorten(self, left: int) -> None:
        """Leave all but `left` of the planned messages to later plans."""
        for number, (key, loss) in enumerate(list(self._removed.items())):
            if number and loss.messages > max(0, left):
                del self._removed[key]
                self._plan.more = True
            left -= loss.messages
        for key, cut in list(self._cuts.items()):
            if cut.messages > left:
                del self._cuts[key]
                self._plan.more = True
                if left > 0:
                    self._cut(key, _Limits(messages=left))
            left -= cut.messages

    # Building the result

    def _with_losses(self) -> Plan:
        self._plan.rooms += self._removed.values()
        for key, cut in self._cuts.items():
            self._plan.rooms.append(RoomLoss(key, cut.messages, cut.bytes, removed=False, below=cut.floor))
        return self._plan

    def _trims(self) -> Iterator[RoomTrim]:
        for key, cut in list(self._cuts.items()):
            room = self._state.rooms[key]
            trim = RoomTrim(key, room.floor, *cut)
            if not cut.first_id and room.count > 1 and self._now_ms - room.last_time_ms < _STILL_ACTIVE_MS:
                # A trim that empties the room has no effect if a post precedes it, as always happens in a busy room. So
                # first trim all but the newest message, which works in any case.
                last_index, messages = self._state.applied_index, room.count - 1
                try:
                    but_one = self._source.trim(
                        key, room.floor, last_index, messages=messages, bytes=0, before_ms=0, below=0
                    )
                except self._faults as error:
                    self._plan.unreadable[key] = error
                    del self._cuts[key]
                    continue
                yield RoomTrim(key, room.floor, but_one.floor, but_one.messages, but_one.bytes, but_one.first_id)
                trim = RoomTrim(
                    key, but_one.floor, cut.floor, cut.messages - but_one.messages, cut.bytes - but_one.bytes, 0
                )
            yield trim


_NO_POLICY = Policy()


def _beyond(has: int, most: int | None) -> int:
    return 0 if most is None else max(0, has - most)


def _split(trims: Iterable[bytes], record_size_max_bytes: int) -> Iterator[Command]:
    """As few commands as their size allows."""
    batch: list[bytes] = []
    size_bytes = _COMMAND_OVERHEAD_BYTES
    for trim in trims:
        if batch and size_bytes + len(trim) + 1 > record_size_max_bytes:
            yield trim_rooms(batch)
            batch, size_bytes = [], _COMMAND_OVERHEAD_BYTES
        batch.append(trim)
        size_bytes += len(trim) + 1
    if batch:
        yield trim_rooms(batch)
