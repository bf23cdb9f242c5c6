"""The chat state: rooms, policies, accounts and edits, as a deterministic function of the committed entries.

Processes that apply the same entries hold the same state, however the entries are batched. Posts arrive as runs,
grouped by kind and key, so Python code runs once per room and batch. Plain messages cost nothing: a room's messages are
those from its floor on, and the log finds them.

Two tables end this file: `COMMANDS` has a row for each kind of command, and `_LATER_PARTS` one for each new part of a
snapshot. Each noun's module encodes and parses its commands. The handlers here do what concerns several nouns.
"""

from __future__ import annotations

import bisect
from collections.abc import Callable, Container, Iterable, Mapping, Set
from itertools import islice
from typing import Any, NamedTuple

import orjson
import xxhash

from raftchat.chat import feature_level, leftovers
from raftchat.chat.account_commands import KIND_ACCOUNT, LOOPBACK
from raftchat.chat.accounts import Accounts
from raftchat.chat.commands import (
    KIND_DELETE,
    KIND_EDIT,
    KIND_POST,
    KIND_REMOVE_ROOM,
    KIND_RETENTION,
    KIND_TRIM,
    KINDS_IN_RUNS,
    MessageChange,
    RoomTrim,
    parse_change,
    parse_remove,
    parse_retention,
    parse_trims,
)
from raftchat.chat.conversation.commands import KIND_PIN, KIND_REACTION, parse_toggle
from raftchat.chat.conversation.commands import LEVEL as TOGGLE_LEVEL
from raftchat.chat.conversation.store import LATE_REPLIES_LEVEL, Conversation
from raftchat.chat.entries import Entry, Run
from raftchat.chat.errors import BadCommand, NewerState, UnknownKind
from raftchat.chat.feature_level import KIND_LEVEL
from raftchat.chat.files.commands import KIND_PICTURE, KIND_UPLOAD
from raftchat.chat.files.commands import LEVEL as FILE_LEVEL
from raftchat.chat.files.state import Files
from raftchat.chat.hooks.commands import KIND_DELIVERIES, KIND_HOOK
from raftchat.chat.hooks.commands import LEVEL as HOOK_LEVEL
from raftchat.chat.hooks.registry import Hooks
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import dumps
from raftchat.chat.message_edits import Changes, Right
from raftchat.chat.policy import Policies
from raftchat.chat.rooms import direct, my_rooms, topics
from raftchat.chat.rooms.access import Access
from raftchat.chat.rooms.access_commands import KIND_ACCESS, RoomRole
from raftchat.chat.rooms.direct import KIND_DIRECT
from raftchat.chat.rooms.my_rooms import KIND_CREATE_ROOM, KIND_MARKS
from raftchat.chat.rooms.removed_rooms import RemovedRooms
from raftchat.chat.rooms.room import Room
from raftchat.chat.rooms.topics import KIND_TOPIC
from raftchat.chat.team.apply import apply_team, registers_uninvited
from raftchat.chat.team.commands import KIND_TEAM
from raftchat.chat.team.commands import LEVEL as TEAM_LEVEL
from raftchat.chat.team.team import Team

VERSION = 5
"""Format of the encoded state. 2 added accounts, 3 changed messages, 4 private rooms, 5 all of feature level 2. The
lowest sufficient version is written, so that older programs can read it where possible."""
VERSION_WITHOUT_LEVEL = 4
VERSION_WITHOUT_PRIVATE = 3
VERSION_WITHOUT_CHANGES = 2
VERSION_WITHOUT_ACCOUNTS = 1


class ChatState:
    def __init__(self) -> None:
        self.applied_index = 0
        """Index of the last applied entry."""
        self.applied_time_ms = 0
        """Its log time."""
        self.commands = 0
        """Counts the applied commands that may change rights. A cached permission is valid while this is unchanged."""
        self.messages = 0
        self.bytes = 0
        """Size of all messages' records in the log."""
        self.removed_below = 0
        """Every removed message has an ID below this. Live messages may too."""
        self.rooms_removed_below = 0
        """The same bound for messages whose whole room was removed."""
        self.level = feature_level.FIRST
        """Feature level of the cluster."""
        self.journal = Journal()
        self.policies = Policies()
        self.accounts = Accounts()
        self.changes = Changes()
        self.access = Access(self.journal)
        self.removed_rooms = RemovedRooms()
        self.my_rooms = my_rooms.MyRooms(self.journal)
        self.files = Files()
        self.conversation = Conversation(self.journal)
        self.team = Team()
        self.hooks = Hooks()
        self.directs = direct.Directs()
        self.topics = topics.Topics(self.journal)
        self._rooms: dict[bytes, Room] = {}
        self._keys: list[bytes] = []
        """Sorted. UTF-8 byte order equals code point order."""
        self._empty: set[bytes] = set()

    # Queries

    def __len__(self) -> int:
        """Number of rooms."""
        return len(self._rooms)

    @property
    def rooms(self) -> Mapping[bytes, Room]:
        """By key, in arbitrary order."""
        return self._rooms

    @property
    def empty_rooms(self) -> Set[bytes]:
        """Keys of the rooms whose messages have all been removed."""
        return self._empty

    def room(self, key: bytes) -> Room | None:
        """The room of a key (its name in UTF-8), None if there is none."""
        return self._rooms.get(key)

    def is_listed(self, key: bytes) -> bool:
        """Whether the room was posted to, was created, or is private."""
        return key in self._rooms or key in self.my_rooms.created or key in self.access.rooms

    def listed_room(self, key: bytes) -> Room | None:
        """Like `room`, with an empty stand-in for a created or private room without posts."""
        room = self._rooms.get(key)
        if room is None and self.is_listed(key):
            private = self.access.rooms.get(key)
            room = Room(key.decode(), 0)
            room.last_time_ms = self.my_rooms.created[key] if private is None else private.made_ms
        return room

    def may_read(self, account: int, key: bytes) -> bool:
        """Whether the room is public, or the account is a member."""
        return key not in self.access.rooms or self.access.role(key, account) is not None

    def floors(self) -> dict[bytes, int]:
        """For each room the lowest index that a message of it can have."""
        return {key: room.floor for key, room in self._rooms.items()}

    def rooms_after(
        self, limit: int, after: str | None = None, prefix: str = "", hides: Container[bytes] = ()
    ) -> tuple[list[Room], bool]:
        """At most `limit` rooms in order of name (by code point), and whether more follow.

        `after`: only names greater than this one, which need not exist. `prefix`: only names that start with it.
        `hides`: keys that are left out.
        """
        prefix_key = _key(prefix)
        start = bisect.bisect_left(self._keys, prefix_key)
        if after is not None:
            start = max(start, bisect.bisect_right(self._keys, _key(after)))
        keys = self._keys[start : start + limit + 1]
        if hides:
            shown = (key for key in islice(self._keys, start, None) if key not in hides)
            keys = list(islice(shown, limit + 1))
        if prefix_key and keys and not keys[-1].startswith(prefix_key):
            # Names with the same prefix are adjacent, so cut at the first name without it.
            keys = keys[: bisect.bisect_left(keys, True, key=lambda key: not key.startswith(prefix_key))]
        more = len(keys) > limit
        return [self._rooms[key] for key in keys[:limit]], more

    def may_lack(self, rooms: Iterable[bytes] | None, index: int, hides: Container[bytes] = ()) -> bool:
        """Whether messages above `index` may have been removed from `rooms` (keys; None: all). Rooms in `hides` are
        treated as if they never existed.

        False is certain. True is not: a room's floor may be above `index` although no removed message was.
        """
        if rooms is None or self.removed_below <= index + 1:
            return self.removed_below > index + 1
        for key in rooms:
            room = None if key in hides else self._rooms.get(key)
            if room is not None and room.floor <= index + 1:
                continue
            if self.rooms_removed_below > index + 1 or (room is not None and room.trimmed_time_ms):
                return True
        return False

    def change_refusal(self, key: bytes, change: MessageChange) -> str | None:
        """Why a change of an existing message would have no effect (`Changes.refusal`)."""
        return self.changes.refusal(change.id, change.by, self._right(key, change))

    def _right(self, key: bytes, change: MessageChange) -> Right:
        """Choose the quota for a change. The permission itself is checked by the workers."""
        if change.text is not None:
            return Right.EDIT
        account = self.accounts.by_id.get(change.by)
        if change.by == LOOPBACK or (account is not None and account.is_admin):
            return Right.ADMIN
        return Right.OWNER if self.access.role(key, change.by) is RoomRole.OWNER else Right.DELETE

    # Posts

    def apply(self, first_index: int, last_index: int, runs: Iterable[Run]) -> None:
        """Apply the entries `first_index` to `last_index`, which follow those applied so far; no commands among them.

        Raises UnknownKind before anything was changed.
        """
        assert first_index == self.applied_index + 1, (first_index, self.applied_index)
        assert last_index >= first_index - 1
        runs = list(runs)
        names: dict[bytes, str] = {}
        for run in runs:
            if run.kind not in KINDS_IN_RUNS:
                raise UnknownKind(run.kind, run.indexes[0])
            if run.kind == KIND_POST and run.key not in self._rooms:
                try:
                    names[run.key] = run.key.decode()
                except UnicodeDecodeError:
                    raise BadCommand(run.kind, run.indexes[0], "the room's name is not UTF-8") from None
        for run in runs:
            self.applied_time_ms = max(self.applied_time_ms, run.last_time_ms)
            if run.kind == KIND_POST:
                self._post(run, names)
        self._add_sorted_keys(names)
        self.applied_index = last_index

    def _post(self, run: Run, names: Mapping[bytes, str]) -> None:
        room = self._rooms.get(run.key)
        if room is None:
            room = self._rooms[run.key] = Room(names[run.key], run.indexes[0])
            self.my_rooms.appear(run.key, run.indexes[0])
        assert room.last_id < run.indexes[0]
        if not room.count:
            room.first_id = run.indexes[0]
            self._empty.discard(run.key)
        room.last_id = run.indexes[-1]
        room.count += len(run.indexes)
        room.bytes += run.bytes
        room.last_time_ms = run.last_time_ms
        self.messages += len(run.indexes)
        self.bytes += run.bytes

    def apply_rich_post(self, entry: Entry, members: Mapping[str, Any]) -> None:
        """Called for each rich post in order, after `apply`. So the room's numbers may include later posts."""
        if "Files" in members:
            self.files.apply_post(entry, members["Files"], self.accounts, self.policies)
        root, floor = members.get("Thread", -1), self._rooms[entry.key].floor
        if floor <= root < entry.index:
            self.conversation.add_reply(entry.key, root, entry.index)
        elif 0 < root < floor and self.level >= LATE_REPLIES_LEVEL:
            self.conversation.add_reply_to_expired(entry.key, root, entry.index)

    def _add_sorted_keys(self, keys: Iterable[bytes]) -> None:
        keys = list(keys)
        if len(keys) * 100 < len(self._keys):
            # Sorting would visit all rooms although few are new.
            for key in keys:
                bisect.insort(self._keys, key)
        elif keys:
            self._keys.extend(keys)
            self._keys.sort()

    # Commands: see `CommandKind.apply`

    def apply_trims(self, entry: Entry) -> None:
        trims = parse_trims(entry.key, entry.value)
        if any(trim.floor > entry.index for trim in trims):
            raise ValueError("a trim of messages that are not posted yet")
        for trim in trims:
            self._trim(trim, entry.time_ms)

    def apply_removal(self, entry: Entry) -> None:
        self._remove(entry.key, parse_remove(entry.key, entry.value))

    def apply_policy(self, entry: Entry) -> None:
        policy, if_unset = parse_retention(entry.key, entry.value)
        policies = self.policies
        if if_unset and policies.cluster_was_set:
            return
        if not entry.key:
            policies.cluster, policies.cluster_was_set = policy, True
        elif policy is not None:
            policies.rooms[entry.key] = policy
        else:
            policies.rooms.pop(entry.key, None)
        self.files.enforce(entry.key, policies)

    def apply_upload(self, entry: Entry) -> str | None:
        return self.files.apply_upload(entry, self.accounts)

    def apply_picture(self, entry: Entry) -> str | None:
        return self.files.apply_picture(entry, self.accounts)

    def apply_forgetting(self, entry: Entry) -> None:
        self.files.forget_leftovers(entry.time_ms, leftovers.parse(entry.key, entry.value))
        self.conversation.forget_unused_emoji()

    def apply_account(self, entry: Entry) -> None:
        if registers_uninvited(self, entry):
            self.accounts.refuse(entry.index, "registration_closed")
            return
        admins = self.accounts.admins
        deleted = self.accounts.apply(entry.index, entry.time_ms, entry.key, entry.value)
        if self.accounts.admins < admins:
            self.team.forget_former_admins(self.accounts)
        if deleted is not None:
            self.my_rooms.forget_account(deleted)
            self.files.forget_account(deleted)
            self.conversation.forget_account(deleted, entry.index)
            self.hooks.forget_account(deleted)
            # Nobody could read a private room without members, so it is removed, as when the last member leaves.
            for key in self.access.leave_all(deleted):
                self._remove(key, None)

    def apply_access(self, entry: Entry) -> None:
        was_vacant = self.access.is_vacant(entry.key)
        was_private = entry.key in self.access.rooms
        room = self.listed_room(entry.key)
        self.access.apply(entry.index, entry.time_ms, entry.key, entry.value, room, self.accounts)
        if self.access.is_vacant(entry.key) and not was_vacant:
            self._remove(entry.key, None)
        elif was_vacant and self.access.rooms.get(entry.key) is not None and not self.access.is_vacant(entry.key):
            # New members must not see posts that were still in flight to the former members.
            self._remove_messages(entry.key)
        if was_private and entry.key not in self.access.rooms:
            self.topics.forget(entry.key)
        if (private := self.access.rooms.get(entry.key)) is not None:
            self.my_rooms.forget_room(entry.key, private.members)
            self.hooks.forget_room(entry.key, private.members)
        elif was_private and entry.key in self._rooms:
            self.my_rooms.appear(entry.key, entry.index)
        elif was_private:
            self.my_rooms.forget_room(entry.key)

    def apply_marks(self, entry: Entry) -> None:
        for mark in my_rooms.parse_marks(entry.key, entry.value):
            key = mark.room.encode()
            if key in self.access.rooms:
                sees = self.access.role(key, mark.account) is not None
            else:
                sees = mark.posting or self.is_listed(key)
            if sees and not self.accounts.session_ended((mark.account, mark.session), entry.time_ms):
                room = self._rooms.get(key)
                self.my_rooms.apply(entry.index, mark, 0 if room is None else room.last_id)

    def apply_creation(self, entry: Entry) -> str | None:
        session, key, lists = my_rooms.parse_creation(entry.key, entry.value), entry.key, self.my_rooms
        if self.accounts.session_ended(session, entry.time_ms):
            return "token_invalid"
        if key in self.access.rooms:
            return "room_private"
        if key not in lists.created and not self._may_create(key):
            return "too_many_rooms"
        if not self.is_listed(key):
            lists.appear(key, entry.index)
            self.journal.note(my_rooms.RecordChanged(key, None))
        lists.create(key, entry.time_ms)
        if session is not None and not lists.record(session[0], key).joined:
            lists.apply(entry.index, my_rooms.Mark(*session, key.decode(), joined=True), 0)
        return None

    def _may_create(self, key: bytes) -> bool:
        """Retention never takes a created room off the list, so `MaxRooms` has to hold when it is created."""
        created, policy = self.my_rooms.created, self.policies.cluster
        if policy is not None and policy.max_rooms is not None:
            others = len(created) if key in self._rooms else len(self) + sum(k not in self._rooms for k in created)
            if others >= policy.max_rooms:
                return False
        return len(created) < my_rooms.CREATED_MAX

    def apply_direct(self, entry: Entry) -> str | None:
        refusal = self.directs.apply(entry, self.accounts, self.access, name_in_use=self.is_listed(entry.key))
        if refusal is None and entry.key in self.directs.people:
            # Somebody may have joined the unused name, for a post that never came.
            self.my_rooms.forget_room(entry.key, self.access.rooms[entry.key].members)
            self.hooks.forget_room(entry.key, self.access.rooms[entry.key].members)
        return refusal

    def apply_topic(self, entry: Entry) -> str | None:
        return self.topics.apply(entry, self.accounts, self.access, is_listed=self.is_listed(entry.key))

    def apply_hook(self, entry: Entry) -> str | None:
        return self.hooks.apply(entry, self.accounts, self.access)

    def apply_deliveries(self, entry: Entry) -> None:
        self.hooks.apply_progress(entry)

    def apply_toggle(self, entry: Entry) -> str | None:
        toggle, room = parse_toggle(entry.kind, entry.value), self._rooms.get(entry.key)
        is_deleted_account = toggle.by and toggle.by not in self.accounts.by_id
        if is_deleted_account or self.accounts.session_ended(toggle.session, entry.time_ms):
            return "token_invalid"
        if room is None or not room.floor <= toggle.id <= room.last_id or self.changes.is_deleted(toggle.id):
            return "message_not_found"
        if toggle.by and not self.may_read(toggle.by, entry.key):
            return "message_not_found"
        return self.conversation.toggle(entry.key, toggle, entry.index)

    def apply_level(self, entry: Entry) -> None:
        level, setup_code = feature_level.parse(entry.key, entry.value)
        self.level = max(self.level, level)
        self.team.setup_code = self.team.setup_code or setup_code

    def apply_change(self, entry: Entry) -> None:
        change = parse_change(entry.kind, entry.key, entry.value)
        if change.id >= entry.index:
            raise ValueError("a change of a message that is not posted yet")
        room, right = self._rooms.get(entry.key), self._right(entry.key, change)
        self.changes.apply(room, entry.key, change.id, entry.index, change.by, right)
        if change.text is None and entry.index in self.changes.entries:
            self.files.references.forget_message(entry.key, change.id)
            self.conversation.forget_message(entry.key, change.id, entry.index)

    # Removing messages and rooms

    def _trim(self, trim: RoomTrim, time_ms: int) -> None:
        """Has no effect if the room no longer matches the plan. The leader will plan again.

        A trim that empties the room applies only if nothing was posted since, as the new first ID would be unknown.
        """
        room = self._rooms.get(trim.key)
        if room is None or room.floor != trim.from_floor:
            return
        if trim.first_id:
            fits = trim.messages < room.count and trim.bytes < room.bytes and trim.first_id <= room.last_id
        else:
            fits = trim.messages == room.count and trim.bytes == room.bytes and trim.floor > room.last_id
        if not fits:
            return
        room.floor = trim.floor
        self.removed_below = max(self.removed_below, trim.first_id or room.last_id + 1)
        room.first_id = trim.first_id
        room.count -= trim.messages
        room.bytes -= trim.bytes
        room.trimmed_time_ms = time_ms
        if not room.count:
            self._empty.add(trim.key)
        self.messages -= trim.messages
        self.bytes -= trim.bytes
        self.changes.forget(trim.key, trim.floor)
        self.files.references.forget(trim.key, trim.floor)
        self.conversation.forget_below(trim.key, trim.floor)

    def _remove(self, key: bytes, if_last_id: int | None) -> None:
        room = self._rooms.get(key)
        if if_last_id is None:
            self.policies.rooms.pop(key, None)
            self.access.vacate(key)
            self.team.forget_room(key)
            self.hooks.forget_room(key)
        if room is not None and if_last_id in (None, room.last_id):
            self._remove_messages(key, by_retention=if_last_id is not None)
        if if_last_id is None or not self.is_listed(key):
            self.my_rooms.forget_room(key)
            self.topics.forget(key)

    def _remove_messages(self, key: bytes, *, by_retention: bool = False) -> None:
        room = self._rooms.get(key)
        if room is None:
            return
        if not by_retention:
            self.removed_rooms.add(key, room, self.changes.deleted_ids(key), self.applied_time_ms)
        self.changes.forget(key)
        self.files.references.forget(key)
        self.conversation.forget_room(key)
        del self._rooms[key]
        del self._keys[bisect.bisect_left(self._keys, key)]
        self._empty.discard(key)
        self.rooms_removed_below = max(self.rooms_removed_below, room.last_id + 1)
        self.removed_below = max(self.removed_below, self.rooms_removed_below)
        self.messages -= room.count
        self.bytes -= room.bytes

    # Snapshots

    def encode(self) -> bytes:
        """One line of JSON, then the rows of `conversation`, if any. Equal states give equal bytes."""
        document: dict[str, Any] = {
            "Version": self._version(),
            "AppliedIndex": self.applied_index,
            "AppliedTime": self.applied_time_ms,
            "RemovedBelow": [self.removed_below, self.rooms_removed_below],
            **self.policies.to_json(),
            "Rooms": (
                (r.name, r.floor, r.first_id, r.last_id, r.count, r.bytes, r.last_time_ms, r.trimmed_time_ms)
                for r in map(self._rooms.__getitem__, self._keys)
            ),
            **self._encode_parts(_LEVEL_1_PARTS),
        }
        if self.level > feature_level.FIRST:
            document["Level"] = self.level
        document |= self._encode_parts(_LATER_PARTS)
        if self.conversation:
            document["Conversation"] = self.conversation.to_json()
        rows = self.conversation.rows.pieces()
        return b"".join((dumps(document), b"\n", *rows)) if rows else dumps(document)

    def _encode_parts(self, parts: Iterable[_Part]) -> dict[str, Any]:
        return {member: part.to_json() for member, attribute, _ in parts if (part := getattr(self, attribute))}

    def _version(self) -> int:
        if self.level > feature_level.FIRST or self.my_rooms:
            return VERSION
        if self.access:
            return VERSION_WITHOUT_LEVEL
        if self.changes:
            return VERSION_WITHOUT_PRIVATE
        return VERSION_WITHOUT_CHANGES if self.accounts else VERSION_WITHOUT_ACCOUNTS

    @classmethod
    def decode(cls, data: bytes) -> ChatState:
        """The inverse of `encode`. Raises NewerState, or ValueError on malformed input."""
        end = data.find(b"}\n") + 1 or len(data)
        document = orjson.loads(data[:end])
        if type(document) is not dict or type(version := document.get("Version")) is not int:
            raise ValueError("not a chat state")
        if version > VERSION:
            raise NewerState(version)
        try:
            state = cls._decoded(document)
            if "Conversation" in document:
                rows = memoryview(data)[end + 1 :]
                state.conversation = Conversation.from_json(document["Conversation"], rows, state.journal)
            return state
        except (KeyError, TypeError, AttributeError) as error:
            raise ValueError(f"not a chat state: {error!r}") from error

    @classmethod
    def _decoded(cls, document: dict[str, Any]) -> ChatState:
        state = cls()
        numbers = document["AppliedIndex"], document["AppliedTime"], *document.get("RemovedBelow", (0, 0))
        state.applied_index, state.applied_time_ms, state.removed_below, state.rooms_removed_below = numbers
        if any(type(number) is not int or number < 0 for number in numbers):
            raise ValueError("not a chat state: an index or a time is no number")
        state.policies = Policies.from_json(document)
        state._load_rooms(document["Rooms"])
        for member, attribute, load in (*_LEVEL_1_PARTS, *_LATER_PARTS):
            if member in document:
                setattr(state, attribute, load(document[member], state))
        if "Level" in document:
            state.level = document["Level"]
            if type(state.level) is not int or not feature_level.FIRST < state.level <= feature_level.KNOWN:
                raise ValueError(f"not a chat state: feature level {state.level!r}")
        return state

    def _load_rooms(self, rows: Any) -> None:
        for name, floor, *numbers in rows:
            key = name.encode()
            room = self._rooms[key] = Room(name, floor)
            room.first_id, room.last_id, room.count, room.bytes, room.last_time_ms, room.trimmed_time_ms = numbers
            if room.count and floor <= room.first_id <= room.last_id <= self.applied_index and room.bytes > 0:
                self.messages += room.count
                self.bytes += room.bytes
            elif not room.count and not room.first_id and not room.bytes and 0 < room.last_id < floor:
                self._empty.add(key)
            else:
                raise ValueError(f"not a chat state: the numbers of room {name!r} do not fit")
            self._keys.append(key)
        if self._keys != sorted(self._rooms):
            raise ValueError("not a chat state: its rooms are not in order")

    def state_hash(self) -> str:
        """A digest that is equal on every node that applied the same entries. Costs a walk over all rooms."""
        return xxhash.xxh3_128_hexdigest(self.encode())


class CommandKind(NamedTuple):
    apply: Callable[[ChatState, Entry], str | None]
    """Returns the error code that tells why the command had no effect, or None. Raises ValueError if malformed."""
    since_level: int = feature_level.FIRST
    """The feature level that the cluster needs for this kind (`feature_level.py`). `commit_change` waits for it."""
    posts_matter: bool = False
    """Its effect depends on earlier posts, so a restore rechecks it if posts are missing (`backup/recount.py`)."""
    may_change_rights: bool = True
    """False keeps the permissions that the fast path of posts has cached (`ChatState.commands`)."""
    needs_space: bool = False
    """A full disk refuses it like a post. Propose it alone, or beside posts and changes of messages."""


COMMANDS = {
    KIND_TRIM: CommandKind(ChatState.apply_trims, posts_matter=True),
    KIND_REMOVE_ROOM: CommandKind(ChatState.apply_removal, posts_matter=True),
    KIND_RETENTION: CommandKind(ChatState.apply_policy),
    KIND_ACCOUNT: CommandKind(ChatState.apply_account),
    KIND_EDIT: CommandKind(ChatState.apply_change),
    KIND_DELETE: CommandKind(ChatState.apply_change),
    KIND_ACCESS: CommandKind(ChatState.apply_access, posts_matter=True),
    KIND_LEVEL: CommandKind(ChatState.apply_level, feature_level.FIRST + 1),
    KIND_MARKS: CommandKind(ChatState.apply_marks, my_rooms.LEVEL, may_change_rights=False, needs_space=True),
    KIND_CREATE_ROOM: CommandKind(ChatState.apply_creation, my_rooms.LEVEL, needs_space=True),
    KIND_REACTION: CommandKind(ChatState.apply_toggle, TOGGLE_LEVEL, may_change_rights=False, needs_space=True),
    KIND_PIN: CommandKind(ChatState.apply_toggle, TOGGLE_LEVEL, may_change_rights=False, needs_space=True),
    KIND_DIRECT: CommandKind(ChatState.apply_direct, direct.LEVEL, needs_space=True),
    KIND_TOPIC: CommandKind(ChatState.apply_topic, topics.LEVEL, may_change_rights=False, needs_space=True),
    KIND_UPLOAD: CommandKind(ChatState.apply_upload, FILE_LEVEL, may_change_rights=False),
    KIND_PICTURE: CommandKind(ChatState.apply_picture, FILE_LEVEL),
    leftovers.KIND_FORGET: CommandKind(ChatState.apply_forgetting, leftovers.LEVEL, may_change_rights=False),
    KIND_TEAM: CommandKind(apply_team, TEAM_LEVEL),
    KIND_HOOK: CommandKind(ChatState.apply_hook, HOOK_LEVEL, may_change_rights=False),
    KIND_DELIVERIES: CommandKind(ChatState.apply_deliveries, HOOK_LEVEL, may_change_rights=False),
}
"""By the kind in a record's header (docs/log-format.md)."""


class _Part(NamedTuple):
    """An attribute of the state with `to_json`. A snapshot has it unless it is empty."""

    member: str
    attribute: str
    load: Callable[[Any, ChatState], object]
    """Takes the member's value, and the state with its rooms and all earlier parts."""


_LEVEL_1_PARTS = (
    _Part("Accounts", "accounts", lambda value, _: Accounts.from_json(value)),
    _Part("Changes", "changes", lambda value, state: Changes.from_json(value, state.rooms, state.applied_index)),
    _Part("Private", "access", lambda value, state: Access.from_json(value, state.accounts, state.journal)),
    # Older versions ignore this member.
    _Part("RemovedRooms", "removed_rooms", lambda value, _: RemovedRooms.from_json(value)),
)
_LATER_PARTS = (
    _Part(
        "MyRooms",
        "my_rooms",
        lambda value, state: my_rooms.MyRooms.from_json(value, state.accounts.by_id, state.journal),
    ),
    _Part("Files", "files", lambda value, _: Files.from_json(value)),
    _Part("Direct", "directs", lambda value, state: direct.Directs.from_json(value, state.access)),
    _Part("Topics", "topics", lambda value, state: topics.Topics.from_json(value, state.journal)),
    _Part("Hooks", "hooks", lambda value, state: Hooks.from_json(value, state.accounts.by_id)),
    _Part("Team", "team", lambda value, _: Team.from_json(value)),
)


def _key(text: str) -> bytes:
    # A client's query may contain surrogates, unlike a valid name.
    return text.encode("utf-8", "surrogatepass")
