"""Listing who has not confirmed a message or voted in a poll, and reminding them."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.conversation.confirmations import answer_emoji
from raftchat.chat.conversation.nudges import PER_DAY_MAX, Begin
from raftchat.chat.conversation.polls import poll_in
from raftchat.chat.rooms.settings import may_announce
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.actions.asked import Question
from raftchat.server.core.actions.editing import is_author
from raftchat.server.core.actions.read_access import Consistency, reach_message
from raftchat.server.core.actions.scheduling import require_reminders
from raftchat.server.core.actions.writers import Writer, logged_in
from raftchat.server.core.http.problems import Kind, Problem, declare, refused_command
from raftchat.server.core.services.services import Services

declare("nothing_asked", Kind(409, False, "This message is no poll, and does not ask for confirmation."))
declare(
    "not_asker",
    Kind(403, False, "Only a message's author, its room's owners and administrators see who is missing, and remind."),
)
declare("reminded_recently", Kind(409, False, "They were reminded of this message less than an hour ago."))
declare(
    "reminded_too_often",
    Kind(409, False, "An account can remind people {max} times in 24 hours. Try again later.", max=PER_DAY_MAX),
)


class Answers(NamedTuple):
    asked: int
    missing: list[str]
    """The names of those who have not answered, sorted."""


async def list_missing(
    services: Services, caller: Caller, room: bytes, message_id: int, consistency: Consistency | None = None
) -> Answers:
    """Return how many people a message asks, and who has not answered. Raises Problem."""
    question = await _own_question(services, caller, room, message_id, consistency)
    asked = await question.asked()
    return Answers(len(asked), sorted((each.name for each in question.missing_among(asked)), key=str.casefold))


async def remind_missing(services: Services, writer: Writer, room: bytes, message_id: int) -> int:
    """Have the cluster remind those who have not answered, and return their number. Raises Problem."""
    session = logged_in(writer)
    require_reminders(services)
    question = await _own_question(services, writer, room, message_id)
    if (poll := poll_in(question.message.members)) and poll.closed:
        raise refused_command("poll_closed")
    count = sum(each.id != session.account.id for each in question.missing_among(await question.asked()))
    if count:
        begin = Begin(message_id, session.account.id, is_author(services, session, question.message))
        await commit_account_change(services, session, begin.command(room))
    return count


async def _own_question(
    services: Services, caller: Caller, room: bytes, message_id: int, consistency: Consistency | None = None
) -> Question:
    """Return a message that asks for answers, if the caller wrote it or manages its room. Raises Problem."""
    session = logged_in(caller)
    found = await reach_message(services, caller, room, message_id, consistency)
    if not answer_emoji(found.members):
        raise Problem("nothing_asked")
    # A token for some rooms has none of its account's rights to manage.
    manages = session.rooms is None and may_announce(services.replica.state, room, session.account)
    if not (manages or is_author(services, session, found)):
        raise Problem("not_asker")
    return Question(services, room, found, services.visibility.people(session))
