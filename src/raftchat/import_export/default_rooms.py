"""Writes the rooms in which the new people of an imported team start."""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.team.default_rooms import ROOMS_MAX, SetDefaultRooms
from raftchat.import_export.model import Lose, Team
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging

_ADVICE = "choose them under Team settings"


def add_default_rooms(log: NewLog, staging: Staging, roster: Roster, lose: Lose) -> None:
    """Import the default rooms of all exports that have some.

    Call it after the last account was created, or that account would join them too.
    """
    choices = [(source, team.default_rooms) for source, team in staging.items(Team) if team.default_rooms is not None]
    if not choices:
        return
    log.apply()
    state, names = log.state, list[str]()
    for source, rooms in choices:
        for room in rooms:
            key = roster.keys.get((source, room))
            if key and len(names) < ROOMS_MAX and state.default_rooms.may_choose(state, key.decode()):
                names.append(key.decode())
            else:
                lose("default room: it is missing or private, or there are too many", room)
    log.append(SetDefaultRooms(LOCAL_ADMIN, names).command(), "default rooms", _ADVICE)
