"""Each bot's place in the log: which events it has got, and which of its sockets gets the next ones (kind 50).

An event's *number* is the index of its entry and a slot within that entry. A place is a number, and the events up to it
that the bot has left unacknowledged. One number would not do: Bolt for Python never acknowledges an event for which
the program has no listener, so all that came after such an event would be repeated.

Messages and edits are read from the log. Other events, such as reactions, are kept here as *notes* until their bots
have them, because compaction drops their entries, and an entry does not tell whether it had an effect. A note has no
text. Only bots that have connected once, or had a URL for events, have a place, so other clusters keep nothing.

The limits below are not settings: nodes with different values would diverge.

Events are rendered when they are sent, so they obey erasure and the rights of that moment. Compaction does not wait for
a bot, since that would put off erasure.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Sequence
from operator import attrgetter
from typing import TYPE_CHECKING, Any, Literal, NamedTuple

from msgspec import convert

from raftchat.chat.bots.bot_passes import TicketUsed
from raftchat.chat.bots.subscriptions import MESSAGES, SubscriptionsAdded
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountCreated,
    AccountDeleted,
    Exported,
    Joined,
    MessageDeleted,
    MessageEdited,
    MessageMoved,
    MessagesRemoved,
    ReactionChanged,
    ReadersChanged,
    Restored,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import RoomCreated
from raftchat.chat.rooms.visibility import is_in_room
from raftchat.chat.values import Digest, Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_BOT_PLACE = 50
KEPT_MS = 24 * 3_600_000
"""Older events are not delivered."""
UNACKNOWLEDGED_MAX = 1_000
"""Of one bot. A further one replaces the oldest."""
NOTES_MAX = 50_000
"""Of all bots together. A further one replaces the oldest. Each takes about 500 bytes of memory."""
SLOTS = 1 << 16
"""Events of one entry."""

What = Literal["reacted", "unreacted", "joined", "deleted", "mentioned", "room created", "account created"]
_SUBSCRIPTIONS: dict[What, tuple[str, ...]] = {
    "reacted": ("reaction_added",),
    "unreacted": ("reaction_removed",),
    "joined": ("member_joined_channel",),
    "deleted": tuple(MESSAGES.values()),
    "mentioned": ("app_mention",),
    "room created": ("channel_created",),
    "account created": ("team_join",),
}
_NUMBER = attrgetter("number")


def end_of(index: int) -> int:
    """The highest number that an event of this entry can have."""
    return (index + 1) * SLOTS - 1


class PlaceAct(Value, tag_field="Act"):
    kind = KIND_BOT_PLACE
    bot: Positive


class Connect(PlaceAct, tag="connect"):
    """A new socket becomes the holder. The one before may be dead without anybody knowing."""

    ticket: Digest


class TakeOver(PlaceAct, tag="take"):
    """A waiting socket becomes the holder, unless another one was faster."""

    replaces: Natural


class Progress(PlaceAct, tag="progress"):
    """It can be repeated, and may come from a former holder."""

    up_to: Natural
    unacknowledged: tuple[Natural, ...] = ()
    """Those of the events between the old place and `up_to`."""
    settled: tuple[Natural, ...] = ()
    """Formerly unacknowledged events that need not come again."""
    closed: Natural = 0
    """The socket that has closed."""


class Subscribed(NamedTuple):
    """An event: a bot takes its events by HTTP from this entry on."""

    bot: int
    entry_index: int


class Delivered(NamedTuple):
    """An event: a bot has taken all its events up to this number by HTTP."""

    bot: int
    up_to: int
    entry_index: int


class Note(NamedTuple):
    number: int
    time_ms: int
    """For a deletion, that of the entry before it."""
    what: What
    room: str
    message: int
    account: int
    emoji: str
    bots: tuple[int, ...]
    """Those that were in the room, and have not acknowledged it."""


class Place:
    __slots__ = ("holder", "joined", "subscribed", "unacknowledged", "up_to")

    def __init__(self, up_to: int) -> None:
        self.up_to = up_to
        self.unacknowledged: set[int] = set()
        self.holder = 0
        """The socket that gets the events, by the index of the entry that chose it. 0: it has closed."""
        self.joined: dict[str, int] = {}
        """By room: the number at which the bot joined it, if that is after `up_to`."""
        self.subscribed: dict[str, int] = {}
        """By an event's name: the number at which the bot subscribed to it, if that is after `up_to`."""

    def is_due(self, number: int) -> bool:
        return number > self.up_to or number in self.unacknowledged


def _looks_like_progress(key_size: int, body: bytes) -> bool:
    return not key_size and body.startswith(b'{"Act":"progress","Bot":')


class BotPlaces(Part):
    member = "BotPlaces"
    # Rights are checked when an event is sent. An imported bot begins anew.
    # Bots are not told of moved messages.
    unaffected_by = (MessageMoved, ReadersChanged, Exported)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_bot: dict[int, Place] = {}
        self._notes: list[Note] = []
        """Ascending."""
        self._about: dict[str, dict[int, set[int]]] = {}
        """By room and message: the numbers of its notes."""

    def __bool__(self) -> bool:
        return bool(self.by_bot)

    def notes(self, first: int, last: int) -> Sequence[Note]:
        """Those of a range of numbers, ascending."""
        notes = self._notes
        return notes[bisect_left(notes, first, key=_NUMBER) : bisect_right(notes, last, key=_NUMBER)]

    def is_mentioned_later(self, bot: int, key: bytes, message: int) -> bool:
        """Whether the bot has yet to acknowledge an edit that made the message mention it."""
        numbers = self._about.get(key.decode(), {}).get(message, ())
        return any(note.what == "mentioned" and bot in note.bots for each in numbers for note in self.notes(each, each))

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((message, room.encode()) for room, messages in self._about.items() for message in messages)

    @command(KIND_BOT_PLACE, may_change_rights=False, dispensable_if=_looks_like_progress)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = PlaceAct.parse(entry)
        if isinstance(given, Connect):
            found = state.bot_passes.find(state, given.ticket, entry.time_ms)
            if found is None or not found[0].is_ticket or found[0].bot != given.bot:
                return "token_invalid"
            state.tell(TicketUsed(given.ticket))
            self.by_bot.setdefault(given.bot, Place(end_of(entry.index))).holder = entry.index
        elif (place := self.by_bot.get(given.bot)) is None:
            return "bot_not_found"
        elif isinstance(given, Progress):
            self._advance(place, given, entry.index)
        elif isinstance(given, TakeOver) and given.replaces == place.holder:
            place.holder = entry.index
        return None

    @on(Subscribed)
    def _begin(self, state: ChatState, subscribed: Subscribed) -> None:
        self.by_bot.setdefault(subscribed.bot, Place(end_of(subscribed.entry_index)))

    @on(SubscriptionsAdded)
    def _note_subscriptions(self, state: ChatState, added: SubscriptionsAdded) -> None:
        """Note where each new subscription begins, so that it brings no events from before."""
        if (place := self.by_bot.get(added.bot)) is not None:
            place.subscribed |= dict.fromkeys(added.names, added.entry_index * SLOTS)

    @on(Delivered)
    def _settle(self, state: ChatState, delivered: Delivered) -> None:
        if (place := self.by_bot.get(delivered.bot)) is not None:
            settled = tuple(number for number in place.unacknowledged if number <= delivered.up_to)
            self._advance(place, Progress(delivered.bot, delivered.up_to, settled=settled), delivered.entry_index)

    def _advance(self, place: Place, given: Progress, index: int) -> None:
        before, open_before = place.up_to, place.unacknowledged
        place.up_to = max(before, min(given.up_to, end_of(index)))
        left = open_before.union(number for number in given.unacknowledged if before < number <= place.up_to)
        place.unacknowledged = set(sorted(left.difference(given.settled))[-UNACKNOWLEDGED_MAX:])
        place.joined = {room: number for room, number in place.joined.items() if number > place.up_to}
        place.subscribed = {name: number for name, number in place.subscribed.items() if number > place.up_to}
        if given.closed == place.holder:
            place.holder = 0
        settled = [note for number in open_before - place.unacknowledged for note in self.notes(number, number)]
        for note in (*settled, *self.notes(before + 1, place.up_to)):
            if not place.is_due(note.number):
                self._release(note, given.bot)

    def _release(self, note: Note, bot: int) -> None:
        if others := tuple(each for each in note.bots if each != bot):
            self._notes[bisect_left(self._notes, note.number, key=_NUMBER)] = note._replace(bots=others)
        else:
            self._drop(note.number)

    def _drop(self, number: int) -> None:
        note = self._notes.pop(bisect_left(self._notes, number, key=_NUMBER))
        if note.message:
            messages = self._about[note.room]
            messages[note.message].remove(number)
            if not messages[note.message]:
                del messages[note.message]
            if not messages:
                del self._about[note.room]

    def _add(self, note: Note) -> None:
        self._notes.append(note)
        if note.message:
            self._about.setdefault(note.room, {}).setdefault(note.message, set()).add(note.number)

    def _note(
        self,
        state: ChatState,
        index: int,
        time_ms: int,
        what: What,
        key: bytes,
        message: int,
        account: int = 0,
        emoji: str = "",
    ) -> None:
        """For the bots in that room."""
        if self.by_bot:
            bots = tuple(bot for bot in self.by_bot if is_in_room(state, bot, key))
            self._append(state, Note(index * SLOTS, time_ms, what, key.decode(), message, account, emoji, bots))

    def _append(self, state: ChatState, note: Note) -> None:
        """Keep a note for those of its bots that subscribe to it. It gets the first free slot from its own on."""
        bots = tuple(bot for bot in note.bots if state.bots.options_of(bot).subscribes_to(*_SUBSCRIPTIONS[note.what]))
        notes, time_ms = self._notes, note.time_ms
        number = max(note.number, notes[-1].number + 1 if notes else 0)
        if not bots or number > end_of(note.number // SLOTS):
            return
        self._add(note._replace(number=number, bots=bots))
        # A deletion is no older than its time, and no newer than the next note's.
        while len(notes) > NOTES_MAX or (len(notes) > 1 and notes[1].time_ms < time_ms - KEPT_MS):
            self._drop(notes[0].number)

    @on(ReactionChanged)
    def _note_reaction(self, state: ChatState, changed: ReactionChanged) -> None:
        what: What = "reacted" if changed.on else "unreacted"
        entry = changed.entry
        self._note(state, entry.index, entry.time_ms, what, entry.key, changed.id, changed.account, changed.emoji)

    @on(Joined)
    def _note_join(self, state: ChatState, joined: Joined) -> None:
        entry = joined.entry
        if (place := self.by_bot.get(joined.account)) is not None:
            place.joined[joined.key.decode()] = entry.index * SLOTS
        self._note(state, entry.index, entry.time_ms, "joined", joined.key, 0, joined.account)

    @on(MessageEdited)
    def _note_mention(self, state: ChatState, edited: MessageEdited) -> None:
        entry, bots = edited.entry, tuple(bot for bot in self.by_bot if bot in edited.new_bots)
        # The edit itself has the first slot.
        self._append(
            state, Note(entry.index * SLOTS + 1, entry.time_ms, "mentioned", entry.key.decode(), edited.id, 0, "", bots)
        )

    @on(RoomCreated)
    def _note_room(self, state: ChatState, created: RoomCreated) -> None:
        self._note_for_all(state, created.entry, "room created", created.entry.key, created.account)

    @on(AccountCreated)
    def _note_account(self, state: ChatState, created: AccountCreated) -> None:
        if not state.accounts.by_id[created.entry.index].is_bot:
            self._note_for_all(state, created.entry, "account created", b"", created.entry.index)

    def _note_for_all(self, state: ChatState, entry: Entry, what: What, key: bytes, account: int) -> None:
        if rules.TEAM_EVENTS_FOR_BOTS.holds(state):
            self._append(
                state, Note(entry.index * SLOTS, entry.time_ms, what, key.decode(), 0, account, "", tuple(self.by_bot))
            )

    @on(MessageDeleted)
    def _note_deletion(self, state: ChatState, deleted: MessageDeleted) -> None:
        if self.by_bot:
            self._forget_message(deleted.key.decode(), deleted.id)
            if state.moves.redirect(deleted.key, deleted.id) is None:
                self._note(state, deleted.entry_index, state.applied_time_ms, "deleted", deleted.key, deleted.id)

    def _forget_message(self, room: str, message: int) -> None:
        for number in list(self._about.get(room, {}).get(message, ())):
            self._drop(number)

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        room = removed.key.decode()
        for message in [message for message in self._about.get(room, ()) if message <= removed.last_id]:
            if removed.below is None or message < removed.below:
                self._forget_message(room, message)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        room = removed.key.decode()
        for note in [note for note in self._notes if note.room == room]:
            self._drop(note.number)
        for place in self.by_bot.values():
            place.joined.pop(room, None)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.by_bot.pop(deleted.account, None)
        for note in self._notes[::-1]:
            if note.account == deleted.account:
                self._drop(note.number)
            elif deleted.account in note.bots:
                self._release(note, deleted.account)

    @on(Restored)
    def _forget_all(self, state: ChatState, restored: Restored) -> None:
        """The bots have handled much that the copy counts as due."""
        self.by_bot, self._notes, self._about = {}, [], {}

    def to_json(self) -> dict[str, Iterable[Any]]:
        subscribed = [(bot, place.subscribed) for bot, place in self.by_bot.items() if place.subscribed]
        return {
            "Places": (
                (bot, place.up_to, sorted(place.unacknowledged), place.holder, place.joined)
                for bot, place in self.by_bot.items()
            ),
            "Notes": (tuple(note) for note in self._notes),
            **({"Subscribed": subscribed} if subscribed else {}),
        }

    def load(self, value: Any, state: ChatState) -> None:
        rows = convert(value["Places"], list[tuple[int, int, set[int], int, dict[str, int]]])
        for bot, up_to, unacknowledged, holder, joined in rows:
            if bot not in state.bots.by_id:
                raise ValueError("not a chat state: a place has no bot")
            place = self.by_bot[bot] = Place(up_to)
            place.unacknowledged, place.holder, place.joined = unacknowledged, holder, joined
        for bot, subscribed in convert(value.get("Subscribed", ()), list[tuple[int, dict[str, int]]]):
            self.by_bot[bot].subscribed = subscribed
        for note in convert(value["Notes"], list[Note]):
            if self._notes and note.number <= self._notes[-1].number:
                raise ValueError("not a chat state: the notes for bots are out of order")
            self._add(note)
