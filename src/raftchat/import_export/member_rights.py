"""Writes what the members of an imported team may do, and which rooms and emoji are theirs."""

from __future__ import annotations

import msgspec

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.team.member_rights import ImportCreator, ImportEmojiOwner, SetSwitches
from raftchat.import_export.model import Emoji, Lose, Room, Team
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging

_ADVICE = "set them with `raft-chat rights`"


class _Switches(msgspec.Struct, rename="pascal"):
    rooms: bool = False
    invites: bool = False
    emoji: bool = False


def add_member_rights(log: NewLog, staging: Staging, roster: Roster, lose: Lose, *, is_single: bool) -> None:
    """Import members' rights and what they own. Merged exports keep none: one team would get rights in another.

    Call it when all rooms and emoji exist, and before rooms are archived.
    """
    switches = next((team.member_rights for _, team in staging.items(Team) if team.member_rights), None)
    if not is_single:
        if switches or any(room.creator for _, room in staging.items(Room)):
            lose("members' rights, and who created rooms and emoji: merged exports keep none", _ADVICE)
        return
    if switches:
        try:
            checked = msgspec.convert(switches, _Switches)
            command = SetSwitches(LOCAL_ADMIN, checked.rooms, checked.invites, checked.emoji).command()
            log.append(command, "members' rights", _ADVICE)
        except msgspec.ValidationError:
            lose("members' rights: invalid", _ADVICE)
    for source, room in staging.items(Room):
        key = roster.keys.get((source, room.ref))
        if key and room.creator and (creator := roster.accounts.get((source, room.creator))):
            command = ImportCreator(creator.id, room.archived and room.archived_by_creator).command(key)
            log.append(command, "who created a room", room.name)
    for source, emoji in staging.items(Emoji):
        owner = roster.accounts.get((source, emoji.added_by))
        if emoji.added_by and owner and emoji.name in log.state.emoji.by_name:
            log.append(ImportEmojiOwner(owner.id, emoji.name).command(), "who added an emoji", emoji.name)
