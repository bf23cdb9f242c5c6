"""*Lines*: who came to read a private room or left it, who had a way into an account, and what was moved or merged.

A line is no message. The entry that causes it writes it as a row when it is applied, so no request can leave it out,
and nothing removes it but the end of its room or account. It holds account IDs and no text. Only an import has a
command for one (kind 164). `signs.py` decides which changes of rights leave a line.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from enum import IntEnum
from itertools import takewhile
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.dead_rows import DeadRows
from raftchat.chat.entries import Entry
from raftchat.chat.events import OF_EVERY_PART, AccountDeleted, RoomRemoved
from raftchat.chat.journal import Journal
from raftchat.chat.keyspaces import Space
from raftchat.chat.migrations import rules
from raftchat.chat.part import TablePart, command, on
from raftchat.chat.salvage import SalvageSource
from raftchat.chat.values import Natural, Positive, Value
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.table.keyspace import Keyspace
from raftchat.table.table import Table

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_LINE = 164
EVERYBODY = 0
"""In place of an account, for a line that concerns all accounts."""
NEWS_MS = 30 * 86_400_000
"""How long a line counts as new, because its readers may not have seen it yet."""
_KINDS_MAX = 256
"""An upper bound of `LineKind`. Slots above it tell imported lines, and those of different actors, apart."""


class LineKind(IntEnum):
    """What a line reports. The numbers are stored, and the API and exports use the names in lower case."""

    ENTERED = 1
    """`by` became a member by their own act."""
    ADDED = 2
    LEFT = 3
    REMOVED = 4
    INVITED = 5
    """The people came by an invite that `by` has made."""
    MADE_PRIVATE = 6
    MADE_PUBLIC = 7
    RESTORED = 8
    """From the trash."""
    MOVED = 9
    """Messages were moved to `target`, where the first is `message`."""
    MERGED = 10
    """The room was merged into `target`."""
    HOOK = 11
    """An outgoing hook sends the room's messages to another server."""
    TOKEN = 12
    """`by` has made an API token of the people's accounts."""
    PASSWORD = 13
    """`by` has chosen the account's password."""
    RESET_LINK = 14
    """`by` has made a reset link for the account."""
    RESET = 15
    """A reset link that `by` has made was used."""
    BOT = 16
    """`by` has given the bot new tokens, or other URLs for its events."""
    MAIL_SERVER = 17
    """`by` has chosen the server that gets the mails with the texts of missed messages."""
    KNOWN_PASSWORD = 18
    """The people have a password that `by` chose, or a token or passkey from its time."""
    ROOM_LOST = 19
    """The account can no longer read the lines of a room to which `by` has recently given a way in."""


class Line(NamedTuple):
    id: int
    """It stands after the messages up to this ID. Mostly it is the index of its entry."""
    kind: LineKind
    time_ms: int
    by: int
    """The account that did it, which may be deleted by now. 0: none did."""
    as_admin: bool = False
    """`by` had the right only as an administrator."""
    target: bytes = b""
    """The key of another room. Empty if that room was removed since."""
    message: int = 0
    moved: int = 0
    """How many messages."""
    slot: int = 0
    """Tells the lines of one ID apart."""


class ImportLine(Value):
    """Writes an imported line. The entry's key is the room's, or empty for a line of an account."""

    kind, in_room = KIND_LINE, None
    at: Positive
    what: LineKind
    time_ms: Natural
    by: Natural = 0
    people: tuple[Natural, ...] = ()
    as_admin: bool = False
    target: str = ""
    message: Natural = 0
    count: Natural = 0
    account: Natural = 0


class LineWritten(NamedTuple):
    """An event: a room has a new line, or one of its lines has changed."""

    key: bytes


class AccountLineWritten(NamedTuple):
    """An event: an account, or `EVERYBODY`, has a new line."""

    account: int


def account_key(account: int) -> bytes:
    """The key under which an account has its lines. No room's name has a control character."""
    return b"\0%d" % account


class Lines(TablePart):
    member = "Lines"
    spaces = range(106, 108)
    # An export calls `described` itself, because only it knows which names its reader may see.
    unaffected_by = tuple(event for event in OF_EVERY_PART if event not in (RoomRemoved, AccountDeleted))

    def __init__(self, journal: Journal, table: Table, dead: DeadRows) -> None:
        super().__init__(journal, table, dead)
        self._lines = Keyspace(table, Space.LINE)
        """Key, ID, slot → kind, time, by, as an administrator, target, the target's `_since`, message, count."""
        self._people = Keyspace(table, Space.PEOPLE_OF_LINE)
        """Key, ID, slot, account."""
        self._changed: dict[bytes, int] = {}
        """By key, the entry that last wrote one of its lines, in ascending order."""
        self._since: dict[bytes, int] = {}
        """By room key, the first entry that made it a target. So a line tells its target from a later namesake."""

    def __bool__(self) -> bool:
        return bool(self._changed or self._since)

    def add(
        self,
        state: ChatState,
        key: bytes,
        entry: Entry,
        kind: LineKind,
        by: int,
        people: Iterable[int] = (),
        *,
        as_admin: bool = False,
        target: bytes = b"",
        message: int = 0,
        count: int = 0,
        at: int = 0,
        is_per_actor: bool = False,
    ) -> None:
        """Write a line while `entry` is applied. `by`: as `By.account`. `at`: its ID, if that is not the entry's index.

        A line of the same ID and kind is replaced, but keeps its people. So a job can count on in one line.
        `is_per_actor`: only if it is also of the same `by`.
        """
        if rules.LINES.holds(state):
            by = max(by, 0)
            slot = kind + _KINDS_MAX * by * is_per_actor
            line = Line(at or entry.index, kind, entry.time_ms, by, as_admin, target, message, count, slot)
            self._write(key, line, people, entry.index)

    @command(KIND_LINE, since_level=7, may_change_rights=False)
    def _import(self, state: ChatState, entry: Entry) -> str | None:
        given = ImportLine.parse(entry)
        if entry.key and (not state.is_listed(entry.key) or state.access.is_vacant(entry.key)):
            return "room_not_found"
        if not entry.key and given.account not in state.accounts.by_id:
            return "account_not_found"
        target = key if state.is_listed(key := given.target.encode()) else b""
        what = given.what, min(given.time_ms, TIME_MAX_MS), given.by, given.as_admin
        line = Line(min(given.at, entry.index), *what, target, given.message, given.count, _KINDS_MAX + entry.index)
        self._write(entry.key or account_key(given.account), line, given.people, entry.index)
        return None

    def _write(self, key: bytes, line: Line, people: Iterable[int], entry_index: int) -> None:
        id, kind, time_ms, by, as_admin, target, message, count, slot = line
        since = self._since.setdefault(target, entry_index) if target else 0
        self._lines.put((key, id, slot), (kind, time_ms, by, as_admin, target, since, message, count))
        for account in people:
            self._people.put((key, id, slot, account))
        self._changed.pop(key, None)
        self._changed[key] = entry_index
        self._journal.note(LineWritten(key) if key[0] else AccountLineWritten(int(key[1:])))

    def last_change(self, key: bytes) -> int:
        """The entry that last wrote a line of the room, or 0."""
        return self._changed.get(key, 0)

    def changed_after(self, index: int) -> list[bytes]:
        """The keys of the rooms whose lines have changed after this entry."""
        return [key for key in takewhile(lambda key: self._changed[key] > index, reversed(self._changed)) if key[0]]

    def within(self, key: bytes, ids: range, *, reverse: bool = False) -> Iterator[Line]:
        """Yield the lines whose IDs are among `ids`, oldest first."""
        rows = self._lines.scan(key, start=(ids.start,), stop=(ids.stop,), reverse=reverse)
        for id, slot, kind, time_ms, by, as_admin, target, since, message, count in rows:
            line = Line(id, LineKind(kind), time_ms, by, bool(as_admin), target, message, count, slot)
            yield line if not target or self._since.get(target) == since else line._replace(target=b"", message=0)

    def people(self, key: bytes, line: Line) -> list[int]:
        """The accounts that the line is about, besides `by`. Some may be deleted by now."""
        return [account for (account,) in self._people.scan(key, line.id, line.slot)]

    def described(
        self,
        state: ChatState,
        key: bytes,
        line: Line,
        sees_person: Callable[[int], bool],
        sees_room: Callable[[bytes], bool],
    ) -> dict[str, Any]:
        """A line as the API and an export have it, with only the names that its reader may know."""

        def name_of(id: int) -> str | None:
            return account.name if (account := state.accounts.by_id.get(id)) and sees_person(id) else None

        shown: dict[str, Any] = {"ID": line.id, "Kind": line.kind.name.lower(), "At": rfc3339(line.time_ms).decode()}
        more: dict[str, object] = {"By": name_of(line.by), "AsAdmin": line.as_admin, "Count": line.moved}
        more |= {"Users": [name_of(id) for id in self.people(key, line)]}
        if line.target and sees_room(line.target):
            more |= {"Target": line.target.decode(), "TargetID": line.message}
        return shown | {name: value for name, value in more.items() if value}

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self._since.pop(removed.key, None)
        self._forget(removed.key)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        """Remove a deleted account's own lines.

        The lines of rooms keep its ID, without a name. Otherwise deleting an account would hide that it has read a
        room.
        """
        self._forget(account_key(deleted.account))

    def _forget(self, key: bytes) -> None:
        if self._changed.pop(key, None):
            self._lines.cut(key)
            self._people.cut(key)

    def salvage(self, state: ChatState, source: SalvageSource) -> str:
        for key, id, slot, *value in source.rows(Space.LINE):
            self._lines.put((key, id, slot), tuple(value))
        for row in source.rows(Space.PEOPLE_OF_LINE):
            if self._lines.get(*row[:3]):
                self._people.put(row)
        return "perhaps some lines that say who entered a private room, or what was moved" if self._changed else ""

    def summary(self) -> Any:
        return [[(key.decode(), index) for key, index in each.items()] for each in (self._changed, self._since)]

    def load_summary(self, value: Any, state: ChatState) -> None:
        stored = msgspec.convert(value, tuple[list[tuple[str, Positive]], list[tuple[str, Positive]]])
        self._changed, self._since = ({state.rooms.shared_key(name): index for name, index in each} for each in stored)
