"""The team's switches for members (kind 77), and the emoji that members may change by them.

All that is about rooms and their creators only replays feature levels 5 and 6. `rooms/owners.py` has replaced it.

Members' invites are in `team.py`. Each right is checked when its entry is applied, so a request that races with an
administrator cannot overrule them. The limits are not settings: nodes with different values would diverge.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Literal, NamedTuple

import msgspec

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.audit.record import AuditRecord, Values
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomExported,
    RoomRemoved,
    TeamExported,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.migrations import rules
from raftchat.chat.part import Part, command, on
from raftchat.chat.rooms.my_rooms import RoomCreated
from raftchat.chat.rooms.settings import ArchiveOverruled
from raftchat.chat.settings.declared import RoomSettings
from raftchat.chat.settings.setting import Change, with_settings
from raftchat.chat.team.emoji import EMOJI_MAX, EmojiName, EmojiOverruled, EmojiPicture
from raftchat.chat.values import Omittable, Requested

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_MEMBER_RIGHTS = 77
OWN_EMOJI_MAX = 100
"""The most emoji that one member can have added."""

Right = Literal["invites", "emoji"]


class Switches(NamedTuple):
    rooms: bool = False
    """Below feature level 7: whether the creator of a public room may retitle and archive it."""
    invites: bool = False
    emoji: bool = False

    def to_json(self) -> dict[str, bool]:
        return {name.title(): is_on for name, is_on in self._asdict().items() if is_on or name != "rooms"}


class Creator(NamedTuple):
    account: int
    has_archived: bool = False
    """Whether the creator archived the room, and so may open it again."""


class RightsAct(Requested, tag_field="Act"):
    kind = KIND_MEMBER_RIGHTS
    by: int
    """The ID of the account that acts, or LOCAL_ADMIN for a request from the server itself."""


class SetSwitches(RightsAct, tag="switch"):
    """An administrator sets what members may do. Rights that are left out keep their values."""

    rooms: Omittable[bool] = None
    invites: Omittable[bool] = None
    emoji: Omittable[bool] = None
    address: str = msgspec.field(default="", name="From")


@with_settings(field for field in RoomSettings.fields().values() if field.name in ("Title", "Archived"))
class ChangeOwnRoom(RightsAct, Change, tag="room"):
    """The creator of the entry's room changes those of its settings that a creator may."""

    in_room = True
    address: str = msgspec.field(name="From")


class SetOwnEmoji(RightsAct, tag="emoji"):
    """A member adds an emoji or replaces their own. Without a picture, they remove their own."""

    address: str = msgspec.field(name="From")
    name: EmojiName
    picture: Omittable[EmojiPicture] = None


class ImportCreator(RightsAct, tag="creator"):
    """An import names `by` as the creator of the entry's room."""

    in_room = True
    has_archived: bool = False


class ImportEmojiOwner(RightsAct, tag="owner"):
    """An import names `by` as the member who added an emoji."""

    name: EmojiName


class SwitchesSet(NamedTuple):
    """An event: an administrator has changed what members may do."""


def is_full_member(account: Account | None) -> bool:
    """Whether members' rights apply to this account: it is enabled, and neither a bot nor an external person."""
    return account is not None and not (account.disabled or account.is_bot or account.is_external)


class MemberRights(Part):
    member = "MemberRights"
    unaffected_by = (MessageDeleted, MessagesRemoved, Restored)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.switches = Switches()
        self.creators: dict[bytes, Creator] = {}
        """Who created each public room, by its key. They are also recorded while the switch is off."""
        self.emoji_owners: dict[str, int] = {}
        """The member who added each emoji, by its name. Administrators' emoji are not listed."""

    def __bool__(self) -> bool:
        return any((*self.switches, self.creators, self.emoji_owners))

    def switches_for(self, account: Account | None) -> Switches:
        """Return which of the members' rights this account has."""
        return self.switches if is_full_member(account) else Switches()

    def allows(self, state: ChatState, account: int, right: Right) -> bool:
        return bool(getattr(self.switches_for(state.accounts.by_id.get(account)), right))

    def may_change_room(self, state: ChatState, account: int, key: bytes) -> bool:
        """Whether the account may retitle and archive the room as its creator.

        It may not while an administrator has archived the room, limited it to announcements, or deleted it.
        """
        creator, settings = self.creators.get(key), state.room_settings.get(key)
        if creator is None or creator.account != account or key in state.access.rooms:
            return False
        is_taken_over = settings.announcements or (settings.archived and not creator.has_archived)
        return not is_taken_over and self.switches_for(state.accounts.by_id.get(account)).rooms

    def emoji_of(self, account: int) -> list[str]:
        return sorted(name for name, owner in self.emoji_owners.items() if owner == account)

    def emoji_refusal(self, state: ChatState, account: int, name: str) -> str | None:
        """Return why a member may not add, replace or remove the emoji of this name, or None if they may."""
        if not self.allows(state, account, "emoji"):
            return "admin_only"
        if name in state.emoji.by_name:
            return None if self.emoji_owners.get(name) == account else "emoji_not_yours"
        if len(self.emoji_of(account)) >= OWN_EMOJI_MAX:
            return "too_many_own_emoji"
        return "too_many_emoji" if len(state.emoji.by_name) >= EMOJI_MAX else None

    # Without `needs_space`, because a full disk must not keep a switch on.
    @command(KIND_MEMBER_RIGHTS)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given, key = RightsAct.parse(entry), entry.key
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        match given:
            case SetSwitches():
                return self._switch(state, entry, given)
            case ChangeOwnRoom():
                return self._change_room(state, entry, given)
            case SetOwnEmoji():
                return self._set_emoji(state, entry, given)
            case _ if given.by not in state.accounts.by_id:
                return "account_not_found"
            case ImportCreator() if _records_creators(state) and state.is_listed(key) and key not in state.access.rooms:
                self.creators[key] = Creator(given.by, given.has_archived)
            case ImportEmojiOwner() if given.name in state.emoji.by_name:
                self.emoji_owners[given.name] = given.by
        return None

    def _switch(self, state: ChatState, entry: Entry, given: SetSwitches) -> str | None:
        if not state.accounts.may_administer(given.by):
            return "admin_only"
        changes = {name: is_on for name in Switches._fields if (is_on := getattr(given, name)) is not None}
        if rules.OWNERS_OF_PUBLIC_ROOMS.holds(state):
            changes.pop("rooms", None)
        self.switches = self.switches._replace(**changes)
        if changes:
            what = ", ".join(f"member {name} {'on' if is_on else 'off'}" for name, is_on in changes.items())
            _audit(state, entry, given, what, "", {name.title(): is_on for name, is_on in changes.items()})
        state.tell(SwitchesSet())
        self._journal.note(SwitchesSet())
        return None

    def _change_room(self, state: ChatState, entry: Entry, given: ChangeOwnRoom) -> str | None:
        if not self.may_change_room(state, given.by, key := entry.key):
            return "admin_only"
        if refusal := state.room_settings.claim_title(state, entry, given.values(), given.session):
            return refusal
        old = state.room_settings.get(key)
        if (new := old.changed_by(given.values())) != old:
            state.room_settings.put(key, new, entry.index)
            self.creators[key] = Creator(given.by, new.archived)
            what, values = RoomSettings.audited(old.differences(given.values()))
            _audit(
                state, entry, given, ", ".join(f"{act} as creator" for act in what.split(", ")), key.decode(), values
            )
        return None

    def _set_emoji(self, state: ChatState, entry: Entry, given: SetOwnEmoji) -> str | None:
        if refusal := self.emoji_refusal(state, given.by, given.name):
            return refusal
        state.emoji.put(state, given.name, given.picture)
        if given.picture:
            self.emoji_owners[given.name] = given.by
            _audit(state, entry, given, "set own emoji", given.name, {"Hash": given.picture[0]})
        elif self.emoji_owners.pop(given.name, None):
            _audit(state, entry, given, "remove own emoji", given.name, {})
        return None

    @on(RoomCreated)
    def _note_creator(self, state: ChatState, created: RoomCreated) -> None:
        """Record a new room's creator, unless the name still has the settings of a room that retention emptied."""
        key, account = created.entry.key, state.accounts.by_id.get(created.account)
        if (
            rules.ROOM_CREATORS.holds(state)
            and _records_creators(state)
            and is_full_member(account)
            and key not in state.room_settings.of
        ):
            self.creators[key] = Creator(created.account)

    @on(ArchiveOverruled)
    def _forget_archiving(self, state: ChatState, overruled: ArchiveOverruled) -> None:
        if (creator := self.creators.get(overruled.key)) is not None:
            self.creators[overruled.key] = Creator(creator.account)

    @on(EmojiOverruled)
    def _forget_emoji(self, state: ChatState, overruled: EmojiOverruled) -> None:
        self.emoji_owners.pop(overruled.name, None)

    @on(ReadersChanged)
    def _forget_private_room(self, state: ChatState, changed: ReadersChanged) -> None:
        if changed.members is not None and changed.key not in state.trash.rooms:
            self.creators.pop(changed.key, None)

    @on(RoomRemoved)
    def _forget_room(self, state: ChatState, removed: RoomRemoved) -> None:
        self.creators.pop(removed.key, None)

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self.creators = {key: each for key, each in self.creators.items() if each.account != deleted.account}
        self.emoji_owners = {name: owner for name, owner in self.emoji_owners.items() if owner != deleted.account}

    @on(TeamExported)
    def _export_team(self, state: ChatState, exported: TeamExported) -> None:
        if not exported.is_whole:
            return
        if any(self.switches):
            exported.line["MemberRights"] = self.switches.to_json()
        for name, owner in self.emoji_owners.items():
            exported.line["Emoji"][name]["AddedBy"] = state.accounts.by_id[owner].name

    @on(RoomExported)
    def _export_room(self, state: ChatState, exported: RoomExported) -> None:
        if exported.is_whole and (creator := self.creators.get(exported.key)) is not None:
            name = state.accounts.by_id[creator.account].name
            exported.line.update(Creator=name, ArchivedByCreator=creator.has_archived)

    def to_json(self) -> dict[str, Any]:
        return {
            "Switches": tuple(self.switches),
            "Creators": ((key.decode(), *self.creators[key]) for key in in_order(self.creators)),
            "Emoji": sorted(self.emoji_owners.items()),
        }

    def load(self, value: Any, state: ChatState) -> None:
        self.switches = msgspec.convert(value["Switches"], Switches)
        self.creators = {name.encode(): msgspec.convert(creator, Creator) for name, *creator in value["Creators"]}
        self.emoji_owners = dict(msgspec.convert(each, tuple[str, int]) for each in value["Emoji"])


def _records_creators(state: ChatState) -> bool:
    return not rules.OWNERS_OF_PUBLIC_ROOMS.holds(state)


def _audit(
    state: ChatState, entry: Entry, given: SetSwitches | ChangeOwnRoom | SetOwnEmoji, what: str, of: str, values: Values
) -> None:
    name = state.accounts.by_id[given.by].name if given.by in state.accounts.by_id else ""
    member = 0 if isinstance(given, SetSwitches) else given.by
    record = AuditRecord(entry.index, entry.time_ms, name, given.address, what, of, values, actor=member)
    state.audit.append(record, is_of_admin=not member)
