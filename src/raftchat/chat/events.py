"""The events that concern every part of the state (`part.py`). An event that concerns few stands beside its sender."""

from __future__ import annotations

from collections.abc import Callable, Container, Mapping
from typing import Any, Literal, NamedTuple

from msgspec import Struct, field

from raftchat.chat.commands import Command
from raftchat.chat.entries import Entry


class AccountDeleted(NamedTuple):
    account: int
    entry_index: int
    by_import: bool = False
    """It only stood in for an account that was deleted before the export, whose rooms must come back whole."""


class ReadersChanged(NamedTuple):
    """A command about a room's privacy or members was applied. Perhaps it had no effect."""

    key: bytes
    members: Container[int] | None
    """The only accounts that may read the room from now on. None: it is public."""
    was_private: bool
    entry_index: int


class MessageDeleted(NamedTuple):
    """A message was deleted or moved away, or a restore found it missing."""

    key: bytes
    id: int
    entry_index: int


class MessageMoved(NamedTuple):
    """A copy takes a message's place (`moves/moves.py`). `MessageDeleted` follows for the original, so a part that
    handles that event must carry its data over here, or declare that it is unaffected.

    A copy causes neither `RichPost` nor `Replied`: it is no news.
    """

    key: bytes
    id: int
    thread: int
    """The first message of the original's thread, which may be the original."""
    is_with_thread: bool
    """Whether that whole thread moves."""
    target_thread: int
    """The first message of the copy's thread, which may be the copy."""
    fields: Mapping[str, Any]
    """Of the copy."""
    entry: Entry
    unread_by: Container[int] = ()
    """The accounts for which the copy is unread."""

    @property
    def target(self) -> bytes:
        return self.entry.key

    @property
    def copy(self) -> int:
        return self.entry.index

    @property
    def is_reply(self) -> bool:
        """Whether the copy is a reply."""
        return self.target_thread != self.copy


class MessageEdited(NamedTuple):
    """No part has to handle it."""

    id: int
    new_bots: tuple[int, ...]
    """The bots that the message did not mention before."""
    entry: Entry


class AccountCreated(NamedTuple):
    """Its ID is the entry's index. No part has to handle it."""

    entry: Entry


class AccountRenamed(NamedTuple):
    """An account has a new name. The event is also noted in the journal, and no part is required to handle it."""

    account: int


class MessagesRemoved(NamedTuple):
    """Retention removed a room's oldest messages, or all went with their room."""

    key: bytes
    below: int | None
    """The room's new floor. None: all."""
    last_id: int
    """No removed message has a higher ID."""

    def includes(self, key: bytes, id: int) -> bool:
        """Whether this message of this room is among them."""
        return key == self.key and (self.below is None or id < self.below)


class Budget(Struct):
    """How many rows a step of the vacuum may still change. It is false once they are spent.

    A part goes on while it is true, so if it is true after all parts, they have finished.
    """

    rows: int

    def __bool__(self) -> bool:
        return self.rows > 0

    def spend(self, rows: int) -> None:
        self.rows -= rows


class VacuumMessages(NamedTuple):
    """Follows `MessagesRemoved`, as often as needed: remove some rows of the room's messages below this ID."""

    key: bytes
    below: int
    budget: Budget


class VacuumAccounts(Struct):
    """Follows `AccountDeleted`, as often as needed: remove some rows of these accounts."""

    accounts: frozenset[int]
    budget: Budget
    reactions_cursor: tuple[int, int] | None
    """Reactions have no index by account, so all are read: from this room's number and ID on. None: that is done."""


class Joined(NamedTuple):
    """An account became a member of a private room, or joined a public one. No part has to handle it."""

    key: bytes
    account: int
    entry: Entry


class ReactionChanged(NamedTuple):
    """An account added a reaction to a message in the entry's room, or took it back. No part has to handle it."""

    id: int
    account: int
    emoji: str
    on: bool
    entry: Entry


class RoomRemoved(NamedTuple):
    """Its messages, if it had any, were removed before. A later room of this name is another one."""

    key: bytes
    by_retention: bool
    """It was merely empty for long, so what somebody set up for its name may stay."""


Pausable = Literal["hooks", "pushes", "link previews", "mail"]
"""The features that a restore turns off."""


class TurnedOn(NamedTuple):
    """An administrator has turned a feature on."""

    feature: Pausable


class Dismissed(NamedTuple):
    """An administrator has said that a hint or a problem of health is intended."""

    code: str


class Restoring(NamedTuple):
    """`Restored` comes next, and the state is still that of the copy. An import does not have this event."""

    epoch: int
    """The epoch of the cluster that was copied."""


class Restored(NamedTuple):
    """The state becomes that of a new cluster. A secret that was revoked after the copy must not be valid again."""

    keeps_retention: bool
    is_import: bool = False
    """The log was just written by an import, so nothing in it was revoked since."""


class TakenOver(NamedTuple):
    """`raft-chat recover` has made one node the cluster's only member. Unlike a restore, a takeover ends no session."""

    node: int
    ended_epoch: int
    epoch: int
    entry_index: int
    complete_time_ms: int
    """The time up to which that node has everything that was acknowledged."""
    ends_links: bool
    """There are invites or reset links, which `EntriesLost` will end."""


class SettingTimeBack(NamedTuple):
    """Sent just before `TimeSetBack`, while all times in the state are still those of the wrong clock."""


class TimeSetBack(NamedTuple):
    """The log's time was set back (`cluster/time_corrections.py`). Each part must adjust what it compares with log
    time.

    What had expired by `from_ms` must stay expired, and the clock's error must not extend any lifetime.
    """

    entry_index: int
    from_ms: int
    to_ms: int
    is_certain: bool
    """Whether the log's time is known to have been ahead. If not, the clocks may be behind, and return to
    `from_ms`. A part then keeps each expiry time that would lose something by coming early."""

    def past(self, time_ms: int) -> int:
        """Return the time of a past event, capped at the corrected present."""
        return min(time_ms, self.to_ms)

    def shifted(self, time_ms: int) -> int:
        """Return `time_ms` moved back by the size of the correction. 0 stays 0."""
        return min(time_ms, max(1, time_ms - (self.from_ms - self.to_ms)))

    def end(self, ends_ms: int, made_ms: int) -> int:
        """Return an item's corrected expiry, which is shifted only if the wrong clock dated `made_ms`."""
        return self.shifted(ends_ms) if made_ms > self.to_ms else self.fixed_end(ends_ms)

    def fixed_end(self, ends_ms: int) -> int:
        """Return the corrected expiry for a fixed date: unchanged, but capped at the present if it had passed."""
        return ends_ms if ends_ms > self.from_ms else self.past(ends_ms)


class EntriesLost(NamedTuple):
    """A takeover may have lost entries. Follows `TakenOver` from feature level 6 on. Those entries may have cancelled
    any planned action, and used up or revoked any single-use credential."""

    entry: Entry
    complete_time_ms: int
    """Nothing before this time is lost."""


class Exported(Struct, frozen=True):
    """A line of an export (docs/admin/export-format.md), to which each part adds its members. Parts get a subclass."""

    line: dict[str, Any]
    is_whole: bool
    """False: it is for one reader, and has no secrets and nobody's own settings."""
    copy_file: Callable[[str, str], str]
    """`copy_file(digest, what it is)` puts an uploaded file beside the export, and returns its path."""


class TeamExported(Exported, frozen=True):
    pass


class AccountExported(Exported, frozen=True):
    account: int


class RoomExported(Exported, frozen=True):
    key: bytes


class MessageExported(Exported, frozen=True):
    """The line already has the message as it is served."""

    key: bytes
    id: int
    thread: int
    """The thread that its line describes: its own ID, or for the first reply to a message that is gone, that one's."""


class MessageImported(Struct, frozen=True):
    """The inverse of `MessageExported`. A part adds the commands that bring its members back."""

    key: bytes
    id: int
    """In the new log."""
    thread: int
    """The ID of its thread's first message, which may be its own."""
    line: dict[str, Any]
    """The members that the import does not know itself. They may be malformed."""
    account_of: Callable[[str], int | None]
    """By a name in the export."""
    author: int = 0
    """The account that wrote it. 0: none did."""
    commands: list[Command] = field(default_factory=list)
    last_commands: list[Command] = field(default_factory=list)
    """These follow all messages, so that no later message undoes them."""
    commands_after_rights: list[Command] = field(default_factory=list)
    """These wait until each account has its role and its rooms. Until then, an external person may lack a room."""


OF_EVERY_PART = (AccountDeleted, ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved, Restored, Exported)
"""A part handles each of these, or names it in `unaffected_by`."""
IN_STEPS: dict[type, type] = {MessagesRemoved: VacuumMessages, AccountDeleted: VacuumAccounts}
"""A part whose clean-up grows with the history handles the second event, and perhaps not the first."""
