"""Writes the messages of an import, with their threads, files, reactions and pins."""

from __future__ import annotations

import heapq
from bisect import bisect_left
from collections import deque
from collections.abc import Hashable, Iterable, Iterator
from contextlib import suppress
from functools import cached_property, lru_cache, partial
from itertools import batched, starmap, zip_longest
from operator import attrgetter
from typing import Any, NamedTuple

from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.attention.threads import accounts_in
from raftchat.chat.commands import KIND_NOOP, Command, delete_message, edit_message
from raftchat.chat.conversation.commands import is_emoji, pin, react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.conversation.emoji_names import usual_form
from raftchat.chat.conversation.mentions import EVERYBODY, fitting, may_mention, mentions_in
from raftchat.chat.conversation.polls import Poll, checked_poll, replaced_by
from raftchat.chat.errors import Refused
from raftchat.chat.events import MessageImported
from raftchat.chat.files.attachments import ATTACHMENTS_MAX
from raftchat.chat.links.preview import if_linked
from raftchat.chat.messages.message import encode_post
from raftchat.chat.team.emoji import is_new_name, name_in
from raftchat.common.units import TIME_MAX_MS, rfc3339
from raftchat.import_export.bot_members import checked_members
from raftchat.import_export.built_in_calls import checked_summary
from raftchat.import_export.links import Links
from raftchat.import_export.model import (
    LOST_FILE,
    MALFORMED,
    MISSING_FILE,
    UNREADABLE,
    WITHOUT_ROOM,
    GoneMessage,
    Lose,
    Message,
)
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.overlap import Copies, distinct
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Ref
from raftchat.slack_text.markdown import without_half_link

_LATER_LINK = "link to a later message"
_GONE = "tombstone of a thread's first message"
_MARKS = {
    "Hook": "hook",
    "Guest": "guest",
    "Call": "call",
    "Bot": "bot",
    "ByAssistant": "by_assistant",
    "Urgent": "urgent",
    "NotUrgent": "not_urgent",
}
"""Maps a post's JSON members to the fields of `Message` from which they are copied unchanged."""
_marks_of = attrgetter(*_MARKS.values())
_OF_FIRST_PIECE = ("Mentions", "LinkPreview", "Poll", "Confirm", "BuiltInCall")


class _Edit(NamedTuple):
    """A pending edit that completes a message's link to a later message, once that has its ID."""

    time_ms: int
    id: int
    source: int
    message: Message
    user: str
    members: dict[str, Any]
    file_lines: str


class History:
    def __init__(self, log: NewLog, roster: Roster, parents: set[Ref], links: Links, lose: Lose) -> None:
        self.links = links
        self._edits: list[_Edit] = []
        """A heap."""
        self._log, self._roster, self._parents, self._lose = log, roster, parents, lose
        self._threads: dict[Ref, dict[str, int]] = {}
        """For each parent that is written: the members of a reply to it."""
        self.own_emoji: set[str] = set()
        """The names of the team's emoji in reactions."""
        self._ids: dict[Ref, int] = {}
        self._gone: set[Ref] = set()
        self._last_commands: list[Command] = []
        self._commands_after_rights: list[Command] = []

    def add_all(
        self, messages: Iterable[tuple[int, Message]], gone: Iterable[tuple[int, GoneMessage]], *, may_overlap: bool
    ) -> None:
        """Write the messages, which must be in order of time. Each, also in `gone`, comes with its export's number."""
        # Another export may have what is gone from this one. Only the replies can tell (`_thread`).
        waiting = deque(() if may_overlap else sorted(gone, key=lambda found: found[1].time_ms))
        for copies in distinct(messages, self._place) if may_overlap else ([one] for one in messages):
            while waiting and waiting[0][1].time_ms <= copies[0][1].time_ms:
                self._add_edits(before_ms=waiting[0][1].time_ms)
                self._add_gone(*waiting.popleft())
            if self._edits:
                self._add_edits(before_ms=copies[0][1].time_ms)
            self._add(copies)
        self._add_edits(before_ms=TIME_MAX_MS)
        for command in self._last_commands:
            self._log.append(command, "a thread that was left", command.key.decode())
        self._roster.attention.add_followers()
        self._log.apply()

    def finish(self) -> None:
        """Write the commands that need each account's role and rooms. Call it after `Roster.finish`."""
        for command in self._commands_after_rights:
            self._log.append(command, "a task", command.key.decode())

    def _add_edits(self, *, before_ms: int) -> None:
        while self._edits and self._edits[0].time_ms < before_ms:
            time_ms, id, source, message, user, members, file_lines = heapq.heappop(self._edits)
            key = self._roster.keys[source, message.room]
            if (text := self._linked_text(source, key, message)) == message.text:
                continue
            self._log.time_ms = max(self._log.time_ms, time_ms)
            try:
                edit = edit_message(key, id, 0, user, _joined(text, file_lines), self._log.config, members)
                self._log.append(edit, _LATER_LINK, _where(key, message))
            except Refused as refused:
                self._lose(f"{_LATER_LINK}: {refused.code}", _where(key, message))

    def _linked_text(self, source: int, key: bytes, message: Message) -> str:
        if not message.links:
            return message.text
        return self.links.rewritten(source, key, message.text, message.links, _where(key, message))

    def _add_gone(self, source: int, gone: GoneMessage) -> dict[str, int]:
        """Give an ID to a thread's first message that is gone. Returns the members of a reply to it."""
        if gone.time_ms and (key := self._roster.keys.get((source, gone.room))):
            self._log.time_ms = max(self._log.time_ms, gone.time_ms)
            id = self._log.append_post(key, encode_post("", ""))
            self._log.append(delete_message(key, id, 0), _GONE, gone.room)
        else:  # Like every message that retention has removed, it is below the first one of its room.
            id = self._log.append(Command(KIND_NOOP, b"", b""), _GONE, gone.room)
        self._gone.add((source, gone.room, gone.ref))
        members = self._threads[source, gone.room, gone.ref] = {"ReplyTo": id, "Thread": id}
        return members

    def id_of(self, parent: Ref) -> int:
        """The new ID of one of the `parents`. 0: it was not imported."""
        return self._ids.get(parent, 0)

    def reply_id_of(self, parent: Ref) -> int:
        """As `id_of`, but also for a thread's first message that is gone, because that can still be answered."""
        return self._threads[parent]["ReplyTo"] if parent in self._gone else self.id_of(parent)

    def _place(self, source: int, message: Message) -> Hashable:
        account = self._roster.accounts.get((source, message.user))
        author = None if message.hook is not None else account.name if account else message.user
        return self._roster.keys.get((source, message.room)) or (source, message.room), author

    def _add(self, copies: Copies) -> None:
        """Write a message to the log, with its files, reactions and pin.

        Most messages have only a text, so for speed each optional step first checks whether it is needed.
        """
        (source, message), log = copies[0], self._log
        key = self._roster.keys.get((source, message.room))
        if key is None:
            self._lose(WITHOUT_ROOM, _where(message.room.encode(), message))
            return
        file_lines, stored = self._files(key, message) if message.files else ("", [])
        awaited_ms = message.links and self.links.awaited_ms(source, message.links, message.time_ms)
        if awaited_ms and not self._is_one_post(_joined(message.text, file_lines), stored):
            awaited_ms = 0  # An edit cannot change a message that is split.
        text = _joined(message.text if awaited_ms else self._linked_text(source, key, message), file_lines)
        if not text.strip() and not stored:
            self._lose("empty message", _where(key, message))
            return
        log.time_ms = message.time_ms
        user = self._roster.author(source, message.user, is_program=message.hook is not None)
        members: dict[str, Any] = self._thread(key, copies).copy()
        id = log.last_index + 1
        poll = None if message.poll is None else self._poll(key, message)
        members |= self._members(key, copies, text, poll)
        has_no_account = self._is_without_account(copies)
        if has_no_account and message.no_account:
            members["NoAccount"] = True
        elif has_no_account and not message.guest and log.state.accounts.named(user):
            members["Guest"] = True  # Or that account would be shown as its author, and could edit it.
            self._lose("message of an account's namesake: now marked as a guest's", _where(key, message))
        if "Thread" in members and all(copy.thread_only for _, copy in copies):
            members["ThreadOnly"] = True
        self._note_attention(key, id, copies, user, members)
        for number, copy in copies:
            self.links.note_message((number, copy.room, copy.ref), id)
        if awaited_ms:
            kept = {**members, "Files": stored, "EditedAt": None}
            edit = _Edit(max(awaited_ms, message.edited_ms), id, source, message, user, kept, file_lines)
            heapq.heappush(self._edits, edit)
        if self._is_one_post(text, stored):
            log.append_post(key, encode_post(user, text, members | {"Files": stored} if stored else members))
        else:
            self._add_pieces(key, user, text, members, stored)
            self._lose("long message: split into several", _where(key, message))
        if len(copies) > 1:
            self._lose("copy of a message that several exports have", _where(key, message))
        for _, copy in copies:
            if copy.reactions or copy.pinned:
                self._add_reactions_and_pin(key, id, copies, poll, asks_to_confirm="Confirm" in members)
                break
        for number, copy in copies:
            if copy.others:
                thread, account_of = members.get("Thread", id), partial(self._account_of, number)
                is_own = message.hook is None and not (has_no_account or "Guest" in members)
                author = account_of(copy.user) or 0 if is_own else 0
                self._add_others(MessageImported(key, id, thread, copy.others, account_of, author), message)

    def _members(self, key: bytes, copies: Copies, text: str, poll: Poll | None) -> dict[str, Any]:
        """Return a post's JSON members, except those about its thread, its files and whether an account wrote it."""
        (source, message), config = copies[0], self._log.config
        members: dict[str, Any] = {}
        if any(marks := _marks_of(message)):
            members = {name: value for name, value in zip(_MARKS, marks, strict=True) if value}
        if message.written_ms:
            members["Moved"] = {"PostedAt": rfc3339(message.written_ms).decode()}
        if message.link_preview:
            members["LinkPreview"] = if_linked(message.link_preview, text, config.message_size_max_bytes)
        if poll:
            members["Poll"] = poll.to_member()
        else:
            for _, copy in copies:
                if copy.confirm:
                    members["Confirm"] = True
        if message.built_in_call is not None:
            members |= self._call_line(source, key, message)
        if message.of_bot:
            members |= checked_members(message.of_bot, text, config, self._lose, _where(key, message))
        if message.reminds_of and (saved_id := self.id_of((source, *message.reminds_of))):
            room = self._roster.keys[source, message.reminds_of[0]].decode()
            members["Reminder"] = {"RoomName": room, "ID": saved_id}
        if message.mentions != [] and (mentions := self._mentions(source, key, message)):
            members["Mentions"] = mentions
        if message.edited_ms:  # Stored in the post, because an edit would count against the author's quota.
            members["EditedAt"] = rfc3339(message.edited_ms).decode()
        return members

    def _is_without_account(self, copies: Copies) -> bool:
        return self._roster.is_without_account(*copies[0]) and all(starmap(self._roster.is_without_account, copies))

    def _add_pieces(self, key: bytes, user: str, text: str, members: dict[str, Any], stored: list[Any]) -> None:
        """Write a message as several posts, because its text is too long or it has too many files for one."""
        files = map(list, batched(stored, ATTACHMENTS_MAX, strict=False))
        for piece, shown in zip_longest(_pieces(text, self._log.config.message_size_max_bytes), files):
            self._log.append_post(key, encode_post(user, piece or "", {**members, "Files": shown}))
            members = {name: value for name, value in members.items() if name not in _OF_FIRST_PIECE}

    def _add_reactions_and_pin(
        self, key: bytes, id: int, copies: Copies, poll: Poll | None, *, asks_to_confirm: bool
    ) -> None:
        where = _where(key, copies[0][1])
        reactions = {
            (emoji, name): number
            for number, copy in copies
            for emoji, name in copy.reactions
            # In a copy that asked for nothing, that emoji was no confirmation.
            if copy.confirm or not asks_to_confirm or usual_form(emoji) != CONFIRMED
        }
        for (given, name), number in reactions.items():
            emoji, own = _reaction_for(given)
            if not emoji:
                self._lose("reaction: custom emoji with an invalid name", f"{given} by {name} to {where}")
            elif (account := self._roster.accounts.get((number, name))) is None:
                self._lose("reaction: by somebody without an account", f"{given} by {name} to {where}")
            else:
                self._roster.admit(key, account.id)
                if own:
                    self.own_emoji.add(own)
                reaction = react(key, id, account.id, emoji, replaces=replaced_by(poll, emoji))
                self._log.append(reaction, "reaction", f"{given} by {name} to {where}")
        if any(copy.pinned for _, copy in copies):
            self._log.append(pin(key, id, 0), "pin", where)

    def _is_one_post(self, text: str, files: list[Any]) -> bool:
        return len(files) <= ATTACHMENTS_MAX and len(text.encode()) <= self._log.config.message_size_max_bytes

    def _poll(self, key: bytes, message: Message) -> Poll | None:
        """Return the message's poll. One that this version could not have posted is reported and left out."""
        with suppress(ValueError):
            return checked_poll(message.poll)
        self._lose("malformed poll: only its text and reactions are kept", _where(key, message))
        return None

    def _call_line(self, source: int, key: bytes, message: Message) -> dict[str, Any]:
        """Return the JSON members of a built-in call's summary. Report a malformed summary, and return no members."""
        with suppress(ValueError):
            return checked_summary(message.built_in_call, partial(self._participant_named, source)).to_members()
        self._lose("malformed line of a call: only its text is kept", _where(key, message))
        return {}

    def _participant_named(self, source: int, name: str) -> str | None:
        """A deleted account keeps its name, unless that would now show somebody else."""
        if (account := self._roster.accounts.get((source, name))) is not None:
            return account.name
        try:
            check_account_name(name, self._log.config)
        except Refused:
            return None
        return name if self._log.state.accounts.guards(name) is None else None

    def _note_attention(self, key: bytes, id: int, copies: Copies, user: str, members: dict[str, Any]) -> None:
        """Note what a message tells about followers and read marks. raft-chat's own export has that in `others`."""
        (source, message), attention, thread = copies[0], self._roster.attention, (key, members.get("Thread", id))
        if "ThreadOnly" not in members:
            attention.note_message(key, id, message.time_ms)
        for name in message.first_unread_for:
            if account := self._account_of(source, name):
                attention.note_unread_reply(account, thread, id)
        lists_followers = has_replies = False
        for number, copy in copies:
            if self._roster.is_own(number):
                return
            lists_followers |= copy.followers is not None
            has_replies |= (number, copy.room, copy.ref) in self._parents
        if lists_followers:
            listed = (self._account_of(number, name) for number, copy in copies for name in copy.followers or ())
            attention.note_followers(thread, filter(None, listed), are_all=True)
        elif has_replies and "Thread" not in members:
            fields = {name: one for name, one in {**members, "User": user}.items() if one}
            author, mentioned = accounts_in(self._log.state, id, fields)
            attention.note_followers(thread, filter(None, (author, *mentioned)), are_all=False)

    def _add_others(self, imported: MessageImported, message: Message) -> None:
        try:
            self._log.state.tell(imported)
        except MALFORMED as error:
            self._lose(UNREADABLE, f"{_where(imported.key, message)}: {error}")
        self._last_commands += imported.last_commands
        self._commands_after_rights += imported.commands_after_rights
        for command in imported.commands:
            self._log.append(command, "part of a message", _where(imported.key, message))

    def _account_of(self, source: int, name: str) -> int | None:
        account = self._roster.accounts.get((source, name))
        return None if account is None else account.id

    def _files(self, key: bytes, message: Message) -> tuple[str, list[dict[str, Any]]]:
        """Return the lines that name a message's missing files, and its other files."""
        lines, stored = list[str](), []
        for file in message.files:
            if "Missing" in file:
                self._lose(LOST_FILE + file["Missing"], f"{file['Name']} in {_where(key, message)}")
                lines += filter(None, (f"{MISSING_FILE}{file['Name']})", file["Excerpt"]))
            else:
                stored.append({name: value for name, value in file.items() if name != "ID"})
        return "\n".join(lines), stored

    def _thread(self, key: bytes, copies: Copies) -> dict[str, int]:
        """`ReplyTo` and `Thread` of the message that is written next."""
        replies = [(source, copy) for source, copy in copies if copy.reply_to or copy.thread]
        members = self._join_thread(key, copies[0][1], replies) if replies else {}
        for source, copy in copies:
            if (ref := (source, copy.room, copy.ref)) in self._gone:
                self._lose(
                    "first message of a thread is dated after a reply: that reply is not linked to it",
                    _where(key, copy),
                )
            if ref in self._parents:
                self._ids[ref] = id = self._log.last_index + 1
                self._threads[ref] = {"ReplyTo": id, "Thread": members.get("Thread", id)}
        return members

    def _join_thread(self, key: bytes, message: Message, replies: Copies) -> dict[str, int]:
        """Return `ReplyTo` and `Thread` for a reply. `replies` are those copies of the message that name a parent."""
        above = ((source, copy.room, ref) for source, copy in replies for ref in (copy.reply_to, copy.thread))
        members = next(filter(None, map(self._threads.get, above)), {})
        # raft-chat writes `Thread` for each reply. Without it, the file is hand-written, and the ID may be a mistake.
        own = ((source, copy) for source, copy in replies if copy.thread and self._roster.is_own(source))
        if not members and (found := next(own, None)):
            source, copy = found
            members = self._add_gone(source, GoneMessage(copy.room, copy.thread or copy.reply_to, copy.time_ms))
        elif not members and any(copy.reply_to for _, copy in replies):
            self._lose("first message of a thread: its first reply takes its place", _where(key, message))
        first = members.get("Thread", self._log.last_index + 1)
        for source, copy in replies:  # For later replies, also in an export that lacks the thread's beginning.
            self._threads.setdefault(
                (source, copy.room, copy.thread or copy.reply_to), {"ReplyTo": first, "Thread": first}
            )
        return members

    def _mentions(self, source: int, key: bytes, message: Message) -> list[str]:
        if message.mentions is None:
            if not may_mention(message.text):
                return []
            name_of = partial(self._reader_named, source, key)
            return mentions_in(message.text, name_of, self._begins_name, quotes_too=message.hook is not None)
        names = (one if one in EVERYBODY else self._reader_named(source, key, one) for one in message.mentions)
        return fitting(filter(None, names))

    @cached_property
    def _sorted_names(self) -> list[str]:
        return sorted(name.casefold() for _, name in self._roster.accounts)

    def _begins_name(self, typed: str) -> bool:
        at = bisect_left(self._sorted_names, typed.casefold())
        return at < len(self._sorted_names) and self._sorted_names[at].startswith(typed.casefold())

    def _reader_named(self, source: int, key: bytes, typed: str) -> str | None:
        access, accounts = self._log.state.access, self._roster.accounts
        account = accounts.get((source, typed)) or accounts.get((source, typed.lower()))
        return account.name if account and (key not in access.rooms or access.role(key, account.id)) else None


@lru_cache(maxsize=4096)
def _reaction_for(emoji: str) -> tuple[str, str | None]:
    """Return the emoji as a reaction stores it, or "" if it is invalid, and its name if it is a custom emoji."""
    if own := name_in(emoji):
        return f":{own}:" if is_new_name(own) else "", own
    return usual_form(emoji) if is_emoji(emoji) else "", None


def _joined(text: str, file_lines: str) -> str:
    return (f"{text}\n{file_lines}" if text and file_lines else text or file_lines).replace("\0", "")


def _where(key: bytes, message: Message) -> str:
    return f"{key.decode()}, {rfc3339(message.time_ms).decode()}, {message.user}"


def _pieces(text: str, size_max_bytes: int) -> Iterator[str]:
    start = 0
    while start < len(text):
        piece = text[start : start + size_max_bytes].encode()[:size_max_bytes].decode(errors="ignore")
        if start + len(piece) < len(text) and (whole := without_half_link(piece)).strip():
            piece = whole
        start += len(piece)
        yield piece
