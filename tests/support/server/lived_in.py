"""Data directories of teams that people have used, written without a node."""

import json
from random import Random

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, SessionKind
from raftchat.chat.accounts.externals import AddToRoom, RemoveFromRoom
from raftchat.chat.accounts.names import guards
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.push import SetPolicy
from raftchat.chat.attention.threads import BeginThread, accounts_in, mark_thread
from raftchat.chat.bots import bots
from raftchat.chat.bots.options import Options
from raftchat.chat.cluster import feature_level
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.commands import (
    KIND_POST,
    Command,
    RoomTrim,
    delete_message,
    remove_room,
    set_retention,
    trim_json,
    trim_rooms,
)
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.files.attachments import attachment
from raftchat.chat.hooks.commands import create_hook
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.saved import save
from raftchat.chat.migrations import rules
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.direct import new_key, open_direct
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.chat.rooms.notes import SetNote
from raftchat.chat.rooms.sections import MoveRoom
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.rooms.trash import TrashRoom
from raftchat.chat.schedule.commands import Add, Content, Fail
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import SetTask
from raftchat.chat.team import member_rights
from raftchat.chat.team.commands import set_closed
from raftchat.config import Config
from raftchat.datadir import hard_state, identity, snapshot
from raftchat.datadir.file_store import FileStore
from raftchat.import_export.new_log import NewLog
from tests.support.storage.exports import Outcome, exported

ADMIN = By(LOCAL_ADMIN, "::1")
NAMES = ("ada", "bob", "cyd")
DAY_MS = 86_400_000
FAR_MS = 4_000_000_000_000


class Team(NewLog):
    """Writes a team's log, command by command, into the data directory `folder / "old"`."""

    def __init__(self, folder, level=feature_level.KNOWN):
        (folder / "old/log").mkdir(parents=True)
        super().__init__(str(folder / "old/log"), Config(), 1_700_000_000_000, pytest.fail)
        identity.store(str(folder / "old"), identity.bootstrap(1, ["http://127.0.0.1:12379"]))
        self.folder, self.ids, self.sessions = folder, {}, {}
        self.do(feature_level.raise_level(level, closed=False))
        for name in NAMES:
            self.register(name)

    def attempt(self, command):
        """Commit a command. Returns its entry's index, or None if the state refused it."""
        self.time_ms += 1
        return self.last_index if self.refusal_of(command) is None else None

    def do(self, command):
        assert self.attempt(command), self.state.refusal(self.last_index)
        return self.last_index

    def register(self, name, role=Role.MEMBER):
        self.ids[name] = id = self.do(accounts.register(name, "hash", role, ADMIN))
        self.sessions[name] = self.do(accounts.begin_session(id, id.to_bytes(32), SessionKind.LOGIN, lifetime_ms=10**9))

    def post(self, name, room=b"a", **members):
        """Post a message. Its text is its ID, so that it can be recognised after an import has given it another."""
        return self.do(Command(KIND_POST, room, encode_post(name, str(self.last_index + 1), members)))

    def mark(self, name, room, **chosen):
        self.do(set_marks([Mark(self.ids[name], self.sessions[name], room.decode(), **chosen)]))

    def private(self, room, owner, *members):
        self.do(access.make_private(room, By(self.ids[owner], "::1")))
        for name in members:
            self.do(access.set_member(room, self.ids[name], access.RoomRole.MEMBER, ADMIN))

    def expire(self, room, messages):
        """Remove a room's oldest messages, as retention does."""
        floor = self.state.rooms[room].floor
        cut = self._reader.trim(room, floor, self.last_index, messages=messages, bytes=0, before_ms=0, below=0)
        self.do(trim_rooms([trim_json(RoomTrim(room, floor, *cut))]))

    def close(self):
        (self.folder / "old" / hard_state.FILE_NAME).write_bytes(hard_state.initial(1, self.last_index))
        super().close()

    def moved(self):
        """The outcome of an export and an import, and the new state."""
        out = Outcome(self.folder, ("jsonl", str(exported(self.folder / "old"))))
        return out, imported_state(self.folder)


def imported_state(folder):
    return ChatState.decode(*snapshot.load_state(snapshot.paths(str(folder / "data/snapshots"))[0]))


class RandomTeam(Team):
    """Even seeds make a closed team with external people, odd ones an open team with guests."""

    def __init__(self, folder, seed, level=feature_level.KNOWN):
        super().__init__(folder, level)
        self.random = random = Random(seed)
        self.room_names = [b"room%d" % number for number in range(12)]
        """Of all rooms that ever existed, and some that never did."""
        self.files, self._posts = [], {}
        self.do(accounts.set_role(self.ids["ada"], Role.ADMIN, ADMIN))
        self.do(CreateSender("raft-chat", guards("raft-chat")).command())
        tokens, options = bots.Tokens("a" * 64, "b" * 64), Options(invited_only=random.random() < 0.3)
        self.ids["ci"] = self.sessions["ci"] = self.do(bots.create_bot("ci", [], tokens, ADMIN, options))
        self.do(SetPolicy(LOCAL_ADMIN, on=random.random() < 0.5, allowed=["https://push.example.org"]).command())
        self.do(set_retention(b"", Policy(max_age_ms=9000 * DAY_MS)))
        if level >= rules.ROOM_CREATORS.since_level:
            self.do(member_rights.SetSwitches(LOCAL_ADMIN, rooms=True, invites=seed % 3 == 0).command())
        for name in ("dan", "fay"):
            self.register(name)
        self.do(accounts.register("idle", "hash"))
        if seed % 2 == 0:
            self.do(set_closed(ADMIN, closed=True))
            for name in ("eve", "ext"):
                self.register(name, Role.EXTERNAL)
        often = [self._talk] * 8 + [self._choose, self._share] * 3 + [self._open, self._set_up, self._schedule]
        for step in range(150):
            acts = [self._open] if step < 10 else often if step < 90 or step % 6 else [self._remove, self._leave]
            self._act(random.choice(acts))
        for act in (self._remove, self._remove, self._leave):
            self._act(act)

    def _act(self, act):
        name = self.random.choice([name for name, id in self.ids.items() if not self._is_out(id)])
        rooms = [key for key in self.room_names if self.state.is_listed(key) and not self.state.access.is_vacant(key)]
        act(name, self.ids[name], self.random.choice(rooms or self.room_names))

    def _is_out(self, id):
        return id not in self.state.accounts.by_id or self.state.accounts.by_id[id].disabled

    def _somebody(self):
        return self.random.choice(list(self.ids.values()))

    def _open(self, name, id, room):
        random = self.random
        room = random.choice([key for key in self.room_names if not self.state.is_listed(key)] or self.room_names)
        kind = random.choice(("created", "posted to", "private", "private", "direct"))
        if kind == "created":
            session = (id, self.sessions[name])
            command = create_room(room)
            self.attempt(
                command
                if self.state.accounts.session_ended(session, self.time_ms)
                else accounts.bind_to_session(command, *session)
            )
        elif kind == "posted to":
            self._talk(name, id, room)
        elif kind == "private":
            self.attempt(access.make_private(room, By(id, "::1")))
            self._share(name, id, room)
        else:
            self.attempt(open_direct(room := new_key(random.randbytes), {id, self._somebody(), self._somebody()}))
            self.room_names += [room] * self.state.is_listed(room)

    def _share(self, name, id, room):
        random, externals = self.random, list(self.state.externals.rooms)
        if room in self.state.access.rooms:
            role = random.choice((access.RoomRole.OWNER, *[access.RoomRole.MEMBER] * 5))
            self.attempt(access.set_member(room, self._somebody(), role, ADMIN))
            self.attempt(access.set_member(room, self._somebody(), role, ADMIN))
            self.attempt(access.remove_member(room, self._somebody(), ADMIN))
        elif externals:
            change = random.choice((AddToRoom, AddToRoom, AddToRoom, RemoveFromRoom))
            self.attempt(change(random.choice(externals), *ADMIN).command(room))

    def _talk(self, name, id, room):
        random, state = self.random, self.state
        if not state.may_read(id, room) or state.room_settings.is_archived(room):
            return
        posts, members = self._posts.setdefault(room, {}), {}
        live = [number for number in posts if state.may_be_live(room, number)]
        if live and random.random() < 0.6:
            parent = random.choice(live)
            root = posts[parent].get("Thread", parent)
            members = {"ReplyTo": parent, "Thread": root, "ThreadOnly": random.random() < 0.7}
            self.attempt(BeginThread(root, [*filter(None, accounts_in(state, root, posts[root])[:1])]).command(room))
            self.attempt(mark_thread(room, root, self._somebody(), random.random() < 0.7, None))
            self.attempt(random.choice((react(room, parent, id, "👍"), pin(room, parent, id), save(room, parent, id))))
            if self.state.level >= 7 and root % 2:
                author = accounts_in(state, root, posts[root])[0] or 0
                self.attempt(SetTask(root, id, author, "done" if root % 3 else "open", assignee=id).command(room))
            if random.random() < 0.3:
                self.attempt(delete_message(room, root, id))
        if random.random() < 0.15:
            (path := self.folder / "upload").write_text(f"file {self.last_index}")
            with path.open("rb") as file:
                digest, size_bytes = FileStore(str(self.folder / "old")).add(file)
            self.files.append(digest)
            members["Files"] = [attachment(digest, "a.txt", size_bytes)]
        if self.state.level >= 7:
            members |= {"Confirm": self.last_index % 4 == 0, "Urgent": self.last_index % 5 == 0}
        posts[self.post(name, room, **members)] = members | {"User": name}
        if members.get("Confirm"):
            self.attempt(react(room, self.last_index, self.ids[NAMES[self.last_index % 3]], CONFIRMED))

    def _choose(self, name, id, room):
        choices = {"read_id": 1}, {"joined": True}, {"joined": False}, {"starred": True}, {"notify": "all"}
        self.mark(name, room, **self.random.choice(choices))
        self.attempt(MoveRoom(id, f"section {len(room) % 2}").command(room))
        if self.state.level >= 7 and name != "ci":
            urgent_from = ("everybody", "people", "nobody")[self.last_index % 3]
            self.attempt(ChangePersonSettings(id, urgent_from=urgent_from).command())

    def _set_up(self, name, id, room):
        self.attempt(SetNote(f"note {self.last_index}", self.state.notes.last_change(room), by=id).command(room))
        for title in ("Former", "Present") if self.state.level >= 7 and self.last_index % 2 else ():
            self.attempt(ChangeSettings(title=f"{title} {room.decode()}").command(room))
        by_owner = room in self.state.access.rooms
        commands = [
            ChangeSettings(archived=True).command(room),
            *[ChangeSettings(announcements=True).command(room)] * 2,
            set_retention(room, Policy(max_age_ms=9999 * DAY_MS, by_owner=by_owner)),
            set_retention(room, Policy(max_file_bytes=10)),
            create_hook(room, self.ids["ada"], "alerts", f"{self.last_index:064}"),
        ]
        for command in self.random.sample(commands, 2):
            self.attempt(command)

    def _schedule(self, name, id, room):
        item = self.state.may_read(id, room) and self.attempt(Add(id, FAR_MS, Content("later")).command(room))
        if item and self.random.random() < 0.6:
            self.do(Fail(item, 0, "too_late").command())
            if self.random.random() < 0.7:
                people = {id, self.state.health.sender.id}
                self.do(open_direct(new_key(self.random.randbytes), people))
                self.room_names.append(direct := self.state.directs.key_of(people))
                self.post("raft-chat", direct, Scheduled=item)

    def _remove(self, name, id, room):
        how, found = self.random.choice(("trash", "trash", "remove", "expire", "expire")), self.state.room(room)
        if how == "trash":
            self.attempt(TrashRoom(id).command(room))
        elif how == "remove":
            self.do(remove_room(room))
        elif found and found.count:
            self.expire(room, self.random.choice((1, found.count)))
            if not found.count:
                self.do(remove_room(room, found.last_id))

    def _leave(self, name, id, room):
        commands = [accounts.delete(id, ADMIN)] * 2 + [accounts.disable(id, ADMIN)]
        if name != "ada":
            self.attempt(self.random.choice([*commands, accounts.set_role(id, Role.EXTERNAL, ADMIN)]))


def as_of_0_4_0(export):
    """The text of an export without the fields that 0.4.0 did not write."""
    newer = {"ReservedNames", "LeftOut", "Push", "RetentionByOwner", "ByDefault", "Told", "FirstMessage"}
    lines = (
        json.loads(line, object_hook=lambda fields: {name: fields[name] for name in fields if name not in newer})
        for line in export.splitlines()
    )
    return "".join(f"{json.dumps(line)}\n" for line in lines)
