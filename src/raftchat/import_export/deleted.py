"""Finds the messages that one export has and another shows to be deleted, where the two come from the same chat.

No export lists what was deleted. But if an export covers a message's room and time and lacks it, it is the later one.
Exports of one Slack workspace are one source, so `slack.py` compares them itself.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence

from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.import_export.model import Room, Team
from raftchat.import_export.staging import Doubtful, Staging

_Covers = Callable[[str, int], bool]
"""Whether an export would have the message with this `ref` and time, if it still existed."""


class Overlaps:
    def __init__(self, staging: Staging, kinds: Sequence[str]) -> None:
        """`kinds`: the format of each export."""
        self._staging, self._kinds = staging, kinds
        self._rooms: list[dict[str, Room]] = [{} for _ in kinds]
        for source, room in staging.items(Room):
            self._rooms[source].setdefault(room.ref, room)
        self._heads = {source: team for source, team in staging.items(Team) if team.last_id}
        self.same_chat: set[tuple[int, int]] = set()
        """The pairs of exports in one format that share a message, in both orders."""
        self.superseded_by: dict[int, int] = {}
        """For an export, the latest one of the same chat, if that is another."""
        self._ends: dict[int, int] = {}
        lacks = {(old, new): self._lacks(old, new) for old, new in staging.sources_with_equal_times()}
        self.deleted: list[Doubtful] = []
        self.disputed: list[Doubtful] = []
        """Where each of two exports lacks messages of the other, neither is simply the later one."""
        for (old, new), lacked in lacks.items():
            (self.disputed if lacks[new, old] else self.deleted).extend(lacked)
            is_later = self._ends.get(new, 0) > self._ends.get(self.superseded_by.get(old, old), 0)
            if (old, new) in self.same_chat and not lacks[new, old] and (is_later or lacked):
                self.superseded_by[old] = new

    def _lacks(self, old: int, new: int) -> list[Doubtful]:
        """Return the messages of `old` that `new` covers and lacks."""
        rooms = self._same_rooms(old, new)
        shared = [each for each in self._staging.shared(old, new) if rooms.get(each.room) == each.other_room]
        if not shared:
            return []
        kind = self._kinds[new]
        has_same_ids = kind == self._kinds[old] == "jsonl" and all(each.has_same_refs for each in shared)
        first_ms, last_ms = min(each.first_ms for each in shared), max(each.last_ms for each in shared)
        covers: _Covers = lambda ref, time_ms: first_ms <= time_ms <= last_ms  # noqa: E731
        if kind != self._kinds[old]:
            if kind != "jsonl":
                return []  # A team that has imported an export has gone on writing.
        elif has_same_ids:
            self.same_chat.add((old, new))
            covers = self._by_id(new)
            if new in self._heads:  # A whole export lacks only the rooms that were deleted.
                rooms = {ref: ref for ref in self._rooms[old]}
        elif kind == "mattermost":
            self.same_chat.add((old, new))
            first_ms, last_ms = self._staging.span_ms(new)
            self._ends[new] = last_ms
        return [
            Doubtful(old, room, ref, where)
            for room, other in rooms.items()
            for ref, time_ms, where in self._staging.only_in(
                (old, room), (new, other), "ref" if has_same_ids else "time_ms"
            )
            if covers(ref, time_ms)
        ]

    def _same_rooms(self, old: int, new: int) -> dict[str, str]:
        """Return the `ref` in `new` for each room of `old` that it lists too."""
        if self._kinds[old] == self._kinds[new]:
            return {ref: ref for ref in self._rooms[old] if ref in self._rooms[new]}
        uses = Counter(room.name for room in self._rooms[old].values())
        names = {ref: room.name for ref, room in self._rooms[old].items() if uses[room.name] == 1}
        refs = {room.name: ref for ref, room in self._rooms[new].items()}
        return {ref: refs[name] for ref, name in names.items() if name in refs}

    def _by_id(self, source: int) -> _Covers:
        """IDs jump at a restore or a takeover. What was lost before a jump was not deleted, so each range is apart."""
        head = self._heads.get(source)
        ids = [int(ref) for ref in self._staging.refs(source) if ref.isdecimal()] + ([head.last_id] if head else [])
        last_ids = {id // SKIPPED_IDS: id for id in sorted(ids)}
        after = head.after_id if head else min(ids, default=0)
        self._ends[source] = max(ids, default=0)
        return lambda ref, _: ref.isdecimal() and after < int(ref) <= last_ids.get(int(ref) // SKIPPED_IDS, 0)
