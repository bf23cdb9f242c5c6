"""Random commands about the owners of public rooms and groups, and handovers, for the simulator and the sweeps."""

from __future__ import annotations

from random import Random

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.commands import Command
from raftchat.chat.handover.handovers import ITEMS_MAX, HandOverGroups, HandOverRoom, HandoverTold
from raftchat.chat.handover.holdings import groups_held, heir_of, rooms_held
from raftchat.chat.rooms.owners import SetOwner
from raftchat.chat.state import ChatState
from raftchat.chat.team.groups import SetGroup, set_group
from raftchat.chat.team.member_rights import ChangeOwnRoom, ImportCreator, ImportEmojiOwner, SetOwnEmoji, SetSwitches


def about_owners(random: Random, state: ChatState, key: bytes, account: int) -> list[Command]:
    """Changes of owners, the steps of a handover from the account, and the ends of pending notices."""
    other = random.choice(sorted(state.accounts.by_id) or [account])
    commands = [
        SetOwner(account, True, LOCAL_ADMIN, "::1").command(key),
        SetOwner(other, random.random() < 0.6, account, "::1").command(key),
        set_group("owned", [other], [account]).command(),
        HandOverRoom(account, other, LOCAL_ADMIN, "::1", [1], [2], [3]).command(key),
    ]
    for group in state.groups.all():
        commands += [SetGroup(group.name, group.guards, None, [other], by).command() for by in group.owners[:1]]
    for holder in (account, other) if other in state.accounts.by_id else ():
        successor = random.choice(sorted(state.accounts.by_id))
        commands += [HandOverGroups(holder, successor, LOCAL_ADMIN, "::1").command()] * len(groups_held(state, holder))
        for room, held in rooms_held(state, holder).items():
            heir = heir_of(state, holder, room, successor) or successor
            lists = (ids[:ITEMS_MAX] for ids in (held.hooks, held.reminders, held.tasks))
            commands.append(HandOverRoom(holder, heir, LOCAL_ADMIN, "::1", *lists).command(room))
    news = list(state.handovers.news.items())[:1]
    return commands + [HandoverTold(*people, each.changed_at).command() for people, each in news]


def about_creators(random: Random, state: ChatState, account: int) -> list[Command]:
    """The next step by which a creator changes a room. That works only at levels 5 and 6, which stories soon pass."""
    rights = state.member_rights
    if not (rights.switches.rooms and rights.switches.emoji):
        return [SetSwitches(LOCAL_ADMIN, rooms=True, emoji=True).command()]
    own = [(key, each.account) for key, each in rights.creators.items()]
    changes = [ChangeOwnRoom(by, "::1", random.choice("TU")).command(key) for key, by in own]
    public = sorted(key for key in state.my_rooms.created if key not in state.access.rooms)
    imports = [ImportCreator(account).command(key) for key in public[:2]]
    imports += [ImportEmojiOwner(account, name).command() for name in sorted(state.emoji.by_name)[:1]]
    return [*changes, *imports, SetOwnEmoji(account, "::1", "a", ("1" * 64, 10)).command()]
