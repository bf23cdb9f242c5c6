"""Reactions, which include the votes in polls, and pins. Both are switches, so repeating one changes nothing."""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import bind_to_session
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.commands import Command
from raftchat.chat.conversation import commands, polls
from raftchat.chat.team.emoji import name_in
from raftchat.ipc.outcome import Failure, Posted
from raftchat.server.core.access.commits import outcome_of
from raftchat.server.core.access.rights import require_room
from raftchat.server.core.actions.read_access import Message, find_message
from raftchat.server.core.actions.writing import Writer, logged_in, principal_of
from raftchat.server.core.http.problems import Problem, failed_change, refused_command
from raftchat.server.core.services.services import Services
from raftchat.slack_text.emoji_names import emoji_of, usual_form


async def react(services: Services, writer: Writer, room: bytes, message_id: int, emoji: str, *, on: bool) -> bool:
    """Add the writer's reaction to a message, or take it back. False: it was so already. Raises Problem."""
    session = logged_in(writer)
    require_room(session, room)
    emoji = f":{name}:" if (name := name_in(emoji)) else emoji
    if not (commands.is_emoji(emoji) or await _is_teams(services, emoji, may_be_removed=not on)):
        raise Problem("emoji_invalid", "A reaction is one emoji: the character, or :name: for one of the team's.")
    found = await find_message(services, writer, room, message_id, level=commands.LEVEL)
    emoji, poll = usual_form(emoji), polls.poll_in(found.members) if found else None
    options, conversation = polls.option_emoji(poll), services.replica.state.conversation
    if on and options and emoji not in options and not conversation.has_room_for(room, message_id, [*options, emoji]):
        raise refused_command("too_many_reactions")  # It would leave no room for an option's first vote.
    reaction = commands.React(message_id, session.account.id, on, emoji, polls.replaced_by(poll, emoji) if on else ())
    if poll and emoji in options:
        if poll.closed and not conversation.is_done(room, reaction):
            raise refused_command("poll_closed")
        if services.replica.state.level >= polls.CLOSING_LEVEL:
            reaction.open_at = services.replica.applied_index
    return await _toggle(services, session, found, reaction.command(room))


async def _is_teams(services: Services, code: str, *, may_be_removed: bool) -> bool:
    if (name := name_in(code)) is None or emoji_of(name) is not None:
        return False
    if not may_be_removed and name not in services.replica.state.emoji.by_name:
        await services.wait_current()  # It may just have been added through another node.
    return may_be_removed or name in services.replica.state.emoji.by_name


async def pin(services: Services, writer: Writer, room: bytes, message_id: int, *, on: bool) -> bool:
    """Pin a message, or unpin it. False: it was so already. Raises Problem."""
    session = logged_in(writer)
    found = await find_message(services, writer, room, message_id, level=commands.LEVEL)
    return await _toggle(services, session, found, commands.pin(room, message_id, session.account.id, on))


async def _toggle(services: Services, session: Session, found: Message | None, command: Command) -> bool:
    """Switching off succeeds even if there is no such message."""
    room, toggle = command.key, commands.parse_toggle(command)
    refusal = None
    if found is None:
        refusal = "message_not_found"
    elif services.replica.state.room_settings.is_archived(room):
        refusal = "room_archived"
    elif services.replica.state.conversation.is_done(room, toggle):
        return False
    else:
        refusal = await _commit(services, session, command)
    if refusal is not None and (toggle.on or refusal != "message_not_found"):
        raise refused_command(refusal)
    return refusal is None


async def _commit(services: Services, session: Session, command: Command) -> str | None:
    """Why the command had no effect, if so. Reactions are frequent, so they share batches with posts."""
    refusal = None

    def read_refusal(posted: Posted) -> None:
        nonlocal refusal
        refusal = services.replica.state.refusal(posted.id)

    bound = bind_to_session(command, session.account.id, session.id)
    record = services.pack(*bound, principal_of(services, session))
    outcome = await outcome_of(services.link.propose, record, read_refusal)
    if outcome is Failure.MESSAGE_NOT_FOUND:
        return "message_not_found"
    if isinstance(outcome, Failure):
        raise failed_change(outcome)
    return refusal
