"""Writes what the members of an imported team may do, and which public rooms and emoji are theirs."""

from __future__ import annotations

import msgspec

from raftchat.chat.accounts.account_commands import IMPORT_ADDRESS, LOCAL_ADMIN
from raftchat.chat.rooms.owners import SetOwner
from raftchat.chat.team.member_rights import ImportEmojiOwner, SetSwitches
from raftchat.import_export.model import Emoji, Lose, Member, Room, Team
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging

_ADVICE = "set them with `raft-chat rights`"


class _Switches(msgspec.Struct, rename="pascal"):
    rooms: bool = False
    invites: bool = False
    emoji: bool = False


def add_member_rights(log: NewLog, staging: Staging, roster: Roster, lose: Lose, *, is_single: bool) -> None:
    """Import members' rights and what they own. Call it when all rooms and emoji exist.

    Merged exports keep no switches and no owners of emoji: one team would get rights in another.
    """
    given = next((team.member_rights for _, team in staging.items(Team) if team.member_rights), None)
    switches = _Switches()
    if given and not is_single:
        lose("members' rights, and who added emoji: merged exports keep none", _ADVICE)
    elif given:
        try:
            switches = msgspec.convert(given, _Switches)
            command = SetSwitches(LOCAL_ADMIN, None, switches.invites, switches.emoji).command()
            log.append(command, "members' rights", _ADVICE)
        except msgspec.ValidationError:
            lose("members' rights: invalid", _ADVICE)
    _add_owners(log, staging, roster, lose, trusts_creators=switches.rooms)
    for source, emoji in staging.items(Emoji) if is_single else ():
        owner = roster.accounts.get((source, emoji.added_by))
        if emoji.added_by and owner and emoji.name in log.state.emoji.by_name:
            log.append(ImportEmojiOwner(owner.id, emoji.name).command(), "who added an emoji", emoji.name)


def _add_owners(log: NewLog, staging: Staging, roster: Roster, lose: Lose, *, trusts_creators: bool) -> None:
    """Import the owners of public rooms.

    With `trusts_creators`, creators become owners too. That is for an export of 0.6.0 or older with `Rooms` on.
    """
    named = [(source, member.room, member.user) for source, member in staging.items(Member) if member.owner]
    for source, room in staging.items(Room):
        named += [(source, room.ref, owner) for owner in room.owners]
        # The rule of an upgrade: `_make_creators_owners` in `chat/migrations/steps.py`.
        is_taken_over = room.settings.get("Announcements") or (room.archived and not room.archived_by_creator)
        if trusts_creators and room.creator and not is_taken_over:
            named.append((source, room.ref, room.creator))
    for source, ref, user in named:
        key, account = roster.keys.get((source, ref)), roster.accounts.get((source, user))
        if key and account and key not in log.state.access.rooms:
            command = SetOwner(account.id, True, LOCAL_ADMIN, IMPORT_ADDRESS).command(key)
            if refusal := log.refusal_of(command):
                lose(f"owner of a public room: {refusal}", f"{user} in {key.decode()}")
