"""Handles a Slack payload whose `channel` names a person. Its sender means a direct message, but a hook has one room.

A hook refuses such a payload. A legacy hook posts it to its room, so that no upgrade loses an alert, and its owner is
warned.
"""

from __future__ import annotations

import re
from contextlib import suppress

from raftchat.chat.conversation.escaping import as_room
from raftchat.chat.hooks.commands import STRICT_LEVEL
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.state import ChatState
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.room_addresses import person_named
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.drivers.slack import ids

_CHANNEL_READ_MAX = 1000
"""In characters. No name or ID is longer."""
_PERSON_ID = re.compile(r"(?:<@|@)?([UWD]0[0-9A-Z]{7,})(?:\|.*)?>?")
"""The ID of a user or of a direct room, from this chat or from Slack itself."""


def is_misdirected(state: ChatState, hook: Hook, channel: str) -> bool:
    """Return whether `channel` names a person or a direct room, and somebody else can read the hook's room."""
    channel = channel.strip()[:_CHANNEL_READ_MAX].encode(errors="replace").decode()
    if (room := ids.room_of(channel)) in state.directs.people:
        return room != hook.key
    if found := _PERSON_ID.fullmatch(channel):
        person = ids.account_of(state, found[1])
    elif channel != hook.room and (name := person_named(channel.removeprefix("<").encode())):
        person = state.accounts.resolve(name)
    else:
        return False
    return person is None or state.directs.key_of({hook.by, person.id}) != hook.key


async def warn_owner(services: Services, hook: Hook) -> None:
    """Tell the hook's creator, at most once a day, that it has published a direct message.

    The administrators are told if the hook was created without an account.
    """
    state = services.replica.state
    if state.level < STRICT_LEVEL:
        return  # A new hook would publish it too.
    accounts = state.accounts.by_id
    owners = [hook.by] if hook.by in accounts else [id for id, each in accounts.items() if each.is_admin]
    # The message is posted, so its sender must get no error. The next such payload tries again.
    with suppress(Problem):
        for owner in owners:
            text = "⚠️ " + Markdown(await load_catalog_for(state, owner)).t(
                "Webhook {id} got a message for one person, and posted it to {room}, where others can read it. Change"
                " {member} in the sending program, or replace the webhook: new ones refuse such messages.",
                id=str(hook.id),
                room=as_room(hook.room),
                member="`channel`",
            )
            sender = await sender_account(services)
            await post_once(services, {sender.id, owner}, encode_notice(services, sender, text), f"hook {hook.id}")
