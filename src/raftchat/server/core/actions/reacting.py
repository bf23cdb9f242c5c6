"""Reactions, which include votes and confirmations, and pins. Both are switches: repeating one changes nothing."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.conversation import commands, polls
from raftchat.chat.conversation.commands import Toggle
from raftchat.chat.conversation.confirmations import CONFIRMED, answer_emoji
from raftchat.chat.conversation.emoji_names import emoji_of, usual_form
from raftchat.chat.team.emoji import name_in
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.core.access.commits import outcome_of
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.announcements import admit_curating
from raftchat.server.core.actions.read_access import Message, find_message, stored_message
from raftchat.server.core.actions.writers import Writer, logged_in, principal_of
from raftchat.server.core.http.problems import Kind, Problem, declare, failed_change, refused_command
from raftchat.server.core.services.services import Services

declare("confirm_in_person", Kind(403, False, "Only people confirm a message. A bot or an assistant cannot."))


async def react(
    services: Services,
    writer: Writer,
    room: bytes,
    message_id: int,
    emoji: str,
    *,
    on: bool,
    is_exact: bool = True,
    by_assistant: bool = False,
) -> bool:
    """Add the writer's reaction to a message, or take it back. False: it was so already. Raises Problem.

    `is_exact`: whether the caller needs that result. If not, most reactions in a busy cluster skip the wait for current
    state, and may return True although the same reaction has just been made through another node.
    `by_assistant`: an AI assistant acts in the writer's name.
    """
    session = logged_in(writer)
    require_room(session, room)
    emoji = f":{name}:" if (name := name_in(emoji)) else emoji
    if not (commands.is_emoji(emoji) or await _is_teams(services, emoji, may_be_removed=not on)):
        raise Problem("emoji_invalid", "A reaction is one emoji: the character, or :name: for one of the team's.")
    reaction = commands.React(message_id, session.account.id, on, emoji := usual_form(emoji))
    may_confirm = not (by_assistant or session.account.is_bot)
    if not is_exact and _has_just_committed(services) and _passes_now(services, session, room, reaction, may_confirm):
        return await _switch(services, session, room, reaction)
    found = await find_message(services, writer, room, message_id)
    members = found.members if found else {}
    if "Confirm" in members and emoji == CONFIRMED and not may_confirm:
        raise Problem("confirm_in_person")
    poll, options, conversation = polls.poll_in(members), answer_emoji(members), services.replica.state.conversation
    if on and options and emoji not in options and not conversation.has_room_for(room, message_id, [*options, emoji]):
        raise refused_command("too_many_reactions")  # It would leave no room for a first vote or confirmation.
    reaction.replaces = polls.replaced_by(poll, emoji) if on else ()
    if poll and emoji in options:
        if poll.closed and not conversation.is_done(room, reaction):
            raise refused_command("poll_closed")
        reaction.open_at = services.replica.applied_index
    return await _toggle(services, session, room, found, reaction)


def _has_just_committed(services: Services) -> bool:
    """Whether the leader has committed an entry within the last heartbeat interval.

    If not, it may hang or be cut off, and a proposal would end as `outcome_unknown`. A read round waits for the next
    leader instead, and a quiet cluster has the time for it.
    """
    replica = services.replica
    return replica.log_time_ms - replica.state.applied_time_ms < services.config.heartbeat_interval_ms


def _passes_now(services: Services, session: Session, room: bytes, reaction: commands.React, may_confirm: bool) -> bool:
    """Whether the reaction can be proposed without a read round, although this worker's state may lag.

    Applying the entry checks the session, the room and the message again, but not a poll's rules. So votes need current
    state, and so does every answer that is given without an entry: a refusal, or that it was so already.
    """
    state = services.replica.state
    if not services.replica.caught_up or not services.visibility.sees(session, room):
        return False
    found = stored_message(services, room, reaction.id)
    if found is None or "Poll" in found.members or state.room_settings.is_archived(room):
        return False
    if "Confirm" in found.members and not (may_confirm and reaction.emoji == CONFIRMED):
        return False
    return not state.conversation.is_done(room, reaction)


async def _is_teams(services: Services, code: str, *, may_be_removed: bool) -> bool:
    if (name := name_in(code)) is None or emoji_of(name) is not None:
        return False
    if not may_be_removed and name not in services.replica.state.emoji.by_name:
        await services.wait_current()  # It may just have been added through another node.
    return may_be_removed or name in services.replica.state.emoji.by_name


async def pin(services: Services, writer: Writer, room: bytes, message_id: int, *, on: bool) -> bool:
    """Pin a message, or unpin it. False: it was so already. Raises Problem."""
    session = logged_in(writer)
    found = await find_message(services, writer, room, message_id)
    state, toggle = services.replica.state, commands.Pin(message_id, session.account.id, on)
    if found and not state.room_settings.is_archived(room) and not state.conversation.is_done(room, toggle):
        what = "pin message" if on else "unpin message"
        await admit_curating(services, writer, room, what, f"{room.decode()} {message_id}")
    return await _toggle(services, session, room, found, toggle)


async def _toggle(services: Services, session: Session, room: bytes, found: Message | None, toggle: Toggle) -> bool:
    if found is None:
        return _has_switched(toggle, "message_not_found")
    if services.replica.state.room_settings.is_archived(room):
        raise refused_command("room_archived")
    return not services.replica.state.conversation.is_done(room, toggle) and await _switch(
        services, session, room, toggle
    )


async def _switch(services: Services, session: Session, room: bytes, toggle: Toggle) -> bool:
    """Commit a checked reaction or pin. They are frequent, so they share batches with posts."""
    refusal = None

    def read_refusal(posted: Posted) -> None:
        nonlocal refusal
        refusal = services.replica.state.refusal(posted.id)

    toggle.session = session.account.id, session.id
    record = services.pack(*toggle.command(room), principal_of(services, session))
    outcome = await outcome_of(services.link.propose, record, read_refusal)
    if outcome is Failure.MESSAGE_NOT_FOUND:
        refusal = "message_not_found"
    elif isinstance(outcome, Failure):
        raise failed_change(outcome)
    return _has_switched(toggle, refusal)


def _has_switched(toggle: Toggle, refusal: str | None) -> bool:
    """Raise the Problem for a refusal, except that switching off succeeds even if there is no such message."""
    if refusal is not None and (toggle.on or refusal != "message_not_found"):
        raise refused_command(refusal)
    return refusal is None
