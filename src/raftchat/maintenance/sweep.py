"""Chooses when to rewrite the segments that hold anything removed, however little space that frees.

This gives removed rooms, expired messages and outdated commands a deadline. Retention removes something all the time,
so each segment has one moment in every period, and is swept only then. The moments are spread over the period, so few
replaced files wait for their grace at once. They follow the wall clock, so a restart does not postpone them.

Nothing is stored. A segment is clean if its live records and its commands without text add up to all that it holds.
"""

from __future__ import annotations

import logging
from collections.abc import Mapping, Sequence
from math import inf

from raftchat import _log
from raftchat.chat.attention.done_marks import KIND_DONE
from raftchat.chat.attention.push import KIND_PUSH_WARNING
from raftchat.chat.attention.read_before import KIND_READ_ALL
from raftchat.chat.attention.threads import KIND_THREAD
from raftchat.chat.bots.bot_endpoints import KIND_BOT_REQUESTS
from raftchat.chat.bots.bot_passes import KIND_BOT_PASS
from raftchat.chat.bots.bot_places import KIND_BOT_PLACE
from raftchat.chat.cluster.feature_level import KIND_LEVEL
from raftchat.chat.cluster.health import KIND_HEALTH
from raftchat.chat.cluster.join_tokens import KIND_JOIN_TOKEN
from raftchat.chat.commands import KIND_DELETE, KIND_MEMBERSHIP, KIND_POST, KIND_RETENTION, KIND_TRIM
from raftchat.chat.conversation.commands import KIND_PIN
from raftchat.chat.hooks.commands import KIND_DELIVERIES
from raftchat.chat.messages.orphans import KIND_FORGET
from raftchat.chat.rooms.direct import KIND_DIRECT
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM, KIND_MARKS
from raftchat.chat.rooms.trash import KIND_TRASH
from raftchat.chat.vacuum import KIND_VACUUM
from raftchat.config import Config
from raftchat.maintenance.interfaces import Clock, InitialState, Reader, Segment

log = logging.getLogger(__name__)

Name = tuple[int, int]

PERIOD_GRACES = 20
"""Of the deadline of 24 grace periods, two seals and the replaced file take three. One is left for the work."""
_SLICE_ENTRIES = 4096
_GOLDEN_RATIO = 0.6180339887498949
"""Its multiples spread evenly over the period, for any number of consecutive segments."""

_NEITHER_HOLD_NOR_REMOVE = frozenset(
    (
        _log.KIND_NOOP,
        KIND_MEMBERSHIP,
        KIND_TRIM,
        KIND_RETENTION,
        KIND_LEVEL,
        KIND_MARKS,
        KIND_CREATE_ROOM,
        KIND_PIN,
        KIND_DIRECT,
        KIND_DELIVERIES,
        KIND_THREAD,
        KIND_READ_ALL,
        KIND_DONE,
        KIND_BOT_PLACE,
        KIND_BOT_PASS,
        KIND_BOT_REQUESTS,
        KIND_PUSH_WARNING,
        KIND_HEALTH,
        KIND_JOIN_TOKEN,
    )
)
_WITHOUT_TEXT = _NEITHER_HOLD_NOR_REMOVE | {
    _log.KIND_REMOVE_ROOM,
    KIND_DELETE,
    KIND_FORGET,
    KIND_TRASH,
    KIND_VACUUM,
}
"""These hold nothing that people wrote, except the names of rooms. Any other command is swept, even if it is still in
effect: the snapshots have its result. So is each that has a client's address for the audit log."""


def may_erase(kind: int) -> bool:
    """Whether an entry of this kind may remove text from the state without changing the size of the messages."""
    return kind != KIND_POST and kind not in _NEITHER_HOLD_NOR_REMOVE


def period_ms(config: Config) -> int:
    return max(PERIOD_GRACES * config.delete_grace_ms, config.roll_interval_ms, 1)


class Sweep:
    def __init__(
        self, config: Config, start: InitialState, reader: Reader, faults: tuple[type[Exception], ...], clock: Clock
    ) -> None:
        """`faults`: the reader's errors."""
        self._reader = reader
        self._faults = faults
        self._clock = clock
        self._period_ms = period_ms(config)
        now_ms = clock.monotonic_ms()
        self._wall_offset_ms = clock.wall_ms() - now_ms
        self._missed_since_ms = min(now_ms, start.log_time_ms - self._wall_offset_ms) - config.delete_grace_ms
        """The last run may have missed the moments from here on, of the segments up to `_start_index`."""
        self._start_index = start.state.applied_index
        self._met: set[int] = set()
        """Sequences of those segments, once they were checked."""
        self._checked: dict[Name, int] = {}
        """Segment → its live bytes when it was last checked."""
        self._without_text: dict[Name, int] = {}
        """Segment → size of its commands without text, once it was read."""
        self._moments: dict[Name, float] = {}
        """Of the segments that are not known to be clean."""

    @property
    def due_ms(self) -> float:
        """When to call `next` again; inf: all is clean."""
        return min(self._moments.values(), default=inf)

    def check(self, segments: Sequence[Segment], live_bytes: Mapping[Name, int]) -> None:
        """`segments`: the whole log. `live_bytes`: of those that may be rewritten, by the older snapshot."""
        names = {(segment.sequence, segment.revision) for segment in segments}
        self._checked = {name: size for name, size in self._checked.items() if name in live_bytes}
        self._moments = {name: at_ms for name, at_ms in self._moments.items() if name in live_bytes}
        self._without_text = {name: size for name, size in self._without_text.items() if name in names}
        changed = {name for name, size in live_bytes.items() if self._checked.get(name) != size} - self._moments.keys()
        self._checked |= live_bytes
        unknown = [one for one in segments if (one.sequence, one.revision) in changed]
        found_at_start = {one.sequence for one in unknown if one.last_index <= self._start_index} - self._met
        self._met |= found_at_start
        for name in self._unclean(unknown):
            since_ms = self._missed_since_ms if name[0] in found_at_start else self._clock.monotonic_ms()
            self._moments[name] = self._moment_after(name, since_ms)

    def next(self, segments: Sequence[Segment]) -> int | None:
        """The position of the segment to rewrite now, after `check`. Reads at most one segment."""
        if self._clock.monotonic_ms() < self.due_ms:
            return None
        name = min(self._moments, key=self._moments.__getitem__)
        at = next(at for at, one in enumerate(segments) if (one.sequence, one.revision) == name)
        segment = segments[at]
        if segment.revision or name in self._without_text:
            return at
        try:
            sizes = self._sizes_by_kind(segment)
        except self._faults as error:
            log.error("Removed text stays in a segment that cannot be read: %s", error, extra={"path": segment.path})
            del self._moments[name]
            return None
        self._without_text[name] = sum(size for kind, size in sizes.items() if kind in _WITHOUT_TEXT)
        if self._unclean([segment]):
            return at
        del self._moments[name]
        return None

    def may_erase_in(self, segments: Sequence[Segment]) -> bool:
        """Whether `may_erase` holds for an entry of these segments, which are not compacted."""
        try:
            return any(may_erase(kind) for segment in segments for kind in self._sizes_by_kind(segment))
        except self._faults:
            return True

    def _sizes_by_kind(self, segment: Segment) -> dict[int, int]:
        """Raises the reader's errors."""
        sizes: dict[int, int] = {}
        for first_index in range(segment.base_index, segment.last_index + 1, _SLICE_ENTRIES):
            for run in self._reader.scan(first_index, min(segment.last_index, first_index + _SLICE_ENTRIES - 1)):
                sizes[run.kind] = sizes.get(run.kind, 0) + run.bytes
            self._clock.pause()
        return sizes

    def _unclean(self, segments: Sequence[Segment]) -> list[Name]:
        """Those with more records than are accounted for. That includes entries that a new leader has cut off."""
        if not segments:
            return []
        mapped = {one.base_index: one for one in self._reader.mapped(segments[-1].last_index)}
        unclean = []
        for segment in segments:
            name = segment.sequence, segment.revision
            if (one := mapped.get(segment.base_index)) is not None:
                end = one.start + self._checked[name] + self._without_text.get(name, 0)
                # Only zeros follow the records, and no record has as many in a row.
                if any(one.data[end : end + _log.RECORD_HEADER_BYTES]):
                    unclean.append(name)
        return unclean

    def _moment_after(self, name: Name, since_ms: float) -> float:
        phase_ms = name[0] * _GOLDEN_RATIO % 1 * self._period_ms
        return since_ms + (phase_ms - since_ms - self._wall_offset_ms) % self._period_ms
