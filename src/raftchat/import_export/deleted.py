"""Finds the messages that one export has and another shows to be deleted, where the two come from the same chat.

No export lists what was deleted. But if an export covers a message's room and time and lacks it, it is the later one,
or it is incomplete. Where that cannot be told, the operator decides.
Exports of one Slack workspace are one source, so `slack.py` compares them itself.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Sequence
from math import inf
from typing import Literal

from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.import_export.model import CUT, SAME_ID, UNREADABLE, WRONG_DATE, BadExport, Loss, Person, Room, Team
from raftchat.import_export.staging import DAY_MS, Doubtful, Staging

Decision = Literal["keep", "drop"]
"""What the operator has said about the messages that were perhaps deleted."""
_NAMED_MAX = 3
_Covers = Callable[[str, int], bool]
"""Whether an export would have the message with this `ref` and time, if it still existed."""


class Overlaps:
    def __init__(self, staging: Staging, kinds: Sequence[str], paths: Sequence[str]) -> None:
        """`kinds`, `paths`: the format and the file of each export."""
        self._staging, self._kinds = staging, kinds
        self._rooms: list[dict[str, Room]] = [{} for _ in kinds]
        for source, room in staging.items(Room):
            self._rooms[source].setdefault(room.ref, room)
        self._heads = {source: team for source, team in staging.items(Team) if team.last_id}
        counts: Counter[int] = Counter()
        for source, _, count in staging.messages_by_room():
            counts[source] += count
        damaged = {source for source, loss in staging.items(Loss) if loss.what in (UNREADABLE, WRONG_DATE, SAME_ID)}
        cut = {source: head for source, head in self._heads.items() if counts[source] < head.messages}
        self.losses = [
            Loss(CUT, f"{paths[source]} has {counts[source]} of {head.messages}")
            for source, head in cut.items()
            if source not in damaged
        ]
        self._incomplete = damaged | cut.keys()
        self._counted = {source for source, head in self._heads.items() if head.messages} - self._incomplete
        """The exports that prove to be as they were written."""
        self.same_chat: set[tuple[int, int]] = set()
        """The pairs of exports in one format that share a message, in both orders."""
        self.superseded_by: dict[int, int] = {}
        """For an export, the latest one of the same chat, if that is another."""
        self._ends: dict[int, int] = {}
        pairs = staging.sources_with_equal_times() if len(counts) > 1 else ()
        lacks = {(old, new): self._lacks(old, new) for old, new in pairs}
        self.deleted: list[Doubtful] = []
        self.disputed: list[Doubtful] = []
        """Where each of two exports lacks messages of the other, neither is simply the later one."""
        for (old, new), lacked in lacks.items():
            (self.disputed if lacks[new, old] else self.deleted).extend(lacked)
            is_later = self._ends.get(new, 0) > self._ends.get(self.superseded_by.get(old, old), 0)
            is_later |= any(not each.doubt for each in lacked)
            if (old, new) in self.same_chat and not lacks[new, old] and is_later and self._lists_everybody(new):
                self.superseded_by[old] = new

    def _lists_everybody(self, source: int) -> bool:
        """False for what may be `export --as` an external person. Before 0.7.0, only secrets showed a whole export."""
        if self._kinds[source] != "jsonl" or (source in self._heads and not self._heads[source].is_partial):
            return True
        people = [person for number, person in self._staging.items(Person) if number == source]
        return any(each.password_hash or each.sign_on for each in people) or not any(each.external for each in people)

    def _lacks(self, old: int, new: int) -> list[Doubtful]:
        """Return the messages of `old` that `new` covers and lacks."""
        rooms = self._same_rooms(old, new)
        shared = [each for room, other in rooms.items() if (each := self._staging.shared((old, room), (new, other)))]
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
            if new in self._counted and not self._heads[new].is_partial:  # It lacks only the rooms that were deleted.
                rooms = {ref: ref for ref in self._rooms[old]}
        elif kind == "mattermost":
            self.same_chat.add((old, new))
            first_ms, last_ms = self._staging.span_ms(new)
            self._ends[new] = last_ms
        # A cut takes what comes last: the newest messages, which are not covered, or else those after the shared ones.
        cut_row = inf if self._staging.ends_with_newest(new) else max(each.last_row for each in shared)

        def doubt(days: set[int], time_ms: int, row: int) -> str:
            if new in self._incomplete:
                return "some of its lines are missing or unreadable"
            if kind != self._kinds[old]:  # The import that made this team may have lost a file.
                return "" if time_ms // DAY_MS in days else "it has no message of that room and that day"
            if new in self._counted and has_same_ids:
                return ""
            if not days:
                return "it has no message of that room"
            return "its end may have been cut off" if row > cut_row else ""

        found = []
        for room, other in rooms.items():
            days = self._staging.days(new, other)
            only = self._staging.only_in((old, room), (new, other), "ref" if has_same_ids else "time_ms")
            found += [
                Doubtful(old, room, ref, where, doubt(days, time_ms, row))
                for ref, time_ms, row, where in only
                if covers(ref, time_ms)
            ]
        return found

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
        ids = [int(ref) for ref in self._staging.refs(source) if ref.isdecimal()]
        ids += [head.last_id] if head and source in self._counted else []
        last_ids = {id // SKIPPED_IDS: id for id in sorted(ids)}
        after = head.after_id if head else min(ids, default=0)
        self._ends[source] = head.last_id if head else max(ids, default=0)
        return lambda ref, _: ref.isdecimal() and after < int(ref) <= last_ids.get(int(ref) // SKIPPED_IDS, 0)


def left_out(lacked: Sequence[Doubtful], decision: Decision | None) -> list[Doubtful]:
    """Return those of the messages that count as deleted. Raises BadExport if that needs a decision."""
    deleted = {each[:3]: each for each in lacked if not each.doubt}
    doubted = {each[:3]: each for each in lacked if each[:3] not in deleted}
    if doubted and decision is None:
        named = "; ".join(f"{each.where}: {each.doubt}" for each in list(doubted.values())[:_NAMED_MAX])
        raise BadExport(
            f"a later export lacks {len(doubted):,} of an older one's messages, and may be incomplete ({named}). "
            "Add --maybe-deleted keep to import them, or drop if they were deleted"
        )
    return [*deleted.values(), *(doubted.values() if decision == "drop" else ())]
