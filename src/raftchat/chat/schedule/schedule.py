"""Each account's scheduled messages and reminders. Others learn only of the reminders for their rooms.

The leader posts what is due (`server/jobs/timer/`). That post names its item in the field `Scheduled`, and applying the
post removes the item, so no crash can come between the two. An item that is due (`clock.py`) refuses changes,
because its post may be on its way. A repeating reminder is not removed, but moves to the time that the leader has
planned before the post.

The limits below are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson
from msgspec.structs import replace

from raftchat.chat.accounts.accounts import AccountReset
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    AccountExported,
    EntriesLost,
    MessageDeleted,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.files.attachments import EXPORTED_PATHS
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.links.preview import if_linked, pictures_of
from raftchat.chat.messages.saved import SavedChanged
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.schedule.clock import TimePassed
from raftchat.chat.schedule.commands import (
    KIND_SCHEDULE,
    NOW,
    Add,
    Cancel,
    Change,
    Content,
    Fail,
    Plan,
    ScheduleAct,
    Stop,
)
from raftchat.chat.schedule.rows import Item, Rows
from raftchat.chat.values import Digest, Natural, Positive
from raftchat.common.units import rfc3339
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

OWN_MAX = 10_000
"""Scheduled messages and reminders of one account."""
FOR_ROOM_MAX = 100
"""The most reminders that one room can have."""
ROOM_GONE = ("room_not_found", "room_became_public")
"""After these failures, the room's name means other readers than those for whom the message was written."""

_STORED = tuple[list[tuple[Positive, Positive]], list[tuple[Positive, Positive, dict[Digest, Natural]]], bool, Natural]


class ScheduleChanged(NamedTuple):
    """An event: an item was added, changed or removed."""

    account: int
    id: int


class Schedule(TablePart):
    member = "Schedule"
    spaces = range(40, 48)
    # A reminder whose message is gone says so at its time.
    unaffected_by = (MessageDeleted, MessagesRemoved)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.rows = Rows(table)
        self.is_just_restored = False
        """No time has passed since a restore, which knows no time itself."""
        self.restored_ms = 0
        """The former cluster may have posted the messages before this time, or their writers may have deleted them."""
        self._counts: Counter[int] = Counter()
        self._files: dict[int, tuple[int, dict[str, int]]] = {}
        """By the ID of an item with files: its account, and their sizes by digest."""

    def __bool__(self) -> bool:
        return bool(self._counts or self.is_just_restored or self.restored_ms)

    def file_bytes(self, account: int) -> int:
        return sum(sum(sizes.values()) for owner, sizes in self._files.values() if owner == account)

    @command(KIND_SCHEDULE, may_change_rights=False, needs_space=True)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        entry.key.decode()
        given = ScheduleAct.parse(entry)
        now_ms = state.clock.due_ms(entry.time_ms)
        self._date_restore(state, TimePassed(now_ms))
        if isinstance(given, Fail):
            item = self.rows.get(given.id)
            if item and not item.is_reminder and item.changed_at == given.changed_at:
                self._fail(item, given.code, is_told=given.told and rules.FAILURES_ALREADY_TOLD.holds(state))
            return None
        if isinstance(given, Plan):
            self._plan(entry, given)
            return None
        assert isinstance(given, Add | Change | Cancel | Stop)
        if given.by not in state.accounts.by_id or state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if isinstance(given, Add):
            return self._add(state, entry, given)
        if isinstance(given, Stop):
            return self._stop(state, entry.key, given)
        if (item := self.rows.get(given.id)) is None or item.account != given.by:
            return "scheduled_not_found"
        if item.at_ms <= now_ms and not item.failure:
            return "scheduled_due"
        if isinstance(given, Change):
            return self._change(state, entry, item, given, now_ms)
        self._remove(state, item)
        return None

    def _add(self, state: ChatState, entry: Entry, given: Add) -> str | None:
        if given.session is not None and given.at_ms <= state.clock.due_ms(entry.time_ms):
            return "time_in_past"
        if given.saved_id and not state.saved.has(given.by, entry.key, given.saved_id):
            return "message_not_found"
        if given.saved_id and (earlier := self.rows.reminder_of(given.by, entry.key, given.saved_id)):
            self._remove(state, earlier)
        if self._counts[given.by] >= OWN_MAX:
            return "too_many_scheduled"
        item = Item(entry.index, given.by, given.at_ms, entry.key, given.saved_id, counted_ms=given.counted_ms)
        item = item._replace(
            for_room=int(given.for_room and not item.is_reminder), repeats=int(bool(given.content.repeat))
        )
        if self._lacks_place(item, item.key):
            return "too_many_reminders"
        self._store(state, item, given.content)
        for digest in given.content.file_sizes():
            state.files.end_upload(digest, given.by)
        return None

    def _change(self, state: ChatState, entry: Entry, item: Item, given: Change, now_ms: int) -> str | None:
        at_ms = item.at_ms if given.at_ms is None else given.at_ms
        if at_ms <= now_ms and given.at_ms != NOW:
            return "time_in_past"
        content, key = self.rows.content(item.id), item.key
        if self._lacks_place(item, entry.key or key):
            return "too_many_reminders"
        repeat = None if given.once else given.repeat or content.repeat
        if given.message not in (None, content.message):  # As in an edit, a new text replaces the layout too.
            content = replace(content, message=given.message or "", layout=[], fallback=False, source="")
        if given.drops_preview:
            content = replace(content, link_preview={})
            self._keep_files(state, item.id, item.account, content.file_sizes())
        if entry.key and not item.is_reminder:
            content, key = replace(content, reply_to=0, thread_only=False), entry.key
        self.rows.put_content(item.id, replace(content, repeat=repeat))
        new = Item(item.id, item.account, max(at_ms, now_ms), key, item.saved_id, entry.index, for_room=item.for_room)
        if repeat:
            new = new._replace(repeats=1, counted_ms=item.counted_ms if given.at_ms is None else given.counted_ms)
        self._replace(item, new)
        return None

    def hand_over(self, state: ChatState, entry: Entry, item: Item, heir: int) -> bool:
        """Transfer a room's reminder to the heir, resuming a failed one. Return False if the room has too many."""
        if item.failure and self._lacks_place(item, item.key):
            return False
        content = self.rows.content(item.id)
        new = item._replace(account=heir, changed_at=entry.index, failure=b"", is_told=0)
        for digest in content.file_sizes():  # Otherwise removing the old item would release its files.
            state.files.keep(digest)
        self._remove(state, item)
        self._store(state, new, content)
        for digest in content.file_sizes():
            state.files.release(digest)
        return True

    def _lacks_place(self, item: Item, key: bytes) -> bool:
        """Whether it is a reminder for a room, and that room has too many others."""
        return bool(item.for_room) and sum(each.id != item.id for each in self.rows.reminders_for(key)) >= FOR_ROOM_MAX

    def _stop(self, state: ChatState, key: bytes, given: Stop) -> str | None:
        item = self.rows.get(given.id)
        if not (item and item.for_room and item.key == key and state.may_read(given.by, key)):
            return "scheduled_not_found"
        if not item.failure:
            self._replace(item, item._replace(failure=b"stopped", stopped_by=given.by))
        return None

    def _plan(self, entry: Entry, given: Plan) -> None:
        item = self.rows.get(given.id)
        if item and item.repeats and item.changed_at == given.changed_at:
            planned = item._replace(next_ms=given.next_ms, counted_ms=given.counted_ms)
            self._replace(item, _moved_on(planned, entry) if given.skips else planned)

    def _fail(self, item: Item, code: str, *, is_told: bool = False) -> None:
        """The first failure stays, but that the room is gone matters more: the message must never go there."""
        if not item.failure or code in ROOM_GONE:
            self.rows.fail(item, code.encode(), int(item.is_told or is_told))
            self._note(item)

    def _store(self, state: ChatState, item: Item, content: Content) -> None:
        self.rows.put(item)
        self.rows.put_content(item.id, content)
        self._counts[item.account] += 1
        self._keep_files(state, item.id, item.account, content.file_sizes())
        self._note(item)

    def _replace(self, old: Item, new: Item) -> None:
        self.rows.remove(old)
        self.rows.put(new)
        self._note(new)

    def _remove(self, state: ChatState, item: Item) -> None:
        self.rows.remove(item)
        self.rows.put_content(item.id, None)
        self._counts[item.account] -= 1
        if not self._counts[item.account]:
            del self._counts[item.account]
        self._release_files(state, item.id)
        self._note(item)

    def _note(self, item: Item) -> None:
        self._journal.note(ScheduleChanged(item.account, item.id))

    def _keep_files(self, state: ChatState, id: int, account: int, sizes: dict[str, int]) -> None:
        """Retain these files for the scheduled item `id`, and release its previous files."""
        for digest in sizes:
            state.files.keep(digest)
        self._release_files(state, id)
        if sizes:
            self._files[id] = account, sizes

    def _release_files(self, state: ChatState, id: int) -> None:
        for digest in self._files.pop(id, (0, {}))[1]:
            state.files.release(digest)

    @on(RichPost)
    def _follow_post(self, state: ChatState, post: RichPost) -> None:
        if "Scheduled" not in post.members or (item := self.rows.get(post.members["Scheduled"])) is None:
            return
        writer = state.accounts.by_id[item.account]
        if item.is_reminder or writer.has_name(orjson.loads(b"{%b}" % post.entry.value).get("User")):
            if not item.repeats:
                self._remove(state, item)
            elif item.next_ms:
                self._replace(item, _moved_on(item, post.entry))
        elif item.failure:
            self._replace(item, item._replace(is_told=1))

    @on(TimePassed)
    def _date_restore(self, state: ChatState, passed: TimePassed) -> None:
        if self.is_just_restored:
            self.is_just_restored, self.restored_ms = False, passed.time_ms

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        self.restored_ms = back.past(self.restored_ms)

    @on(Restored)
    def _note_restore(self, state: ChatState, restored: Restored) -> None:
        self.is_just_restored = bool(self._counts)
        if rules.SAFEGUARDS_AFTER_LOSS.holds(state) and not restored.is_import:
            self.hold_back_all("restored")

    @on(EntriesLost)
    def _follow_takeover(self, state: ChatState, lost: EntriesLost) -> None:
        self.hold_back_all("recovered")

    def hold_back_all(self, code: str) -> None:
        """Hold back all scheduled messages except reminders: lost entries may have posted, changed or deleted them."""
        for account in sorted(self._counts):
            for item in self.rows.of_account(account):
                if not item.is_reminder:
                    self._fail(item, code)

    @on(SavedChanged)
    def _forget_reminder(self, state: ChatState, changed: SavedChanged) -> None:
        if not changed.on and (item := self.rows.reminder_of(changed.account, changed.key, changed.id)):
            self._remove(state, item)

    @on(MessageMoved)
    def _carry_reminders(self, state: ChatState, moved: MessageMoved) -> None:
        """Point the reminders of a moved message at its copy. A scheduled reply follows the move when it is posted."""
        for item in self.rows.reminders_of(moved.key, moved.id):
            if state.may_read(item.account, moved.target):
                self._replace(item, item._replace(key=moved.target, saved_id=moved.copy))

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        for item in self.rows.of_account(deleted.account):
            self._remove(state, item)

    @on(AccountReset)
    def _hold_back(self, state: ChatState, reset: AccountReset) -> None:
        """A thief may have scheduled them."""
        for item in self.rows.of_account(reset.account):
            if not item.is_reminder:
                self._fail(item, "account_reset")

    @on(RoomRemoved)
    def _lose_room(self, state: ChatState, removed: RoomRemoved) -> None:
        """A later room of this name has other readers."""
        for item in () if removed.by_retention else self.rows.messages_for(removed.key):
            self._fail(item, "room_not_found")

    @on(ReadersChanged)
    def _keep_private(self, state: ChatState, changed: ReadersChanged) -> None:
        for item in self.rows.messages_for(changed.key) if changed.was_private and changed.members is None else ():
            self._fail(item, "room_became_public")

    @on(AccountExported)
    def _export(self, state: ChatState, exported: AccountExported) -> None:
        if not exported.is_whole:
            return
        lines = exported.line["Scheduled"] = []
        for item in self.rows.of_account(exported.account):
            lines.append(line := described(item, self.rows.content(item.id)))
            if item.failure:
                line["Told"] = bool(item.is_told)
            for picture in pictures_of(line.get("LinkPreview")):
                picture["Path"] = exported.copy_file(picture["Hash"], f"a picture of scheduled message {item.id}")
            for file in line.get("Files", ()):
                for digest, path in EXPORTED_PATHS.items():
                    if digest in file:
                        file[path] = exported.copy_file(file[digest], f"{file['Name']} of scheduled message {item.id}")

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        before, left, self._counts = self._counts.total(), Rows(source.table), Counter()
        for id in list(self._files):
            self._release_files(state, id)
        for row in source.rows(Space.SCHEDULED):
            try:
                content = left.content(row[0])
            except ValueError:
                continue
            self._store(state, Item(*row), content)
        lost = before - self._counts.total()
        return f"{lost} scheduled messages and reminders" if lost else ""

    def summary(self) -> Any:
        files = [(id, *self._files[id]) for id in sorted(self._files)]
        return sorted(self._counts.items()), files, self.is_just_restored, self.restored_ms

    def load_summary(self, value: Any, state: ChatState) -> None:
        counts, files, self.is_just_restored, self.restored_ms = msgspec.convert(value, _STORED)
        self._counts = Counter(dict(counts))
        for id, account, sizes in files:
            self._keep_files(state, id, account, sizes)


def _moved_on(item: Item, entry: Entry) -> Item:
    """Return a repeating reminder, moved to its next planned occurrence.

    `changed_at` gives its next post a new idempotency key. The notice of a failure must keep its key.
    """
    return item._replace(at_ms=item.next_ms, next_ms=0, changed_at=item.changed_at if item.failure else entry.index)


def described(item: Item, content: Content) -> dict[str, Any]:
    """As it is served and exported, without what is empty."""
    optional = {"RoomName": item.key.decode(), "SavedID": item.saved_id, "Error": item.failure.decode()}
    optional["ForRoom"] = bool(item.for_room)
    # A change below feature level 6 has kept the preview of a removed link.
    content = replace(content, link_preview=if_linked(content.link_preview, content.message, len(content.message)))
    return {
        "ID": item.id,
        "Kind": "reminder" if item.is_reminder or item.for_room else "message",
        "At": rfc3339(item.at_ms).decode(),
        "Message": "",
        **msgspec.to_builtins(content),
        **{name: value for name, value in optional.items() if value},
    }
