"""Which public rooms a socket with `focus=true` gets: its account's own, and those that its client shows.

From any other room it gets a message that is meant for the account, and from then on that room too. Sockets are indexed
by room, so a message causes work only for its readers. Private rooms are left to `websocket/audience.py`.
"""

from __future__ import annotations

from bisect import bisect_right, insort
from collections.abc import Iterable
from math import inf
from operator import attrgetter

import orjson

from raftchat.chat.rooms.my_rooms import RecordChanged
from raftchat.chat.rooms.record_rows import Record
from raftchat.server.core.services.applying.applied import Slice, Stage
from raftchat.server.core.services.applying.replica import Replica
from raftchat.server.core.services.fanout.hub import NONE, Sink, SinksBy

_first_record = attrgetter("first_record")


class Focus:
    __slots__ = ("account", "first_record", "left", "own", "shown", "sink")

    def __init__(self, sink: Sink) -> None:
        self.sink = sink
        self.account = 0
        """0: it gets all rooms that it may read, as a guest or because it named them."""
        self.first_record: float = 0
        """The account has joined the rooms that are older (`MyRooms`), except those in `left`."""
        self.left: set[bytes] = set()
        self.own: set[bytes] = set()
        """Joined by a record, starred, or with a message for the account."""
        self.shown = NONE


class Focuses:
    def __init__(self, replica: Replica) -> None:
        self._replica = replica
        self.of: dict[Sink, Focus] = {}
        self.showing = SinksBy[bytes]()
        self._owning = SinksBy[bytes]()
        self._by_account = SinksBy[int]()
        self._by_first_record: list[Focus] = []
        """Ascending. A newcomer has joined thousands of rooms, and no index should list them for each socket."""
        replica.subscribe(self._follow, Stage.RIGHTS, only=(RecordChanged,))

    def add(self, sink: Sink, account: int, shown: frozenset[bytes]) -> None:
        """Also after another login. Then what the socket shows stays."""
        shown = self.of[sink].shown if sink in self.of else shown
        self.discard(sink)
        focus = self.of[sink] = Focus(sink)
        self.show(sink, shown)
        if account:
            state, focus.account = self._replica.state, account
            self._by_account.add(account, sink)
            self._sort_in(focus)
            for key, record in state.my_rooms.of(account):
                if key not in state.directs.people:
                    self._note(focus, key, record)

    def discard(self, sink: Sink) -> None:
        if (focus := self.of.get(sink)) is None:
            return
        self.show(sink, NONE)
        for key in focus.own:
            self._owning.discard(key, sink)
        if focus.account:
            self._by_account.discard(focus.account, sink)
            self._by_first_record.remove(focus)
        del self.of[sink]

    def show(self, sink: Sink, keys: frozenset[bytes]) -> list[bytes]:
        """Replace the rooms that the socket shows. Returns the new ones among them of which it has missed messages."""
        focus, state = self.of[sink], self._replica.state
        added = sorted(keys - focus.shown)
        for key in focus.shown - keys:
            self.showing.discard(key, sink)
        for key in added:
            self.showing.add(key, sink)
        focus.shown = keys
        private = state.access.rooms
        return [key for key in added if focus.account and key not in private and not self._has_chosen(focus, key)]

    def is_narrow(self, sink: Sink) -> bool:
        """Whether `readers` decides about this socket."""
        return sink in self.of and self.of[sink].account != 0

    def shows_any(self, sink: Sink, keys: set[bytes]) -> bool:
        """Whether one of these rooms may be on the client's screen. Always true for a socket without `focus`."""
        focus = self.of.get(sink)
        return focus is None or not focus.account or not keys.isdisjoint(focus.shown)

    def gets(self, sink: Sink, key: bytes) -> bool:
        """Whether the socket is a reader of a room now, provided that it may read it."""
        focus, state = self.of.get(sink), self._replica.state
        if focus is None or not focus.account or key in focus.own or key in focus.shown or key in state.access.rooms:
            return True
        return state.my_rooms.appeared.get(key, 0) < focus.first_record and key not in focus.left

    def readers(self, key: bytes, frame: bytes, first_index: int) -> Iterable[Sink]:
        """The narrow sockets that get a frame of a public room. `first_index`: of the entries that are published."""
        for account in self._addressees(key, frame):
            for sink in self._by_account.get(account, ()):
                self._own(self.of[sink], key)
        everybody, appeared = self._by_first_record, self._replica.state.my_rooms.appeared.get(key, 0)
        if appeared >= first_index:
            return [focus.sink for focus in everybody]  # So that a new room can be offered.
        later = everybody[bisect_right(everybody, appeared, key=_first_record) :]
        joined = dict.fromkeys([focus.sink for focus in later if key not in focus.left])
        return joined | self._owning.get(key, {}) | self.showing.get(key, {})

    def missed(self, sink: Sink, frames: list[tuple[bytes, bytes]], since: int) -> list[tuple[bytes, bytes]]:
        """Those of these frames that a socket gets when it resumes after `since`."""
        if not self.is_narrow(sink):
            return frames
        focus, appeared, kept = self.of[sink], self._replica.state.my_rooms.appeared, []
        for key, frame in frames:
            if not self.gets(sink, key) and focus.account in self._addressees(key, frame):
                self._own(focus, key)
            if self.gets(sink, key) or appeared.get(key, 0) > since:
                kept.append((key, frame))
        return kept

    def _addressees(self, key: bytes, frame: bytes) -> list[int]:
        """The accounts that a new or edited message names, and those that follow its thread.

        Also whoever scheduled it: other writers join the room by posting.
        """
        if b'"Mentions":' not in frame and b'"Thread":' not in frame and b'"Scheduled":' not in frame:
            return []
        state = self._replica.state
        try:
            fields = orjson.loads(frame)
            message = fields.get("Post") or fields.get("Edited") or {}
            names = [*message.get("Mentions", ()), *([message.get("User")] if "Scheduled" in message else ())]
            named = [account.id for account in map(state.accounts.named, names) if account]
            root = int(message.get("Thread", 0))
        except ValueError, TypeError, AttributeError:
            return []  # No version halts at a malformed post.
        return named + (state.threads.followers(key, root) if root else [])

    def _follow(self, applied: Slice) -> None:
        for key, account in applied.events(RecordChanged) if self._by_account else ():
            for sink in self._by_account.get(account or 0, ()):
                with self._replica.faults.contained("following the rooms of a socket", sink.fail):
                    self._follow_record(self.of[sink], key, applied.first_index)

    def _follow_record(self, focus: Focus, key: bytes, first_index: int) -> None:
        records = self._replica.state.my_rooms
        if focus.first_record != records.first_record.get(focus.account, inf):
            self._by_first_record.remove(focus)
            self._sort_in(focus)
        if (record := records.record(focus.account, key)).left_at >= first_index:
            focus.own.discard(key)
            self._owning.discard(key, focus.sink)
        self._note(focus, key, record)

    def _has_chosen(self, focus: Focus, key: bytes) -> bool:
        record = self._replica.state.my_rooms.record(focus.account, key)
        return record.joined or record.starred

    def _note(self, focus: Focus, key: bytes, record: Record) -> None:
        if record.joined or record.starred:
            self._own(focus, key)
        else:
            focus.left.add(key)

    def _own(self, focus: Focus, key: bytes) -> None:
        if key not in focus.own:
            focus.own.add(key)
            self._owning.add(key, focus.sink)

    def _sort_in(self, focus: Focus) -> None:
        focus.first_record = self._replica.state.my_rooms.first_record.get(focus.account, inf)
        insort(self._by_first_record, focus, key=_first_record)
