"""Random commands about rooms' titles and merges, for the simulator and the sweeps."""

from __future__ import annotations

from random import Random

from raftchat.chat.commands import Command
from raftchat.chat.rooms.aliases import FreeAlias, ImportAlias
from raftchat.chat.rooms.merging import PEOPLE_PER_ENTRY, BringPeople, FinishMerge
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState

_TITLES = ("Große Pläne", "GROSSE-PLÄNE", "Sales / EMEA", "@bob", "Apollo")


def about_titles(random: Random, state: ChatState, key: bytes) -> list[Command]:
    """Changes of the room's titles, some of which other rooms want too."""
    return [
        ChangeSettings.of({"Title": random.choice(_TITLES)}).command(key),
        ImportAlias(random.choice(_TITLES)).command(key),
        FreeAlias(random.choice(state.aliases.of(key) or _TITLES)).command(key),
    ]


def about_merging(random: Random, state: ChatState, key: bytes, account: int) -> list[Command]:
    """The steps of a merge into any room, by the account or by somebody who may well have the right."""
    into = random.choice(sorted({*state.rooms, *state.access.rooms, key})).decode()
    admins = sorted(id for id, each in state.accounts.by_id.items() if each.is_admin)
    by = random.choice((account, *admins, *state.owners_of(key)))
    accounts = sorted(state.accounts.by_id)[:PEOPLE_PER_ENTRY]
    return [
        BringPeople(accounts, into=into, by=by, address="").command(key),
        FinishMerge(into=into, by=by, address="").command(key),
    ]
