"""A bot's streamed answers, and the hints that it gives meanwhile. `chat/bots/answers.py` says how these are stored."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress

from msgspec.structs import replace

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.answers import ENDED, INTERRUPTED, OPEN, AddText, Answer
from raftchat.ipc.outcome import Posted
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.editing import edit_command
from raftchat.server.core.actions.message_fields import require_text
from raftchat.server.core.actions.new_post import Draft, NewPost, Reply
from raftchat.server.core.actions.read_access import (
    message_not_found,
    reach_message,
    reach_room,
    stored_message,
    thread_of,
)
from raftchat.server.core.actions.writers import Writer, logged_in_bot, principal_of
from raftchat.server.core.feeds.answers import AnswersFeed, Hint
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.answer_tails import AnswerTails, Tail, TailLost
from raftchat.server.core.services.services import Services

OPEN_MAX = 100
"""Of one bot."""
_CHECKPOINT_BYTES = 512
"""An entry costs about 100 bytes besides its text."""
_PIECES_KEPT = 8
_PLACEHOLDER = "…"
_END_ATTEMPTS = 3
_END_PAUSE_S = 0.5

declare("answer_ended", Kind(409, False, "That message is no streamed answer, or the answer has ended."))
declare("too_many_answers", Kind(409, False, f"This bot has {OPEN_MAX} open answers. End one first."))

Finish = Callable[[str], Awaitable[Draft]]
"""Makes the message from the whole text."""


async def start_answer(
    services: Services, writer: Writer, room: bytes, reply: Reply | None, text: str, key: bytes | None
) -> Posted:
    """Post a bot's streamed answer. `text` is its first piece, which may be empty. Raises Problem."""
    bot = logged_in_bot(writer).account.id
    await reach_room(services, writer, room)
    if sum(answer.bot == bot for answer in services.replica.state.answers.open.values()) >= OPEN_MAX:
        raise Problem("too_many_answers")
    if reply is not None and services.replica.state.moves.redirect(room, reply.parent) is not None:
        # Do not follow the move, because the answer's further pieces would still name the old room.
        raise Problem("thread_moved", posting.REPLY_THERE)
    _require_fit(services, text)
    new = NewPost(Draft(_shown(text), members={"Streaming": OPEN}), reply)
    posted = await posting.post(services, writer, room, new, key)
    try:
        await AnswerTails.of(services).begin(posted.id, Tail(text))
    except Problem:  # The message exists, so only a key makes a repeat safe.
        raise _outcome_unknown(key) from None
    return posted


async def add_to_answer(
    services: Services, writer: Writer, room: bytes, id: int, text: str, key: bytes | None, finish: Finish | None = None
) -> None:
    """Add a piece, which may be empty. With `finish` it is the last. On return a majority has it. Raises Problem."""
    session = logged_in_bot(writer)
    found = await reach_message(services, writer, room, id)
    if not found.is_by(session.account):
        raise Problem("not_author", "Only the bot that began an answer continues it.")
    if finish and key and found.members.get("Streaming") == ENDED and found.text.endswith(text):
        return  # A repeat.
    posting.require_may_post(services, session, room, found.members.get("Thread", 0))
    name = (key or services.random_bytes(8)).hex()

    async def extended(tail: Tail) -> Tail:
        await services.wait_applied(tail.index)
        logged = _open(services, id).text
        if name in tail.pieces or (finish and tail.ending == ENDED):
            return tail
        if tail.ending:
            raise Problem("answer_ended")
        rest = tail.text[len(logged) - tail.offset :] + text
        _require_fit(services, logged + rest)
        pieces = (*tail.pieces, name)[-_PIECES_KEPT:]
        return Tail(rest, len(logged), services.replica.applied_index, pieces, ENDED if finish else "")

    _open(services, id)
    try:
        tail = await AnswerTails.of(services).change(id, extended)
    except TailLost as lost:
        await _interrupt(services, id, lost.newest)
        raise Problem(
            "answer_ended", "It has ended: most nodes have restarted or failed since its last piece."
        ) from None
    except Problem as problem:
        raise _outcome_unknown(key) if problem.code == "outcome_unknown" else problem from None
    if finish:
        await _end(services, session, id, await finish(_whole(services, id, tail)), ENDED)
    elif len(tail.text.encode()) >= _CHECKPOINT_BYTES and _is_unlogged(services, id, tail):
        with suppress(Problem):  # The piece is safe, and the next one tries again.
            await commit_change(services, AddText(id, tail.offset, tail.text).command(room))


async def abandon_answer(services: Services, id: int) -> None:
    """End an answer that nobody continues, with the text that it has. Raises Problem."""

    async def closed(tail: Tail) -> Tail:
        await services.wait_applied(tail.index)
        return replace(tail, ending=tail.ending or INTERRUPTED)

    try:
        await _interrupt(services, id, await AnswerTails.of(services).change(id, closed))
    except TailLost as lost:
        await _interrupt(services, id, lost.newest)


async def give_hint(services: Services, writer: Writer, room: bytes, hint: Hint) -> None:
    """Show it to those who have the room open. `hint.thread` may be any message of a thread. Raises Problem."""
    session = logged_in_bot(writer)
    await reach_room(services, writer, room)
    thread = thread_of(services, room, hint.thread)
    if hint.thread and not thread:
        raise message_not_found(room, hint.thread)
    posting.require_may_post(services, session, room, thread)
    AnswersFeed.of(services).hint(replace(hint, thread=thread))


async def _interrupt(services: Services, id: int, tail: Tail | None) -> None:
    await services.wait_applied(tail.index if tail else 0)
    _open(services, id)
    await _end(services, None, id, Draft(AnswerTails.of(services).text(id, tail)), INTERRUPTED)


def _outcome_unknown(key: bytes | None) -> Problem:
    return Problem("outcome_unknown", kind="outcome_unknown_keyed" if key else "outcome_unknown")


def _open(services: Services, id: int) -> Answer:
    if (answer := services.replica.state.answers.open.get(id)) is None:
        raise Problem("answer_ended")
    return answer


def _whole(services: Services, id: int, tail: Tail) -> str:
    return _open(services, id).text[: tail.offset] + tail.text


def _is_unlogged(services: Services, id: int, tail: Tail) -> bool:
    """Not after a repeated piece, nor once the answer has ended."""
    answer = services.replica.state.answers.open.get(id)
    return answer is not None and len(answer.text) < tail.offset + len(tail.text)


def _shown(text: str) -> str:
    return text if text.strip() else _PLACEHOLDER


def _require_fit(services: Services, text: str) -> None:
    require_text(services, text if text.strip() else "." * (len(text) or 1))


async def _end(services: Services, session: Session | None, id: int, draft: Draft, ending: str) -> None:
    """Only the first such edit has an effect, so it is safe to repeat. Slack's clients would not repeat it."""
    for attempts_left in reversed(range(_END_ATTEMPTS)):
        if (answer := services.replica.state.answers.open.get(id)) is None:
            return
        if (found := stored_message(services, answer.key, id)) is None:
            return
        last = Draft(
            draft.text if draft.text.strip() else found.text, draft.mentioning, {**draft.members, "Streaming": ending}
        )
        try:
            command = edit_command(services, session, answer.key, found, answer.bot, last)
            principal = b"" if session is None else principal_of(services, session)
            await commit_change(services, command, principal=principal)
            return
        except Problem as problem:
            if not (attempts_left and (problem.retryable or problem.code == "outcome_unknown")):
                raise
        await asyncio.sleep(_END_PAUSE_S)
