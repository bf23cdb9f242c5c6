"""Writes the messages of an import, with their threads, files, reactions and pins."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from functools import cached_property, partial
from itertools import zip_longest
from typing import Any

from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.conversation.commands import is_emoji, pin, react
from raftchat.chat.conversation.mentions import EVERYBODY, MENTIONS_MAX, mentions_in
from raftchat.chat.files.attachments import ATTACHMENTS_MAX
from raftchat.chat.hooks.emoji_names import usual_form
from raftchat.chat.message import encode_post
from raftchat.import_export.model import Message
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Lose, Roster
from raftchat.import_export.staging import Ref
from raftchat.units import rfc3339


class History:
    def __init__(self, log: NewLog, roster: Roster, parents: set[Ref], lose: Lose) -> None:
        self._log, self._roster, self._parents, self._lose = log, roster, parents, lose
        self._threads: dict[Ref, dict[str, int]] = {}
        """For each parent that is written: the members of a reply to it."""

    def add(self, source: int, message: Message) -> None:
        """Messages must come in order of time."""
        key = self._roster.keys.get((source, message.room))
        text = message.text.replace("\0", "")
        if key is None:
            self._lose("message of a room that is missing", _where(message.room.encode(), message))
            return
        if not text.strip() and not message.files:
            self._lose("empty message", _where(key, message))
            return
        self._log.time_ms = message.time_ms
        user = self._roster.author(source, message.user, is_program=message.hook is not None)
        id = self._log.last_index + 1
        members: dict[str, Any] = {**self._thread(source, key, message, id), "Hook": message.hook}
        members["Guest"] = message.guest
        members["Mentions"] = self._mentions(source, key, message)
        if message.edited_ms:  # Not as an edit, which would count against the author's quota.
            members["EditedAt"] = rfc3339(message.edited_ms).decode()
        files = (message.files[at : at + ATTACHMENTS_MAX] for at in range(0, len(message.files), ATTACHMENTS_MAX))
        for piece, shown in zip_longest(_pieces(text, self._log.config.message_size_max_bytes), files):
            self._log.append(Command(KIND_POST, key, encode_post(user, piece or "", {**members, "Files": shown})))
            members.pop("Mentions", None)
        if self._log.last_index > id:
            self._lose("long message: split into several", _where(key, message))
        for emoji, name in message.reactions:
            if refusal := self._react(source, key, id, emoji, name):
                self._lose(f"reaction: {refusal}", f"{emoji} by {name} to {_where(key, message)}")
        if message.pinned and (refusal := self._log.commit(pin(key, id, 0))):
            self._lose(f"pin: {refusal}", _where(key, message))

    def _thread(self, source: int, key: bytes, message: Message, id: int) -> dict[str, int]:
        own, parent, root = ((source, message.room, ref) for ref in (message.ref, message.reply_to, message.thread))
        members = self._threads.get(parent) or self._threads.get(root) or {}
        if message.reply_to and not members:
            self._lose("first message of a thread: its first reply takes its place", _where(key, message))
            self._threads[root if message.thread else parent] = {"ReplyTo": id, "Thread": id}
        if own in self._parents:
            self._threads[own] = {"ReplyTo": id, "Thread": members.get("Thread", id)}
        return members

    def _mentions(self, source: int, key: bytes, message: Message) -> list[str]:
        if message.mentions is None:
            name_of = partial(self._reader_named, source, key)
            return mentions_in(message.text, name_of, self._begins_name, quotes_too=message.hook is not None)
        given = message.mentions[:MENTIONS_MAX]
        return list(filter(None, (one if one in EVERYBODY else self._reader_named(source, key, one) for one in given)))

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

    def _react(self, source: int, key: bytes, id: int, emoji: str, name: str) -> str | None:
        """Returns why the reaction is lost, or None."""
        if not is_emoji(emoji):
            return "custom emoji"
        if (account := self._roster.accounts.get((source, name))) is None:
            return "by somebody without an account"
        self._roster.admit(key, account.id)
        return self._log.commit(react(key, id, account.id, usual_form(emoji)))


def _where(key: bytes, message: Message) -> str:
    return f"{key.decode()}, {rfc3339(message.time_ms).decode()}, {message.user}"


def _pieces(text: str, size_max_bytes: int) -> Iterator[str]:
    start = 0
    while start < len(text):
        piece = text[start : start + size_max_bytes].encode()[:size_max_bytes].decode(errors="ignore")
        start += len(piece)
        yield piece
