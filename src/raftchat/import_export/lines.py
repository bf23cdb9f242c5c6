"""Exports and imports the lines of rooms and accounts (`chat/rooms/lines.py`)."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from raftchat import _log
from raftchat.chat.rooms.lines import ImportLine, LineKind
from raftchat.chat.state import ChatState
from raftchat.import_export.history import History
from raftchat.import_export.model import Line, Lose
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging

_BEFORE_ALL = 1
"""A line's ID that places it before all messages. The first entry is never a post."""


def exported_lines(
    state: ChatState,
    reader: _log.LogReader,
    key: bytes,
    sees_person: Callable[[int], bool],
    sees_room: Callable[[bytes], bool],
) -> list[dict[str, Any]]:
    """Return the lines of a room or an account. An import gives other IDs, so each names the message before it."""
    found = []
    for line in state.lines.within(key, range(state.applied_index + 1)):
        shown = state.lines.described(state, key, line, sees_person, sees_room)
        del shown["ID"]
        found.append(shown | ({"After": after} if (after := _message_up_to(state, reader, key, line.id)) else {}))
    return found


def _message_up_to(state: ChatState, reader: _log.LogReader, key: bytes, last_id: int) -> int:
    """Return the ID of the room's newest live message that is not after `last_id`, or 0."""
    below = last_id + 1
    while key in state.rooms and (ids := reader.below(key, below, 50, state.rooms[key].floor)):
        if live := [id for id in ids if not state.changes.is_deleted(id)]:
            return live[-1]
        below = ids[0]
    return 0


def add_lines(log: NewLog, staging: Staging, roster: Roster, history: History, lose: Lose) -> None:
    """Import the lines, each once even if several exports have it. Call it after importing the messages."""
    first_source: dict[object, int] = {}
    for source, line in staging.items(Line):
        where = line.room or line.account
        key, owner = roster.keys.get((source, line.room), b""), roster.accounts.get((source, line.account))
        if (kind := LineKind.__members__.get(line.kind.upper())) is None or not (key or owner):
            lose("line: its kind is unknown, or its room or account is missing", where)
            continue
        accounts = (roster.accounts.get((source, name)) for name in (line.by, *line.users))
        by, *people = (account.id if account else 0 for account in accounts)
        if first_source.setdefault((key, line.account, kind, line.time_ms, by, *people), source) != source:
            continue
        command = ImportLine(
            history.id_of((source, line.room, line.after)) or _BEFORE_ALL,
            kind,
            line.time_ms,
            by,
            tuple(people),
            line.as_admin,
            roster.keys.get((source, line.target), b"").decode(),
            history.id_of((source, line.target, line.target_ref)),
            line.count,
            owner.id if owner else 0,
        )
        log.append(command.command(key), "line", where)
