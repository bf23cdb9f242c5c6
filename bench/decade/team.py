"""What a made-up team of 5,000 writes, as the records that workers would propose. It knows no log and no clock.

The unit is a *shift*, a 10,000th of a decade. All have the same mix, so a short history is as dense as a long one.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable
from itertools import accumulate
from random import Random
from typing import Any

import orjson

from bench.history import vocabulary
from raftchat import _log
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import LOOPBACK, By, Role, SessionKind
from raftchat.chat.attention.threads import BeginThread
from raftchat.chat.cluster.feature_level import KNOWN, raise_level
from raftchat.chat.commands import KIND_EDIT, Command
from raftchat.chat.conversation.commands import KIND_REACTION
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.commands import note_upload
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.direct import open_direct
from raftchat.chat.rooms.my_rooms import Mark, create_room, set_marks
from raftchat.chat.state import ChatState
from raftchat.config import Config
from raftchat.server.core.access.identity import digest_of, new_token

SHIFTS = 10_000
"""Of a decade."""
DAY_MS = 86_400_000
SHIFT_MS = 3650 * DAY_MS // SHIFTS
ACCOUNTS = 5_000
ADMIN, BOT = 0, 1
"""Numbers of accounts. The bot is the account that edits most."""
SHIFTS_PER_ROOM, ROOMS_MIN = 5, 20
"""Of public rooms. Each shift also opens a direct room."""

# In each shift
MESSAGES = 2_000
DIRECT, REPLIES, FILES, MENTIONS = 200, 400, 100, 40
"""Of the messages."""
THREADS = 100
EDITS, EDITS_BY_BOT = 200, 10
"""One of the bot's is always of the same message."""
REACTIONS = 1_000
RECORDS = 100

EMOJI = tuple("👍🎉👀✅🙏😂🔥🚀💯👏🤔😍")
_TEXTS = 50_000

Shown = dict[str, Any]
"""`Room`, and what a page must say of a message. `Reactions` are counted, and `Files` are digests."""


def name_of(person: int) -> str:
    return f"person-{person:04}"


def token_of(person: int) -> str:
    return new_token(hashlib.sha256(b"%d" % person).digest())


def room_name(number: int) -> str:
    """The lower its number, the busier a room is."""
    return f"room-{number:04}"


def rooms_after(shifts: int) -> int:
    return max(ROOMS_MIN, shifts // SHIFTS_PER_ROOM)


class Team:
    segment_size_bytes = Config().segment_size_bytes

    def __init__(self, shifts: int, store_file: Callable[[str, bytes], None]) -> None:
        """For a log without entries. `store_file(digest, content)` is called for each upload."""
        self._store_file = store_file
        self._random = random = Random(1)
        words, weights = vocabulary()
        self._texts = [
            " ".join(random.choices(words, cum_weights=weights, k=random.randint(3, 24))) for _ in range(_TEXTS)
        ]
        self._names = [name_of(person) for person in range(ACCOUNTS)]
        self._rooms = [room_name(number).encode() for number in range(rooms_after(shifts))]
        self._weights = list(accumulate(1 / (rank + 10) for rank in range(len(self._rooms))))
        self._directs: dict[tuple[int, ...], bytes] = {}
        self._accounts: list[int] = []
        self._sessions: list[int] = []
        self._shifts = 0
        self._records: list[bytes] = []
        self._first_index = 1
        self._shown: dict[int, Shown] = {}
        self.progress_id = 0
        """The message in room 0 that the bot edits in every shift."""

    def _add(self, kind: int, key: bytes, value: bytes) -> int:
        """Returns the index of the entry."""
        self._records.append(_log.pack(kind, key, value))
        return self._first_index + len(self._records) - 1

    def _add_as(self, person: int, command: Command) -> int:
        return self._add(*account_commands.bind_to_session(command, self._accounts[person], self._sessions[person]))

    def _begin(self, first_index: int) -> None:
        self._first_index, self._records, self._shown = first_index, [], {}

    def founding(self, first_index: int) -> bytes:
        """Accounts, their logins and the public rooms."""
        self._begin(first_index)
        self._add(_log.KIND_NOOP, b"", b"")
        self._add(*raise_level(KNOWN, closed=False))
        for person, name in enumerate(self._names):
            role, by = (Role.ADMIN, By(LOOPBACK, "127.0.0.1")) if person == ADMIN else (Role.MEMBER, None)
            no_password = hashlib.sha384(name.encode()).hexdigest()  # As long as a real hash.
            self._accounts.append(account := self._add(*account_commands.register(name, no_password, role, by)))
            digest = digest_of(token_of(person).encode())
            login = account_commands.begin_session(account, digest, SessionKind.LOGIN, lifetime_ms=7300 * DAY_MS)
            self._sessions.append(self._add(*login))
        self._add(*create_room(self._rooms[0]))
        # Without a record, an account would count as having joined all later rooms.
        for account, session in zip(self._accounts, self._sessions, strict=True):
            self._add(*set_marks([Mark(account, session, self._rooms[0].decode(), joined=True)]))
        for key in self._rooms[1:]:
            self._add(*create_room(key))
        self.progress_id = self._post(self._rooms[0], BOT, "Progress: 0")
        return b"".join(self._records)

    def shift(self, first_index: int) -> tuple[bytes, list[Shown]]:
        """Its records, and its messages in public rooms as they are afterwards."""
        self._begin(first_index)
        self._shifts += 1
        self._talk_in_private()
        posts = self._talk()
        self._share_files()
        self._reply(posts[-THREADS:])
        self._edit(posts[: EDITS - 1])
        self._react(posts[::3])
        self._mark()
        return b"".join(self._records), list(self._shown.values())

    def check_counts(self, state: ChatState) -> None:
        """Assert that the state holds all that was generated. Edits and marks beyond a limit are dropped silently."""
        shifts = self._shifts
        assert state.rooms.message_count == shifts * MESSAGES + 1
        assert state.changes.count_between(1, state.applied_index) == shifts * (EDITS - 1) + 1
        assert len(state.conversation.rows) == shifts * (REACTIONS + 2 * REPLIES)
        assert state.files.references.files == shifts * FILES
        records = sum(1 for account in state.accounts.by_id for _ in state.my_rooms.of(account))
        assert records == shifts * RECORDS + ACCOUNTS

    def _person(self) -> int:
        return BOT + 1 + int(self._random.random() * (len(self._names) - BOT - 1))

    def _text(self) -> str:
        return self._texts[int(self._random.random() * _TEXTS)]

    def _keys(self, count: int) -> list[bytes]:
        return self._random.choices(self._rooms, cum_weights=self._weights, k=count)

    def _post(self, key: bytes, person: int, text: str, members: dict[str, Any] | None = None) -> int:
        user = self._names[person]
        number = self._add(_log.KIND_POST, key, encode_post(user, text, members))
        self._shown[number] = {"Room": key.decode(), "ID": number, "User": user, "Message": text}
        return number

    def _talk_in_private(self) -> None:
        while len(people := tuple(sorted({self._person(), self._person()}))) < 2 or people in self._directs:
            pass
        key = self._directs[people] = b"dm-" + self._random.randbytes(12).hex().encode()
        self._add_as(people[0], open_direct(key, [self._accounts[person] for person in people]))
        others = self._random.choices(list(self._directs), k=DIRECT // 10 - 1)
        for pair in (people, *others):
            for turn in range(10):
                self._add(_log.KIND_POST, self._directs[pair], encode_post(self._names[pair[turn % 2]], self._text()))

    def _talk(self) -> list[tuple[bytes, int, int]]:
        """Room, ID and author of each message without a mention. The bot's come first."""
        keys = self._keys(MESSAGES - DIRECT - REPLIES - FILES)
        for key in keys[:MENTIONS]:
            name = self._names[self._person()]
            self._post(key, self._person(), f"@{name} {self._text()}", {"Mentions": [name]})
        posts = []
        for key in keys[MENTIONS:]:
            person = BOT if len(posts) < EDITS_BY_BOT - 1 else self._person()
            posts.append((key, self._post(key, person, self._text()), person))
        return posts

    def _share_files(self) -> None:
        files = []
        for number in range(FILES):
            text, person = f"Notes {number} of shift {self._shifts}: {self._text()}", self._person()
            self._store_file(digest := hashlib.sha256(content := text.encode()).hexdigest(), content)
            files.append((person, file := attachment(digest, "notes.txt", len(content), "text/plain"), text))
            self._add_as(person, note_upload(file, DAY_MS))
        for key, (person, file, text) in zip(self._keys(FILES), files, strict=True):
            self._shown[id := self._post(key, person, self._text(), {"Files": [file]})]["Files"] = [file["Hash"]]
            self._add(*NoteFileText(id, file["Hash"], name=file["Name"], text=text).command(key))

    def _reply(self, roots: list[tuple[bytes, int, int]]) -> None:
        """In each thread the author and two others talk. In every other one, the room does not show their replies."""
        for key, root, author in roots:
            self._add(*BeginThread(root, [self._accounts[author]]).command(key))
        for key, root, author in roots:
            people, members = (self._person(), author, self._person()), {"ReplyTo": root, "Thread": root}
            for turn in range(REPLIES // THREADS):
                reply = self._post(key, people[turn % 3], self._text(), members | {"ThreadOnly": root % 2 == 0})
                self._shown[reply]["Thread"] = root
            self._shown[root]["Replies"] = REPLIES // THREADS

    def _edit(self, posts: list[tuple[bytes, int, int]]) -> None:
        edits = [(*post, self._text()) for post in posts]
        for key, number, person, text in [*edits, (self._rooms[0], self.progress_id, BOT, f"Progress: {self._shifts}")]:
            value = {"ID": number, "By": self._accounts[person], "User": self._names[person], "Message": text}
            self._add(KIND_EDIT, key, orjson.dumps(value))
            if number in self._shown:
                self._shown[number] |= {"Message": text, "Edited": True}

    def _react(self, posts: list[tuple[bytes, int, int]]) -> None:
        sessions, count = self._sessions, min(REACTIONS, len(self._names) // 2)
        first = self._random.randrange(BOT + 1, len(self._names) - count)
        people = range(first, first + count)
        for (key, number, _), person in zip(self._random.choices(posts, k=count), people, strict=True):
            account, emoji = self._accounts[person], EMOJI[(number + person % 2) % len(EMOJI)]
            value = {"ID": number, "By": account, "On": True, "Emoji": emoji, "Session": (account, sessions[person])}
            self._add(KIND_REACTION, key, orjson.dumps(value))
            shown = self._shown[number]
            shown["Reactions"] = shown.get("Reactions", 0) + 1

    def _mark(self) -> None:
        """Each is an account's first mark in that room."""
        for number in range((self._shifts - 1) * RECORDS, self._shifts * RECORDS):
            turn, person = divmod(number, ACCOUNTS)
            room = room_name(1 + (person * 31 + turn) % (len(self._rooms) - 1))
            mark = Mark(self._accounts[person], self._sessions[person], room, joined=True, read_id=self._first_index)
            self._add(*set_marks([mark]))
