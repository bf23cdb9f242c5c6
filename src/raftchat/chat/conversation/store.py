"""The reactions, pins and threads of all rooms, as rows (`_rows.pxd`).

A reaction is one row; a pin or a reply is two. Each change leaves a *stamp* in a row of its message, so a stream that
resumes finds the messages that changed. The limits are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from itertools import count
from typing import TYPE_CHECKING, Any, NamedTuple

import orjson

from raftchat.chat.commands import KIND_POST
from raftchat.chat.compact_json import compact_json
from raftchat.chat.conversation._render import EMOJI_PER_MESSAGE_MAX, decorated
from raftchat.chat.conversation._rows import FIRST_EMOJI, PINNED, REMOVAL, REPLY, THREAD, Rows
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION, React, Toggle, parse_toggle
from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.errors import blame_entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessageMoved,
    ReactionChanged,
    ReadersChanged,
    Restored,
    RoomRemoved,
    VacuumAccounts,
    VacuumMessages,
)
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.long_json import in_order
from raftchat.chat.messages.orphans import Forgetting
from raftchat.chat.migrations import old_limits, rules
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.rooms.rooms import Replied
from raftchat.chat.salvage import SalvageSource
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

REACTIONS_PER_MESSAGE_MAX = 20_000
PINS_MAX = 1_000
"""Per room."""
EMOJI_MAX = 20_000
"""Different ones in use. Unicode recommends about 4,000."""
_FIRST_BATCH_ROWS, _BATCH_ROWS_MAX = 64, 16_384
_INDEX_LIMIT = 1 << 47
"""A number above the ID of every message, as long as the log has fewer than 2⁴⁷ entries."""


class Changed(NamedTuple):
    """An event: a change of a message's reactions, pin or replies. Sorts in the order of a stream."""

    stamp: int
    """`2 × entry` if that entry did nothing else. One less if further frames of the entry may follow."""
    id: int
    key: bytes

    @property
    def entry(self) -> int:
        return (self.stamp + 1) // 2

    @property
    def position(self) -> int:
        """The last entry of which a stream has sent everything, once it has sent this."""
        return self.stamp // 2

    @classmethod
    def end_of(cls, index: int) -> Changed:
        """Sorts after all changes up to that entry."""
        return cls(2 * index, max(_INDEX_LIMIT, index), b"")


class Reacted(NamedTuple):
    """An event: what a `Changed` was, if somebody added a reaction or took it back."""

    changed: Changed
    emoji: str
    account: int
    user: str
    on: bool
    is_exclusive: bool
    """Whether it is a vote in a poll that allows only one."""


class ReactionsHidden(NamedTuple):
    """An event: an account was deleted, so any message may look different. A `Changed` follows for each."""


def _looks_like_toggle(key_size: int, body: bytes) -> bool:
    return b',"On":' in body or b',"Emoji":"' in body


_toggles = partial(command, may_change_rights=False, needs_space=True, dispensable_if=_looks_like_toggle)


class Conversation(TablePart):
    member = "Conversation"
    spaces = range(8, 16)
    # An export has each message as it is served, with its reactions, pin and thread.
    unaffected_by = (ReadersChanged, RoomRemoved, Restored, Exported)

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self.rows = Rows(table)
        self._all_rows = Keyspace(table, Space.CONVERSATION)
        self.rooms: dict[bytes, int] = {}
        """A room's key → its number in the rows. 0 stands for a room without rows."""
        self._keys: dict[int, bytes] = {}
        """The inverse of `rooms`, ascending."""
        self._emoji: dict[int, bytes] = {}
        """Tag → JSON string."""
        self._tags: dict[str, int] = {}

    def __bool__(self) -> bool:
        """Whether there is anything to put into a snapshot."""
        return bool(self.rooms or self._tags)

    # Reading

    def decorated(self, key: bytes, page: bytes, name_of: Callable[[int], bytes]) -> bytes:
        """Complete a JSON array of the room's messages. `name_of` an account is a JSON string."""
        room = self.rooms.get(key)
        return page if room is None else decorated(page, self.rows, room, self._emoji, name_of, self._dead.accounts)

    def _room_of(self, key: bytes, message_id: int) -> int:
        """The number under which a message has its rows, unless these are dead."""
        return 0 if self._dead.has(key, message_id) else self.rooms.get(key, 0)

    def pins(self, key: bytes) -> Sequence[int]:
        """IDs, ascending."""
        ids = self.rows.others(self.rooms.get(key, 0), 0, PINNED)
        return ids[bisect_left(ids, self._dead.below(key)) :]

    def is_pinned(self, key: bytes, message_id: int) -> bool:
        return self.rows.has(self._room_of(key, message_id), message_id, PINNED, 0)

    def emoji(self) -> Iterable[str]:
        """Return the emoji of all reactions in all rooms, and perhaps some that are no longer used."""
        return self._tags

    def replies(self, key: bytes, root: int) -> Sequence[int]:
        """IDs, ascending."""
        return self.rows.others(self._room_of(key, root), root, REPLY)

    def replies_after(self, key: bytes, root: int, after: int) -> Iterator[int]:
        """Yield the IDs of a thread's replies above an ID, ascending. Reads only as many as are taken."""
        return (row[0] for row in self._all_rows.scan(self._room_of(key, root), root, REPLY, start=(after + 1,)))

    def maybe_with_replies(self, key: bytes, ids: range, *, reverse: bool) -> Iterator[int]:
        """Yield a room's messages among `ids` that have replies. Others come between, so that no step takes long."""
        return self._tagged(key, lambda: [REPLY], ids, reverse)

    def maybe_with_reaction(self, key: bytes, emoji: Iterable[str], ids: range, *, reverse: bool) -> Iterator[int]:
        """Yield a room's messages among `ids` that have one of these reactions. Some without any come between."""
        return self._tagged(key, lambda: filter(None, map(self._tags.get, emoji)), ids, reverse)

    def _tagged(self, key: bytes, tags: Callable[[], Iterable[int]], ids: range, reverse: bool) -> Iterator[int]:
        """Yield `Rows.tagged` in batches. `tags` is called for each, because emoji may get other numbers meanwhile."""
        start, stop, budget = max(1, ids.start, self._dead.below(key)), ids.stop, _FIRST_BATCH_ROWS
        while start < stop and (wanted := frozenset(tags())):
            if not (found := self.rows.tagged(self.rooms.get(key, 0), wanted, start, stop, reverse, budget)):
                return
            yield from found
            start, stop = (start, found[-1]) if reverse else (found[-1] + 1, stop)
            budget = min(4 * budget, _BATCH_ROWS_MAX)

    def replies_among(self, key: bytes, roots: frozenset[int], first_id: int, last_id: int) -> dict[int, list[int]]:
        """Search a range of IDs for the replies of first messages that retention has removed with their rows."""
        return self.rows.replies_to(self.rooms.get(key, 0), roots, max(first_id, self._dead.below(key)), last_id)

    def root_of(self, key: bytes, message_id: int) -> int:
        """The first message of the thread that a reply is in. Any other message is its own."""
        return next(iter(self.rows.others(self._room_of(key, message_id), message_id, THREAD)), message_id)

    def changed_after(self, last: Changed, limit: int, wanted: Callable[[bytes], bool]) -> list[Changed]:
        """The next `limit` changes that are the latest of their message, in the `wanted` rooms.

        A long search ends early, with the change that it has reached, in whatever room. Only an empty list is the end.
        """
        keys = self._keys
        found = self.rows.changed(last.stamp, last.id, limit, lambda room: wanted(keys[room]))
        return [Changed(stamp, message_id, keys[room]) for stamp, message_id, room in found]

    def reactions_of(
        self, account: int, start: tuple[int, int], rows: int
    ) -> tuple[list[tuple[bytes, int, str]], tuple[int, int] | None]:
        """Read about `rows` rows from the cursor `start` on, and return room, ID and emoji of the account's reactions.

        Also return the next cursor, or None at the end. The first is `(0, 0)`. The messages may be dead.
        """
        found, _, cursor = self.rows.reactions_by(frozenset((account,)), start, rows)
        return [(self._keys[room], id, orjson.loads(self._emoji[tag])) for room, id, tag, _ in found], cursor

    def reactors(self, key: bytes, message_id: int, emoji: Iterable[str]) -> set[int]:
        """Return the accounts that have reacted to a message with any of these emoji."""
        room, tags = self._room_of(key, message_id), filter(None, map(self._tags.get, emoji))
        return set[int]().union(*(self.rows.others(room, message_id, tag) for tag in tags))

    def count_reactions(self, key: bytes, message_id: int) -> int:
        return self.rows.reactions(self._room_of(key, message_id), message_id)[0]

    def has_room_for(self, key: bytes, message_id: int, emoji: Iterable[str]) -> bool:
        """Whether all these emoji fit on the message, beside those that it has."""
        _, tags = self.rows.reactions(self._room_of(key, message_id), message_id)
        return len(tags) + sum(self._tags.get(each) not in tags for each in emoji) <= EMOJI_PER_MESSAGE_MAX

    def is_latest(self, changed: Changed) -> bool:
        return self.rows.stamp(self._room_of(changed.key, changed.id), changed.id) == changed.stamp

    def is_done(self, key: bytes, toggle: Toggle) -> bool:
        """Whether the reaction or pin already is as the command wants it."""
        tag, other = (PINNED, 0) if toggle.emoji is None else (self._tags.get(toggle.emoji), toggle.by)
        return toggle.on == (tag is not None and self.rows.has(self._room_of(key, toggle.id), toggle.id, tag, other))

    # Applying entries

    @_toggles(KIND_REACTION)
    @_toggles(KIND_PIN)
    def _apply_toggle(self, state: ChatState, entry: Entry) -> str | None:
        toggle = parse_toggle(entry)
        is_deleted_account = toggle.by and toggle.by not in state.accounts.by_id
        if is_deleted_account or state.accounts.session_ended(toggle.session, entry.time_ms):
            return "token_invalid"
        if not state.may_be_live(entry.key, toggle.id) or (toggle.by and not state.may_read(toggle.by, entry.key)):
            return "message_not_found"
        if state.room_settings.is_archived(entry.key):
            return "room_archived"
        if not isinstance(toggle, React) and state.room_settings.bars_curating(state, entry.key, toggle.session):
            return "announcements_only"
        if self.is_done(entry.key, toggle):
            return None
        if isinstance(toggle, React) and toggle.open_at:
            edit = state.changes.of(toggle.id)
            if edit is not None and edit.entry > toggle.open_at:
                return "poll_closed"
        refusal = self._change(entry.key, toggle, entry.index)
        if refusal is None and isinstance(toggle, React):
            changed, user = Changed(2 * entry.index, toggle.id, entry.key), state.accounts.by_id[toggle.by].name
            for each in (*self._withdraw_replaced(entry, toggle), toggle):
                self._journal.note(Reacted(changed, each.emoji, each.by, user, each.on, bool(each.replaces)))
                state.tell(ReactionChanged(each.id, each.by, each.emoji, each.on, entry))
        return refusal

    def _withdraw_replaced(self, entry: Entry, reaction: React) -> list[React]:
        """Take back the account's reactions that this one replaces. Returns a withdrawal for each that it had."""
        withdrawals = []
        for emoji in reaction.replaces:
            if not self.is_done(entry.key, withdrawal := React(reaction.id, reaction.by, False, emoji)):
                self._change(entry.key, withdrawal, entry.index)
                withdrawals.append(withdrawal)
        return withdrawals

    def toggle(self, key: bytes, toggle: Toggle, index: int) -> str | None:
        """Apply a reaction or pin of a live message. Returns the code of the limit that prevents it, if any."""
        return None if self.is_done(key, toggle) else self._change(key, toggle, index)

    def _change(self, key: bytes, toggle: Toggle, index: int) -> str | None:
        if toggle.on and (refusal := self._refusal(key, toggle, index)) is not None:
            return refusal
        tag, other = (PINNED, 0) if toggle.emoji is None else (self._tag(toggle.emoji), toggle.by)
        if tag is None:
            return "conversation_full"
        change = self._add if toggle.on else self._take_away
        change(Changed(2 * index, toggle.id, key), tag, other)
        if tag == PINNED and toggle.on:
            self.rows.put(self.rooms[key], 0, PINNED, toggle.id, 0)
        elif tag == PINNED:
            self._remove(self.rooms[key], 0, PINNED, toggle.id)
        return None

    def _refusal(self, key: bytes, toggle: Toggle, index: int) -> str | None:
        if self.has_old_limits and old_limits.is_conversation_full(len(self.rows), index):
            return "conversation_full"
        if toggle.emoji is None:
            return "too_many_pins" if len(self.pins(key)) >= self.limit(PINS_MAX, old=old_limits.PINS_MAX) else None
        reactions, tags = self.rows.reactions(self.rooms.get(key, 0), toggle.id)
        is_new = self._tags.get(toggle.emoji) not in tags
        most = self.limit(REACTIONS_PER_MESSAGE_MAX, old=old_limits.REACTIONS_PER_MESSAGE_MAX)
        if reactions >= most or len(tags) + is_new > EMOJI_PER_MESSAGE_MAX:
            return "too_many_reactions"
        is_full = self.has_old_limits and len(self.rows) >= old_limits.ROWS_FOR_REACTIONS_MAX
        return "conversation_full" if is_full else None

    def _tag(self, emoji: str) -> int | None:
        """None if there is no number left."""
        if emoji in self._tags:
            return self._tags[emoji]
        if len(self._tags) >= EMOJI_MAX:
            self.forget_unused_emoji()
            if len(self._tags) >= EMOJI_MAX:
                return None
        tag = self._tags[emoji] = next(tag for tag in count(FIRST_EMOJI) if tag not in self._emoji)
        self._emoji[tag] = compact_json(emoji)
        return tag

    def has_unused_emoji(self) -> bool:
        return not self._emoji.keys() <= self.rows.counts.keys()

    def forget_unused_emoji(self) -> None:
        used = self.rows.counts
        self._set_tags({emoji: tag for emoji, tag in self._tags.items() if tag in used})

    def _set_tags(self, tags: dict[str, int]) -> None:
        self._tags = tags
        self._emoji = {tag: compact_json(emoji) for emoji, tag in tags.items()}

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        """A pin and a reply have two rows each, and need both."""
        old, before, floors = Rows(source.table), len(self.rows), state.rooms.floors()
        rows = self.rows = Rows(state.table)
        floor_of = {room: floors.get(key, 0) for key, room in self.rooms.items()}
        for room, message, tag, other, stamp in source.rows(Space.CONVERSATION):
            if self._dead.has(self._keys[room], message or other):
                is_whole = True  # The vacuum may have taken one of the two.
            elif tag == PINNED:
                is_whole = old.has(room, other, PINNED, message)
            elif tag == THREAD:
                is_whole = other < floor_of[room] or old.has(room, other, REPLY, message)
            else:
                is_whole = tag != REPLY or old.has(room, other, THREAD, message)
            if is_whole:
                rows.put(room, message, tag, other, stamp)
        return f"{before - len(rows)} rows of reactions, pins and threads" if before > len(rows) else ""

    @on(Forgetting)
    def _forget_orphans(self, state: ChatState, forgetting: Forgetting) -> None:
        self.forget_unused_emoji()

    @on(Replied)
    def _join_threads(self, state: ChatState, replied: Replied) -> None:
        changes, rooms, numbers, add_reply = [], state.rooms, self.rooms, self.rows.add_reply
        for key, root, reply, _ in replied.replies:
            if self.has_old_limits and old_limits.is_conversation_full(len(self.rows), reply):
                continue
            try:
                if root >= rooms[key].floor:
                    add_reply(numbers.get(key) or self._number(key), root, reply, stamp := 2 * reply - 1)
                    changes.append((stamp, root, key))
                elif rules.LATE_REPLIES.holds(state):
                    # The first message is gone, so it gets no row, and streams tell no change of it.
                    self.rows.put(self._number(key), reply, THREAD, root, 0)
            except Exception as error:
                blame_entry(KIND_POST, reply, error)
        self._journal.note_all(Changed, changes)

    def _number(self, key: bytes) -> int:
        room = self.rooms.get(key)
        if room is None:
            room = self.rooms[key] = next(reversed(self._keys), 0) + 1
            self._keys[room] = key
        return room

    def _add(self, changed: Changed, tag: int, other: int) -> None:
        self.rows.put(self._number(changed.key), changed.id, tag, other, changed.stamp)
        self._journal.note(changed)

    def touch(self, changed: Changed) -> None:
        """Stamp a live message that is served differently for another reason, such as its task."""
        self._add(changed, REMOVAL, 0)

    def _take_away(self, changed: Changed, tag: int, other: int) -> None:
        # Stamp the message first. If the removed row had its highest stamp, finding the next would read all its rows.
        self._add(changed, REMOVAL, 0)
        self._remove(self.rooms[changed.key], changed.id, tag, other)

    def _remove(self, room: int, message_id: int, tag: int, other: int) -> None:
        self.rows.cut(room, message_id, (tag, other), (tag, other + 1))

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((number, key) for key, room in self.rooms.items() for number in self.rows.messages(room))

    @on(MessageMoved)
    def _carry(self, state: ChatState, moved: MessageMoved) -> None:
        """Give a moved message's copy the original's reactions and pin, and add it to its new thread.

        These rows need no change stamp, because the copy's `Post` frame shows them. The pin may exceed the room's
        limit.
        """
        old, copy, put = self._room_of(moved.key, moved.id), moved.copy, self.rows.put
        for tag, account, _ in list(self._all_rows.scan(old, moved.id, start=(FIRST_EMOJI,))):
            if account not in self._dead.accounts:
                put(self._number(moved.target), copy, tag, account, 0)
        if self.is_pinned(moved.key, moved.id):
            put(room := self._number(moved.target), copy, PINNED, 0, 0)
            put(room, 0, PINNED, copy, 0)
        if moved.is_reply:
            self.rows.add_reply(self._number(moved.target), moved.target_thread, copy, 2 * copy - 1)
            self._journal.note(Changed(2 * copy - 1, moved.target_thread, moved.target))

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        """Its replies stay a thread."""
        key, message_id, index = deleted
        room = self.rooms.get(key)
        if room is None:
            return
        root = self.root_of(key, message_id)
        if self.rows.has(self._room_of(key, root), root, REPLY, message_id):
            self._take_away(Changed(2 * index - 1, root, key), REPLY, message_id)
        self._remove(room, 0, PINNED, message_id)
        self.rows.cut(room, message_id, (), (REPLY,))
        self.rows.cut(room, message_id, (FIRST_EMOJI,), ())

    @on(VacuumMessages)
    def _vacuum_messages(self, state: ChatState, vacuum: VacuumMessages) -> None:
        key, below, budget = vacuum
        if (room := self.rooms.get(key)) is not None and budget:
            self.rows.cut(room, 0, (PINNED,), (PINNED, below))
            budget.spend(self.rows.cut_messages(room, below, budget.rows))
            if budget and key not in state.rooms:
                del self.rooms[key], self._keys[room]

    @on(AccountDeleted)
    def _hide_reactions(self, state: ChatState, deleted: AccountDeleted) -> None:
        """Its pins belong to their rooms."""
        if self._tags:
            self._journal.note(ReactionsHidden())

    @on(VacuumAccounts)
    def _vacuum_accounts(self, state: ChatState, vacuum: VacuumAccounts) -> None:
        if (start := vacuum.reactions_cursor) is not None and vacuum.budget:
            found, spent, vacuum.reactions_cursor = self.rows.reactions_by(vacuum.accounts, start, vacuum.budget.rows)
            vacuum.budget.spend(spent)
            for room, message_id, tag, account in found:
                self._take_away(Changed(2 * state.table.index - 1, message_id, self._keys[room]), tag, account)

    # Snapshots

    def summary(self) -> dict[str, Any]:
        return {
            "Rooms": ((self._keys[room].decode(), room) for room in in_order(self._keys)),
            "Emoji": sorted(self._tags.items()),
            "Rows": len(self.rows),
            "Tags": sorted(self.rows.counts.items()),
        }

    def load_summary(self, value: Any, state: ChatState) -> None:
        self.rows.load_counts(dict(value["Tags"]))
        self.rooms = {name.encode(): room for name, room in value["Rooms"]}
        self._keys = {room: key for key, room in self.rooms.items()}
        self._set_tags(dict(value["Emoji"]))
        if len(self.rows) != value["Rows"] or list(self.rooms.values()) != sorted(self._keys):
            raise ValueError("not a chat state: the rows of reactions, pins and replies do not fit")
