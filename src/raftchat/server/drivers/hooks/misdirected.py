"""Refuses a Slack payload whose `channel` names a person or a private room: a hook posts only to its own room.

Senders seldom look at the answer, so the hook's creator is told too. Any other `channel` is ignored, as at Slack.
"""

from __future__ import annotations

import re
from contextlib import suppress

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.conversation.escaping import as_room
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.state import ChatState
from raftchat.server.core.actions.system_account import encode_notice, post_once, sender_account
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.room_addresses import person_named, rooms_titled
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import Markdown, load_catalog_for
from raftchat.server.drivers.slack import ids
from raftchat.slack_text.mrkdwn import string_of

_CHANNELS_READ_MAX = 20
_CHANNEL_READ_MAX = 1000
"""In characters. No name or ID is longer."""
_PERSON_ID = re.compile(r"(?:<@|@)?([UWD]0[0-9A-Z]{7,})(?:\|.*)?>?")
"""The ID of a user or of a direct room, from this chat or from Slack itself."""


async def refuse_misdirected(services: Services, hook: Hook, given: object) -> None:
    """`given`: a channel, or a list of them. Raises Problem `channel_is_person`, `channel_is_private`."""
    for each in given[:_CHANNELS_READ_MAX] if isinstance(given, list) else [given]:
        channel = string_of(each).strip()[:_CHANNEL_READ_MAX].encode(errors="replace").decode()
        if channel and (code := _refusal(services.replica.state, hook, channel)):
            await _warn_owner(services, hook)
            raise Problem(code)


def _refusal(state: ChatState, hook: Hook, channel: str) -> str | None:
    name = channel.removeprefix("#")
    spellings = (ids.room_of(channel) or b"", channel.encode(), name.encode(), name.lower().encode())
    room = next((key for key in spellings if key == hook.key or state.is_listed(key)), None)
    if not name or room == hook.key:
        return None
    if room in state.directs.people:
        return "channel_is_person"
    if found := _PERSON_ID.fullmatch(channel):
        return _person_refusal(state, hook, ids.account_of(state, found[1]))
    if person := person_named(channel.removeprefix("<").encode()):
        return _person_refusal(state, hook, state.accounts.resolve(person))
    rooms = [room] if room else rooms_titled(state, name) + _private_in_any_case(state, name)
    if not rooms and (account := state.accounts.resolve(channel)) and not account.is_bot:
        return _person_refusal(state, hook, account)
    is_private = any(key in state.access.rooms and not state.trash.holds_public(key) for key in rooms)
    is_own = any(key.decode() in (hook.room, *hook.former_rooms) for key in rooms)
    return "channel_is_private" if is_private and not is_own else None


def _private_in_any_case(state: ChatState, name: str) -> list[bytes]:
    """Senders made for Slack write names in lower case."""
    wanted = name.encode().lower()
    return [key for key in state.access.rooms if key.lower() == wanted]


def _person_refusal(state: ChatState, hook: Hook, person: Account | None) -> str | None:
    is_their_room = person is not None and state.directs.key_of({hook.by, person.id}) == hook.key
    return None if is_their_room else "channel_is_person"


async def _warn_owner(services: Services, hook: Hook) -> None:
    """Tell the hook's creator at most once a day, or the administrators if it was created without an account."""
    state = services.replica.state
    accounts = state.accounts.by_id
    owners = [hook.by] if hook.by in accounts else [id for id, each in accounts.items() if each.is_admin]
    # The sender must get the refusal, and no other error. The next such payload tries again.
    with suppress(Problem):
        for owner in owners:
            text = "⚠️ " + Markdown(await load_catalog_for(state, owner)).t(
                "Webhook {id} refused a message for a person or a private room, because it posts only to {room}. Change"
                " {member} in the sending program, or give it a webhook of the right room.",
                id=str(hook.id),
                room=as_room(hook.room),
                member="`channel`",
            )
            sender = await sender_account(services)
            await post_once(services, {sender.id, owner}, encode_notice(sender, text), f"hook {hook.id}")
