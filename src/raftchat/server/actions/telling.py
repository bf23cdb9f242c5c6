"""The cluster's own account, and its direct room with each person. Notices and reminders are posted there."""

from __future__ import annotations

from itertools import chain, count

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import guards
from raftchat.chat.health import CreateSender
from raftchat.chat.rooms import direct
from raftchat.server.access.commits import commit_account_change
from raftchat.server.services.services import Services

SENDER = "raft-chat"


async def sender_account(services: Services) -> Account:
    """Creates it if there is none. Raises Problem."""
    state = services.replica.state
    while state.health.sender is None:
        names = chain([SENDER], (f"{SENDER} {number}" for number in count(2)))
        name = next(name for name in names if not state.accounts.is_taken(name))
        await commit_account_change(services, None, CreateSender(name, guards(name)).command())
    return state.health.sender


async def direct_room(services: Services, people: set[int]) -> bytes:
    """The key of these accounts' direct room. Opens it if there is none. Raises Problem."""
    state = services.replica.state
    while (room := state.directs.key_of(people)) is None or state.access.is_vacant(room):
        await commit_account_change(services, None, direct.open_direct(direct.new_key(services.random_bytes), people))
    return room
