"""Streamed answers (`chat.startStream`, `appendStream`, `stopStream`), `assistant.threads` and `agents.sessions`."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

from raftchat.server.core.actions.bot_interactions import NEW_THREAD
from raftchat.server.core.actions.editing import edit
from raftchat.server.core.actions.new_post import Draft
from raftchat.server.core.actions.read_access import thread_of
from raftchat.server.core.actions.streamed_answers import add_to_answer, give_hint, start_answer
from raftchat.server.core.actions.writers import logged_in_bot
from raftchat.server.core.feeds.answers import LINE_MAX, PROMPT_MAX, Hint, Prompt
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.answer_tails import AnswerTails
from raftchat.server.core.views.slack_ts import parent_of
from raftchat.server.drivers.slack.conversion import reading_of, to_message
from raftchat.server.drivers.slack.drafts import draft_of, payload_of
from raftchat.server.drivers.slack.errors import SlackError, invalid_argument
from raftchat.server.drivers.slack.methods.chat import (
    answer_of,
    destination,
    reply_of,
    served_message,
    share_linked,
)
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call, method
from raftchat.slack_text.elements import objects_in
from raftchat.slack_text.layout import label_of
from raftchat.slack_text.markdown import finished, joined, literal
from raftchat.slack_text.mrkdwn import from_markdown, string_of

_ERRORS = {"not_author": "message_not_owned_by_app"}
_PROMPTS_MAX, _LOADING_MAX = 4, 10
_SESSION_STATUSES = {"active": "", "processing": "is working…", "suspended": "", "closed": ""}
"""For each status of an agent's session, the text that the page shows after the bot's name."""


@method("chat.startStream", writes=True)
async def _start(call: Call) -> Json:
    room = await destination(call, call.text("channel", required=True))
    reply, text = reply_of(call, room), await _piece(call, room)
    posted = await start_answer(call.services, call.writer, room, reply, text, call.idempotency_key())
    await call.services.wait_applied(posted.id)
    await _show_tasks(call, room, posted.id)
    return answer_of(call, room, posted.id)


@method("chat.appendStream", writes=True, counts=False, errors=_ERRORS)
async def _append(call: Call) -> Json:
    room, id = await call.message()
    await add_to_answer(call.services, call.writer, room, id, await _piece(call, room, id), call.idempotency_key())
    await _show_tasks(call, room, id)
    return {"channel": call.text("channel"), "ts": call.text("ts")}


@method("chat.stopStream", writes=True, counts=False, errors=_ERRORS)
async def _stop(call: Call) -> Json:
    room, id = await call.message()
    if (payload := payload_of(call))["attachments"]:
        call.warn("attachments_ignored", "A streamed answer can end with blocks, but not with attachments.")
    below = await draft_of(call, room, payload | {"text": "", "markdown_text": "", "attachments": []}, is_strict=True)
    last: Draft | None = None
    has_layout, piece = "Layout" in below.members, await _piece(call, room, id)

    async def finish(text: str) -> Draft:
        nonlocal last
        whole = {"markdown_text": joined((text + piece, "" if has_layout else below.text), "\n\n")}
        markdown, mentioning = await to_message(call.services, call.session, room, whole)
        return (last := Draft(markdown, mentioning, {**below.members, "Fallback": False}))

    # `finish` adds the last piece, so that one which is too long is shortened and still ends the answer.
    await add_to_answer(call.services, call.writer, room, id, "", call.idempotency_key(), finish)
    if last is None:  # The key of the call that ended it is not stored, so this one may or may not be its repeat.
        call.warn("message_not_in_streaming_state", "The answer had already ended, so this call changed nothing.")
    else:
        await share_linked(call, room, id, last)
    return answer_of(call, room, id)


@method("assistant.threads.setStatus", writes=True)
async def _set_status(call: Call) -> Json:
    given = call.arguments.get("loading_messages")
    loading = call.array("loading_messages") if str(given).startswith("[") else call.words("loading_messages")
    if len(loading) > _LOADING_MAX:
        raise invalid_argument(f"no more than {_LOADING_MAX} items allowed [json-pointer:/loading_messages]")
    await _hint(call, *await _thread(call), status=_line(call.text("status")), loading=[*map(_line, loading)])
    return {}


@method("assistant.threads.setSuggestedPrompts", writes=True)
async def _set_prompts(call: Call) -> Json:
    given = call.array("prompts")
    prompts = [Prompt(_line(each.get("title")), string_of(each.get("message"))) for each in objects_in(given)]
    if len(prompts) < len(given) or len(prompts) > _PROMPTS_MAX:
        raise invalid_argument(f"must provide at most {_PROMPTS_MAX} objects [json-pointer:/prompts]")
    if not all(prompt.label and 0 < len(prompt.text) <= PROMPT_MAX for prompt in prompts):
        raise invalid_argument(
            f"each needs a title, and a message of at most {PROMPT_MAX} characters [json-pointer:/prompts]"
        )
    await _hint(call, *await _thread(call), title=_line(call.text("title")), prompts=prompts)
    return {}


@method("assistant.threads.setTitle", writes=True)
async def _set_title(call: Call) -> Json:
    await _rename_session(call)
    return {}


@method("agents.sessions.setStatus", writes=True)
async def _set_session_status(call: Call) -> Json:
    """Show an agent's status in a thread.

    A session is its thread, and is not stored. As at Slack, `title` does not replace an earlier one.
    """
    (room, thread), title = await _thread(call), _line(call.text("title"))
    if (status := call.text("status", required=True)) not in _SESSION_STATUSES:
        raise invalid_argument(f"must be one of {', '.join(_SESSION_STATUSES)} [json-pointer:/status]")
    await _hint(call, room, thread, status=_SESSION_STATUSES[status], loading=[])
    if title:
        await _retitle(call, room, thread, title, replaces=False)
    return {"status": status, "agent_status": status}


@method("agents.sessions.rename", writes=True)
async def _rename_session(call: Call) -> Json:
    logged_in_bot(call.writer)
    title = _line(call.text("title", required=True))
    await _retitle(call, *await _thread(call), title, replaces=True)
    return {"title": title}


async def _retitle(call: Call, room: bytes, thread: int, title: str, *, replaces: bool) -> None:
    """Make `title` the text of the thread's first message. If a person wrote that message, it stays the title."""

    async def read_draft() -> Draft:
        return Draft(literal(title))

    first = served_message(call, room, thread)
    if first is not None and "Assistant" in first and (replaces or first["Message"] == NEW_THREAD):
        await edit(call.services, call.writer, room, thread, read_draft)


async def _thread(call: Call) -> tuple[bytes, int]:
    """The room, and a live message of the thread: its first, if it can be. 0 without `thread_ts`."""
    call.require_invited(room := await call.room("channel_id"))
    if not (ts := call.text("thread_ts")):
        return room, 0
    if (parent := parent_of(call.services.replica, room, ts)) is None:
        raise SlackError("invalid_thread_ts")
    return room, parent


async def _hint(call: Call, room: bytes, thread: int, **members: Any) -> None:
    hint = Hint(room.decode(), call.session.account.name, thread=thread, **members)
    await give_hint(call.services, call.writer, room, hint)


def _line(text: Any) -> str:
    return " ".join(label_of(text).split())[:LINE_MAX]


async def _piece(call: Call, room: bytes, id: int = 0) -> str:
    """A name of an emoji is seldom in one piece, so these are converted at the end."""
    services, texts = call.services, [call.text("markdown_text")]
    before = AnswerTails.of(services).text(id) if id in services.replica.state.answers.open else ""
    for chunk in objects_in(call.array("chunks")):
        if chunk.get("type") == "markdown_text":
            texts.append(string_of(chunk.get("text")))
        elif chunk.get("type") == "blocks":
            markdown, _ = await to_message(services, call.session, room, {"blocks": chunk.get("blocks")})
            texts.append(f"\n\n{markdown}\n\n")
        elif not (next(filter(None, reversed(texts)), before) or "\n").endswith("\n"):
            texts.append("\n\n")  # At Slack a step stands between two texts.
    text = string_of("".join(texts))
    if any(mark in each for each in (before, text) for mark in ("`", "~~~")):
        return finished(text)  # Code may span several pieces. The end converts what lies outside it.
    return finished(from_markdown(text, reading_of(services, call.session, room, text), emoji_too=False))


async def _show_tasks(call: Call, room: bytes, id: int) -> None:
    """Steps of a plan are shown as the status, and are not kept."""
    steps = [each for each in objects_in(call.array("chunks")) if each.get("type") in ("task_update", "plan_update")]
    if steps:
        step = next((each for each in reversed(steps) if each.get("status") == "in_progress"), steps[-1])
        is_done = step.get("status") in ("complete", "error")
        thread = thread_of(call.services, room, id)
        with suppress(Problem):  # The piece was added, so the call must not fail.
            await _hint(
                call,
                room,
                0 if thread == id else id,
                status="" if is_done else _line(step.get("title")),
                loading=[],
            )
