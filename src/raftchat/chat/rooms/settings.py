"""The settings of rooms (kind 41), and what an archive and announcements forbid. `chat/settings/` declares them.

Workers refuse what these settings forbid. But a worker that lags may not know of them yet, so the log decides: a post
that follows the change, and breaks it, is applied as deleted, and its author gets the refusal.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec
import orjson

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.messages.message import members_in
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.settings.declared import RoomSettings
from raftchat.chat.settings.setting import Change, with_settings

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_SETTINGS = 41
_COLUMNS = ("Title", "Archived", "Announcements")
"""The settings that have places of their own in a snapshot's row."""
DEFAULT = RoomSettings()


@with_settings(RoomSettings.fields().values())
class ChangeSettings(Change):
    kind, in_room = KIND_SETTINGS, True


class ArchiveOverruled(NamedTuple):
    """An event: an administrator or owner has unarchived a room, or has archived one that was archived already."""

    key: bytes


class SettingsChanged(NamedTuple):
    """An event."""

    key: bytes


class PostRefused(NamedTuple):
    """An event: a post was applied as deleted."""

    id: int


class PostAdmitted(NamedTuple):
    """An event: a post to one of the `watched` rooms was counted, and not refused."""

    entry: Entry


class SettingsOfRooms(Part):
    """It needs no limit of its own: only a room that exists gets settings, and only from its managers."""

    member = "RoomSettings"
    unaffected_by = (AccountDeleted, MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.of: dict[bytes, RoomSettings] = {}
        """By room key. Other rooms have `DEFAULT`."""
        self.restricted: set[bytes] = set()
        """The keys of the rooms that refuse some posts."""
        self.watched: set[bytes] = set()
        """The keys of the rooms whose posts are applied one by one: the restricted ones, and those that open tasks."""
        self._changed_at: dict[bytes, int] = {}

    def __bool__(self) -> bool:
        return bool(self.of)

    def get(self, key: bytes) -> RoomSettings:
        return self.of.get(key, DEFAULT)

    def is_archived(self, key: bytes) -> bool:
        return self.get(key).archived

    def changed_after(self, index: int) -> list[bytes]:
        return [key for key, changed_at in self._changed_at.items() if changed_at > index]

    def post_refusal(self, state: ChatState, key: bytes, user: str, members: Mapping[str, Any]) -> str | None:
        """Why the room does not take a post of this author with these members (`message.py`), or None."""
        settings = self.get(key)
        if settings.archived:
            return "room_archived"
        if not settings.announcements or "Thread" in members:
            return None
        if "Hook" in members:
            # A hook has the rights of its creator. One without an account was created by the operator.
            hook = state.hooks.by_id.get(members["Hook"].get("ID"))
            may = hook is not None and (not hook.by or may_announce(state, key, state.accounts.by_id.get(hook.by)))
        else:
            may = "Guest" not in members and may_announce(state, key, state.accounts.named(user))
        return None if may else "announcements_only"

    def bars_curating(self, state: ChatState, key: bytes, session: tuple[int, int] | None) -> bool:
        """Whether a command of this session has no effect on the topic and pins of an announcements-only room."""
        if not rules.ANNOUNCERS_CURATE.holds(state) or session is None or not self.get(key).announcements:
            return False
        return not may_announce(state, key, state.accounts.by_id.get(session[0]))

    def curating_refusal(
        self, state: ChatState, key: bytes, session: tuple[int, int] | None, time_ms: int
    ) -> str | None:
        """Why a command of this session has no effect on the room's topic or note, or None."""
        if state.accounts.session_ended(session, time_ms):
            return "token_invalid"
        if not state.is_listed(key) or (session is not None and not state.may_read(session[0], key)):
            return "room_not_found"
        if self.is_archived(key):
            return "room_archived"
        return "announcements_only" if self.bars_curating(state, key, session) else None

    def admits(self, state: ChatState, post: Entry) -> bool:
        """Judge a post to a watched room that was just counted. One that is not admitted is deleted."""
        try:
            user = str(orjson.loads(b"{%b}" % post.value).get("User"))
        except ValueError:
            user = ""  # No version halts at a malformed post.
        refusal = self.post_refusal(state, post.key, user, members_in(post.value))
        if refusal is None:
            state.tell(PostAdmitted(post))
            return True
        state.changes.void(state.room(post.key), post.key, post.index)
        state.refuse_write(post.index, refusal)
        self._journal.note(PostRefused(post.index))
        return False

    @command(KIND_SETTINGS, needs_space=True)
    def _change(self, state: ChatState, entry: Entry) -> str | None:
        key, given = entry.key, ChangeSettings.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        if not state.is_listed(key) or state.access.is_vacant(key):
            return "room_not_found"
        if key in state.directs.people:
            return "room_direct"
        values = given.values()
        is_owner = given.session and state.accounts.admins and not state.accounts.may_administer(given.session[0])
        if is_owner and needs_administrator(values):
            return "admin_only"
        if refusal := self.claim_title(state, entry, values, given.session):
            return refusal
        if "Archived" in values and self.is_archived(key):
            state.tell(ArchiveOverruled(key))
        self.put(key, self.get(key).changed_by(values), entry.index)
        return None

    def claim_title(
        self, state: ChatState, entry: Entry, values: Mapping[str, Any], session: tuple[int, int] | None
    ) -> str | None:
        """Make the `Title` among the values an alias of the entry's room. Returns why the change must be refused.

        An external person's title becomes no alias, since a refusal would tell them which rooms there are. A change
        without a session, as by an import, keeps a title that is taken.
        """
        if "Title" not in values or (session is not None and session[0] in state.externals.rooms):
            return None
        refusal = state.aliases.claim(state, entry.key, values["Title"], entry.index)
        return None if session is None else refusal

    def touch(self, key: bytes, index: int) -> None:
        """Note that the room's aliases have changed, which clients get with its settings."""
        self._store(key, self.get(key), index)
        self._journal.note(SettingsChanged(key))

    def put(self, key: bytes, settings: RoomSettings, index: int) -> None:
        """Settings that return to the default stay stored, because a resumed stream has to tell of that."""
        if settings != self.get(key):
            self._store(key, settings, index)
            self._journal.note(SettingsChanged(key))

    def _store(self, key: bytes, settings: RoomSettings, index: int) -> None:
        self.of[key], self._changed_at[key] = settings, index
        (self.restricted.add if settings.archived or settings.announcements else self.restricted.discard)(key)
        (self.watched.add if key in self.restricted or settings.task_per_thread else self.watched.discard)(key)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        # A quiet announcement room must not come back open to all. An archive would block a name that nobody sees.
        if not removed.by_retention or self.is_archived(removed.key):
            self._forget(state, removed.key)

    @on(ReadersChanged)
    def _keep_private(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.was_private and changed.members is None:
            self._forget(state, changed.key)

    def _forget(self, state: ChatState, key: bytes) -> None:
        state.aliases.forget(key)
        if self.of.pop(key, None) is not None:
            del self._changed_at[key]
            self.restricted.discard(key)
            self.watched.discard(key)
            self._journal.note(SettingsChanged(key))

    @on(RoomExported)
    def _export(self, state: ChatState, exported: RoomExported) -> None:
        exported.line.update(self.get(exported.key).chosen())

    def to_json(self) -> Iterable[Any]:
        return ((key.decode(), *self.of[key].to_row(_COLUMNS, self._changed_at[key])) for key in in_order(self.of))

    def load(self, value: Any, state: ChatState) -> None:
        for name, title, archived, announcements, changed_at, *others in value:
            settings = RoomSettings.from_row(_COLUMNS, (title, archived, announcements, *others))
            self._store(name.encode(), settings, msgspec.convert(changed_at, int))


def needs_administrator(names: Iterable[str]) -> bool:
    """Whether a room's owners may not change all of these settings."""
    return any(RoomSettings.fields()[name].setting.changed_by == "administrators" for name in names)


def may_announce(state: ChatState, key: bytes, account: Account | None) -> bool:
    return account is not None and (account.is_admin or state.owns(account.id, key))
