"""Writes who is in which room of an import, with their stars and notifications.

An account is in a public room *by default* if the room is older than the account's first record (`MyRooms`). That
differs from a join: external people see only those who have used a room. So such an account gets no record of the
room, and its first record comes after the last of these rooms.
"""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat import commands
from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.account_commands import DIGEST_SIZE_BYTES, SessionKind
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.import_export.model import Lose, Member
from raftchat.import_export.new_log import NewLog

_FOR_EVER_MS = 1 << 42
_NO_ROOM = "/"
_CHOICES = "a person's rooms, stars and notifications"


class Memberships:
    def __init__(self, log: NewLog, lose: Lose) -> None:
        self._log, self._lose = log, lose
        self.sessions: dict[int, int] = {}
        """The ID of a session, by account. An account without one stays in all rooms by default."""
        self.listed: dict[tuple[int, bytes], Member] = {}
        """By account and room key. The first export that lists the account there counts."""
        self._public_keys: list[bytes] = []
        self._older_rooms: dict[int, int] = {}
        """By account: how many of `_public_keys` are older than its first record."""

    def end_defaults(self, accounts: Iterable[int]) -> None:
        """Give these accounts their first record, so that they are in no later room by default."""
        log, sender = self._log, self._log.state.health.sender
        for id in sorted(accounts):
            if sender and id == sender.id:
                continue  # Nobody can log in to the cluster's own account.
            # Marks need a session. No token has this digest, and the new directory begins without sessions.
            # It is a login, because an administrator's API token would be in the audit log.
            digest = id.to_bytes(DIGEST_SIZE_BYTES)
            session = account_commands.begin_session(id, digest, SessionKind.LOGIN, lifetime_ms=_FOR_EVER_MS)
            name = log.state.accounts.by_id[id].name
            self.sessions[id] = id if id in log.state.bots.by_id else log.append(session, _CHOICES, name)
            log.append(set_marks([Mark(id, self.sessions[id], _NO_ROOM, posting=True)]), _CHOICES, name)
            self._older_rooms[id] = len(self._public_keys)

    def add_room(self, key: bytes, members: dict[int, Member]) -> None:
        """Note a room that was just made."""
        if key not in self._log.state.access.rooms:
            self._public_keys.append(key)
        for id, member in members.items():
            self.listed.setdefault((id, key), member)

    def leave_other_rooms(self) -> None:
        """Take each account out of the rooms that it would be in by default, but that its export does not give it.

        Call it after the last room and before the messages: whoever leaves a room also leaves its threads.
        """
        older = ((id, key) for id, count in self._older_rooms.items() for key in self._public_keys[:count])
        unlisted = [each for each in older if each not in self.listed]
        left = [each for each, member in self.listed.items() if not (member.joined or member.by_default)]
        leaving = ((id, key) for id, key in dict.fromkeys((*unlisted, *left)) if id in self.sessions)
        self._write([Mark(id, self.sessions[id], key.decode(), joined=False) for id, key in leaving])
        self._log.commit(commands.remove_room(_NO_ROOM.encode()), _CHOICES)

    def add_records(self) -> None:
        """Write each member's join, star and notifications. Call it after the messages, which it marks as read."""
        read_id = self._log.last_index
        self._write(
            [
                Mark(id, self.sessions[id], key.decode(), member.joined or None, member.starred, member.notify, read_id)
                for (id, key), member in self.listed.items()
                if id in self.sessions and not member.by_default
            ]
        )

    def _write(self, marks: list[Mark]) -> None:
        """Write marks, and report any that has no effect, since the state skips such a mark without refusing it."""
        log, state = self._log, self._log.state
        for mark in marks:
            log.append(set_marks([mark]), _CHOICES, mark.room)
        log.apply()
        for mark in marks:
            record = state.my_rooms.record(mark.account, mark.room.encode())
            pairs = (mark.joined, record.joined), (mark.starred, record.starred), (mark.notify or None, record.notify)
            if any(wanted not in (None, stored) for wanted, stored in pairs):
                self._lose(f"{_CHOICES}: not stored", f"{state.accounts.by_id[mark.account].name} in {mark.room}")
