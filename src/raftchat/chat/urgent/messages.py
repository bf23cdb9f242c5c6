"""The urgent messages, whom each is for, and the rings that these people have had (kind 134).

A post with `Urgent` is listed only if its principal is a session or a hook, so an imported one rings nobody. Having
seen a message is having read it. Quiet times depend on a node's table of time zones, so no state may follow from them:
the leader says in each `Ring` who is in one.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from itertools import takewhile
from typing import TYPE_CHECKING, Any, NamedTuple

import orjson
from msgspec import Struct, convert, to_builtins

from raftchat.chat import principals
from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention import rule
from raftchat.chat.attention.threads import ThreadMarked
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    Exported,
    MessageDeleted,
    MessageEdited,
    MessageMoved,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TimeSetBack,
)
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.journal import Journal
from raftchat.chat.messages.message import Members, members_of
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import MarkedBack
from raftchat.chat.rooms.rooms import RichPost
from raftchat.chat.urgent import limits
from raftchat.chat.urgent.limits import GAP_MS, MONITORS, NIGHT_MS, PEOPLE_MAX, REPEAT_MS, RINGING_MS, Sent, Spell
from raftchat.chat.values import Natural, Positive, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_RING = 134
KEPT_MAX = 1_000
"""The messages of which the writer can still ask who has seen them."""
_SENT_MAX = 10_000


class Ring(Value):
    """Orders a ring for each of these people who is due one, so repeating it changes nothing."""

    kind = KIND_RING
    people: list[tuple[Positive, bool]]
    """The ID of each account, and whether it is in a quiet time."""


class Origin(NamedTuple):
    """Who writes an urgent message."""

    account: int
    """0 for a hook."""
    is_program: bool
    hook: Hook | None = None

    @classmethod
    def of_session(cls, session: Session, members: Members) -> Origin:
        is_program = session.kind is SessionKind.API or session.account.is_bot or "ByAssistant" in members
        return cls(session.account.id, is_program)

    @classmethod
    def of_hook(cls, hook: Hook) -> Origin:
        return cls(0, True, hook)

    def addressees(self, state: ChatState, key: bytes, members: Members) -> list[int]:
        """Return the people of a direct room, or else those who are mentioned. A hook reaches only its group."""
        named = _named(state, key, members)
        if self.hook is not None:
            group = state.groups.named(self.hook.urgent_for)
            named.intersection_update(group.accounts if group else ())
        people = (state.accounts.by_id[id] for id in sorted(named - {self.account}))
        return [each.id for each in people if not (each.is_bot or each.disabled) and state.may_read(each.id, key)]

    def counted_for(self, state: ChatState) -> int:
        """Return the account whose limits the message uses up, or `MONITORS` for an administrator's hook."""
        if self.hook is None:
            return self.account
        is_members = self.hook.by in state.accounts.by_id and not state.accounts.may_administer(self.hook.by)
        return self.hook.by if is_members else MONITORS

    def sent(self, state: ChatState, key: bytes, people: Iterable[int], time_ms: int) -> Sent:
        if self.hook is not None and self.counted_for(state) == MONITORS:
            return Sent(time_ms, self.hook.id, key.decode(), ())
        return Sent(time_ms, self.counted_for(state), key.decode(), tuple(people))


def _named(state: ChatState, key: bytes, members: Members) -> set[int]:
    if key in state.directs.people:
        return {id for id in state.directs.people[key] if id in state.accounts.by_id}
    accounts = (state.accounts.named(name) for name in members.get("Mentions", ()) if type(name) is str)
    return {each.id for each in accounts if each is not None}


def refuses(state: ChatState, account: int, *, is_program: bool) -> bool:
    """Whether the account has chosen not to be rung by such a writer."""
    chosen = state.person_settings.of(account).urgent_from
    return chosen == "nobody" or (is_program and chosen == "people")


class Addressee(Struct, array_like=True):
    account: Positive
    rings: Natural = 0
    has_seen: bool = False
    """It stays seen although the account has marked it as unread."""


class UrgentMessage(Struct, array_like=True):
    id: Positive
    room: str
    posted_ms: Natural
    writer: Natural
    """The ID of an account. 0: a hook."""
    is_program: bool
    counted_for: Natural
    """The writer whose spells it begins: an account, also for its hooks, or `MONITORS`."""
    thread: Natural
    is_thread_only: bool
    may_ring: bool
    """False if it passed a limit on sending together with another message, which its worker did not know yet."""
    people: list[Addressee]

    @property
    def key(self) -> bytes:
        return self.room.encode()

    @property
    def ends_ms(self) -> int:
        return self.posted_ms + RINGING_MS

    def addressee(self, account: int) -> Addressee | None:
        return next((each for each in self.people if each.account == account), None)

    def is_read_by(self, state: ChatState, account: int) -> bool:
        fields = ({"Thread": self.thread} if self.thread else {}) | ({"ThreadOnly": 1} if self.is_thread_only else {})
        return rule.is_read(state, account, self.key, self.id, fields)

    def is_seen_by(self, state: ChatState, person: Addressee) -> bool:
        return person.has_seen or self.is_read_by(state, person.account)

    def reaches(self, state: ChatState, account: int) -> bool:
        """Whether one of its people may read it now, and does not refuse it."""
        if state.accounts.by_id[account].disabled or not state.may_read(account, self.key):
            return False
        return not refuses(state, account, is_program=self.is_program)

    def waits_for(self, state: ChatState, account: int, time_ms: float) -> bool:
        """Whether it should ring the account, leaving aside how often that was rung."""
        if not self.may_ring or time_ms >= self.ends_ms or (person := self.addressee(account)) is None:
            return False
        return self.reaches(state, account) and not self.is_seen_by(state, person)


class Rung(Struct, array_like=True):
    """One person's last ring, and their recent spells."""

    id: Positive
    """The index of the entry that ordered it. It is pushed like a message with this ID, under a device's cursor."""
    message: Positive
    time_ms: Natural
    spells: list[Spell]


class Rang(NamedTuple):
    """An event: an urgent message rings an account."""

    account: int
    key: bytes
    message: int


def _looks_like_ring(key_size: int, body: bytes) -> bool:
    return key_size == 0 and body.startswith(b'{"People":[[')


class UrgentMessages(Part):
    member = "Urgent"
    # An export has only the message's own `Urgent`.
    # Moving an urgent message does not ring anybody again.
    unaffected_by = (
        MessageMoved,
        Exported,
    )

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.by_id: dict[int, UrgentMessage] = {}
        """Ascending."""
        self.rung: dict[int, Rung] = {}
        """By account."""
        self.sent: list[Sent] = []

    def __bool__(self) -> bool:
        return bool(self.by_id or self.rung or self.sent)

    def messages(self) -> Iterable[tuple[int, bytes]]:
        return ((id, each.key) for id, each in self.by_id.items())

    def recent(self, time_ms: float) -> list[UrgentMessage]:
        """Return the messages whose half hour has not ended, the newest first."""
        return list(takewhile(lambda each: time_ms < each.ends_ms, reversed(self.by_id.values())))

    def is_for(self, state: ChatState, account: int, message_id: int) -> bool:
        """Whether the message is urgent for the account, which may still read it and does not refuse it."""
        if (message := self.by_id.get(message_id)) is None or message.addressee(account) is None:
            return False
        return message.reaches(state, account)

    def is_within_limit(self, account: int, writer: int, time_ms: float, *, is_quiet: bool) -> bool:
        """Whether the account may be rung for this writer, or for `MONITORS`, as far as its spells go."""
        spells = self.rung[account].spells if account in self.rung else []
        return limits.is_in_spell(spells, time_ms) or limits.may_begin(spells, writer, time_ms, is_quiet=is_quiet)

    def due(self, state: ChatState, account: int, time_ms: float, *, is_quiet: bool) -> UrgentMessage | None:
        """Return the message that should ring the account now. Several take turns, and ring no more often than one."""
        last = self.rung.get(account)
        if last is not None:
            unseen = last.message in self.by_id and self.by_id[last.message].waits_for(state, account, time_ms)
            if time_ms < last.time_ms + (REPEAT_MS if unseen else GAP_MS):
                return None
        waiting = [
            (person.rings, each.id)
            for each in self.recent(time_ms)
            if (person := each.addressee(account))
            and each.waits_for(state, account, time_ms)
            and self.is_within_limit(account, each.counted_for, time_ms, is_quiet=is_quiet)
        ]
        return self.by_id[min(waiting)[1]] if waiting else None

    def rings_instead(self, state: ChatState, account: int, message_id: int, time_ms: int) -> bool:
        """Whether a ring has replaced the message's usual notification outside quiet times, or is about to."""
        if (message := self.by_id.get(message_id)) is None or (person := message.addressee(account)) is None:
            return False
        return person.rings > 0 or self.due(state, account, time_ms, is_quiet=False) is message

    @on(RichPost)
    def _list(self, state: ChatState, post: RichPost) -> None:
        """It must not ask what was read: a batch's replies, which move read marks, may or may not be applied yet."""
        entry, members = post
        if "Urgent" not in members or not rules.URGENT_MESSAGES.holds(state):
            return
        if (origin := _origin_of(state, entry, members)) is None:
            return
        if not 0 < len(people := origin.addressees(state, entry.key, members)) <= PEOPLE_MAX:
            return
        new = origin.sent(state, entry.key, people, entry.time_ms)
        if may_ring := limits.sending_refusal(self.sent, new) is None:
            self.sent = [*(each for each in self.sent if entry.time_ms < each.time_ms + NIGHT_MS), new][-_SENT_MAX:]
        thread = max(0, members.get("Thread", 0))
        self.by_id[entry.index] = UrgentMessage(
            *(entry.index, new.room, entry.time_ms, origin.account, origin.is_program, origin.counted_for(state)),
            *(thread, "ThreadOnly" in members, may_ring, [Addressee(id) for id in people]),
        )
        if len(self.by_id) > KEPT_MAX:
            del self.by_id[next(iter(self.by_id))]

    @command(KIND_RING, since_level=7, posts_matter=True, may_change_rights=False, dispensable_if=_looks_like_ring)
    def _ring(self, state: ChatState, entry: Entry) -> None:
        people, now_ms = Ring.parse(entry).people, entry.time_ms
        self.rung = {account: each for account, each in self.rung.items() if now_ms < each.time_ms + NIGHT_MS}
        for account, is_quiet in people:
            if (message := self.due(state, account, now_ms, is_quiet=is_quiet)) is None:
                continue
            earlier = self.rung[account].spells if account in self.rung else []
            spells = [each for each in earlier if now_ms < each.begun_ms + NIGHT_MS]
            if not limits.is_in_spell(spells, now_ms):
                spells.append(Spell(now_ms, message.counted_for, is_quiet))
            self.rung[account] = Rung(entry.index, message.id, now_ms, spells)
            for person in message.people:
                person.rings += person.account == account
            self._journal.note(Rang(account, message.key, message.id))

    @on(MarkedBack)
    def _keep_seen_in_room(self, state: ChatState, marked: MarkedBack) -> None:
        self._keep_seen(marked.account, lambda each: each.key == marked.key and not each.is_thread_only)

    @on(ThreadMarked)
    def _keep_seen_in_thread(self, state: ChatState, marked: ThreadMarked) -> None:
        if marked.is_back:
            self._keep_seen(marked.account, lambda each: each.thread == marked.id)

    def _keep_seen(self, account: int, is_there: Callable[[UrgentMessage], bool]) -> None:
        """Whoever marks messages as unread has looked at them, and must not be rung anew."""
        for message in filter(is_there, self.by_id.values()):
            if (person := message.addressee(account)) is not None:
                person.has_seen = True

    @on(MessageEdited)
    def _follow_edit(self, state: ChatState, edited: MessageEdited) -> None:
        """An edit can take somebody off the message, but adds nobody."""
        if (message := self.by_id.get(edited.id)) is not None:
            named = _named(state, message.key, members_of(orjson.loads(edited.entry.value)))
            message.people = [each for each in message.people if each.account in named]

    @on(MessageDeleted)
    def _forget_message(self, state: ChatState, deleted: MessageDeleted) -> None:
        self.by_id.pop(deleted.id, None)

    @on(MessagesRemoved)
    def _forget_messages(self, state: ChatState, removed: MessagesRemoved) -> None:
        self.by_id = {id: each for id, each in self.by_id.items() if not removed.includes(each.key, id)}

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self.sent = [each._replace(room="") if each.room.encode() == removed.key else each for each in self.sent]

    @on(ReadersChanged)
    def _follow_readers(self, state: ChatState, changed: ReadersChanged) -> None:
        for message in self.by_id.values():
            if message.key == changed.key and changed.members is not None:
                message.people = [each for each in message.people if each.account in changed.members]

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        gone = deleted.account
        self.rung.pop(gone, None)
        self.by_id = {id: each for id, each in self.by_id.items() if each.writer != gone}
        for message in self.by_id.values():
            message.people = [each for each in message.people if each.account != gone]
        others = (each for each in self.sent if each.sender != gone)
        self.sent = [each._replace(people=tuple(id for id in each.people if id != gone)) for each in others]

    @on(Restored)
    def _fall_silent(self, state: ChatState, restored: Restored) -> None:
        self.by_id, self.rung, self.sent = {}, {}, []

    @on(TimeSetBack)
    def _move_times(self, state: ChatState, back: TimeSetBack) -> None:
        for message in self.by_id.values():
            message.posted_ms = back.shifted(message.posted_ms)
        for rung in self.rung.values():
            rung.time_ms = back.shifted(rung.time_ms)
            rung.spells = [each._replace(begun_ms=back.shifted(each.begun_ms)) for each in rung.spells]
        self.sent = [each._replace(time_ms=back.shifted(each.time_ms)) for each in self.sent]

    def to_json(self) -> Any:
        return to_builtins({"Messages": [*self.by_id.values()], "Rung": sorted(self.rung.items()), "Sent": self.sent})

    def load(self, value: Mapping[str, Any], state: ChatState) -> None:
        self.by_id = {each.id: each for each in convert(value["Messages"], list[UrgentMessage])}
        self.rung = dict(convert(value["Rung"], list[tuple[Positive, Rung]]))
        self.sent = convert(value["Sent"], list[Sent])
        if any(each.account not in state.accounts.by_id for one in self.by_id.values() for each in one.people):
            raise ValueError("not a chat state: an urgent message is for an unknown account")


def _origin_of(state: ChatState, entry: Entry, members: Members) -> Origin | None:
    if (session := principals.session_of(state, entry)) is not None:
        return None if session.account.is_external else Origin.of_session(session, members)
    hook = state.hooks.by_id.get(principals.hook_of(entry))
    return None if hook is None else Origin.of_hook(hook)
