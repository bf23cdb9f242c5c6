"""The cluster's own account, and its direct room with each person. Notices, alerts and reminders are posted there."""

from __future__ import annotations

from functools import partial
from itertools import chain, count

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import guards
from raftchat.chat.cluster.health import CreateSender
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import Members, encode_post
from raftchat.chat.rooms import direct
from raftchat.ipc.outcome import Failure
from raftchat.server.core.access.commits import commit_account_change, outcome_of
from raftchat.server.core.actions.writers import propose
from raftchat.server.core.http.problems import failed_change
from raftchat.server.core.services.services import Services

SENDER = "raft-chat"


async def sender_account(services: Services) -> Account:
    """Creates it if there is none. Raises Problem."""
    state = services.replica.state
    while state.health.sender is None:
        names = chain([SENDER], (f"{SENDER} {number}" for number in count(2)))
        name = next(name for name in names if not state.accounts.is_taken(name))
        await commit_account_change(services, None, CreateSender(name, guards(name)).command())
    return state.health.sender


def encode_notice(sender: Account, text: str, members: Members | None = None) -> bytes:
    """The value of a post by the cluster's own account, which is a bot.

    Name people in the text with `as_mention`, so that a rename finds them. Without `Mentions`, that notifies nobody.
    """
    return encode_post(sender.name, text, {**(members or {}), "Bot": True})


async def direct_room(services: Services, people: set[int]) -> bytes:
    """The key of these accounts' direct room. Opens it if there is none. Raises Problem."""
    state = services.replica.state
    while (room := state.directs.key_of(people)) is None or state.access.is_vacant(room):
        await commit_account_change(services, None, direct.open_direct(direct.new_key(services.random_bytes), people))
    return room


async def post_once(services: Services, people: set[int], value: bytes, label: str) -> None:
    """Post in their direct room. A second call with the same `label` within a day posts nothing. Raises Problem."""
    room = await direct_room(services, people)
    key = b"%b/%b" % (room, label.encode())
    outcome = await outcome_of(partial(propose, services, b"", key), Command(KIND_POST, room, value))
    if isinstance(outcome, Failure) and outcome is not Failure.KEY_REUSED:
        raise failed_change(outcome)
