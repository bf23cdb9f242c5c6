"""A bot's answers to a command or a click: at `response_url`, or in its acknowledgement."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Scope

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_passes import Pass
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.identity import digest_of
from raftchat.server.core.access.respond import api_headers, json_response, text_headers
from raftchat.server.core.actions.editing import delete
from raftchat.server.core.actions.new_post import NewPost, reply_to
from raftchat.server.core.actions.posting import post
from raftchat.server.core.actions.read_access import stored_message
from raftchat.server.core.actions.slash_commands import EPHEMERAL, show_to
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.feeds.interactions import InteractionsFeed
from raftchat.server.core.http.body import read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack.drafts import linked_files, payload_of, required_draft
from raftchat.server.drivers.slack.errors import SlackError, name_of
from raftchat.server.drivers.slack.methods.chat import reply_of, update
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import Call


def find_pass(services: Services, secret: str) -> tuple[Pass, Session] | None:
    state = services.replica.state
    return state.bot_passes.find(state, digest_of(secret.encode()).hex(), services.replica.log_time_ms)


async def answer_response_url(services: Services, request: Request, name: str) -> Response:
    """As Slack's: `ok`, or the name of an error with a status that tells it."""
    await services.wait_current()
    try:
        _reply_pass(services, name)  # Before the body, so that no stranger makes a worker hold one.
        payload = json_of(await read_body(request.scope, request.receive, services.config.hook_body_size_max_bytes))
        if not isinstance(payload, dict):
            raise SlackError("invalid_payload")
        await respond(services, request.scope, name, payload)
    except SlackError as error:
        return json_response(services, {"ok": False, "error": error.name}, 404 if error.name == "expired_url" else 400)
    except Problem as problem:
        headers = [header for header in problem.headers() if header[0] in (b"retry-after", b"connection")]
        return json_response(services, {"ok": False, "error": name_of(problem)}, problem.status, headers)
    # opsdroid fails on any type but this one and JSON.
    return Response(b"ok", media_type="text/html", headers=text_headers(api_headers(services)))


async def respond(services: Services, scope: Scope, name: str, payload: Json) -> None:
    """Act on a bot's answer with the bot's own rights.

    `name`: the secret of a pass. Raises Problem or SlackError.
    """
    given, session = _reply_pass(services, name)
    try:
        call = Call(services, scope, "", admit(services, Caller(session, scope.get("client"))), payload)
        call.refuse_dropped_restriction()
        await _respond(call, given, name)
    except (Problem, SlackError) as error:
        BotRefusals.of(services).note(session, "response_url", name_of(error), error.detail)
        raise


def _reply_pass(services: Services, name: str) -> tuple[Pass, Session]:
    if (found := find_pass(services, name)) is None or found[0].is_ticket:
        raise SlackError("expired_url")
    return found


async def _respond(call: Call, given: Pass, name: str) -> None:
    services, room, (secret, _, original) = call.services, await call.reach(given.room.encode()), name.partition(".")
    message_id = whole_number(original)
    # The answers to one command share an ID, so that a later one can replace the one before.
    ephemeral = original[1:] if original.startswith(EPHEMERAL) else digest_of(secret.encode())[:8].hex()
    deletes = call.flag("delete_original")
    replaces = not deletes and call.flag("replace_original", default=bool(original))
    if deletes:
        await _withdraw(call, given, message_id, ephemeral)
        if not any(call.arguments.get(member) for member in ("text", "markdown_text", "blocks", "attachments")):
            return
    if replaces and message_id and stored_message(services, room, message_id) is not None:
        await update(call, room, message_id, is_whole=True)
        return
    draft = await required_draft(call, room, payload_of(call))
    reply = reply_of(call, room) or reply_to(given.thread, thread_only=bool(given.thread))
    if call.text("response_type") == "in_channel":
        await post(services, call.writer, room, NewPost(draft, reply, files=linked_files(call, room, draft)))
    elif (person := services.replica.state.accounts.by_id.get(given.person)) is not None:
        id = ephemeral if replaces or not original else ""
        await show_to(
            services, call.writer, room, person, draft, reply.parent if reply else 0, id=id, replaces=replaces
        )


async def _withdraw(call: Call, given: Pass, message_id: int | None, ephemeral: str) -> None:
    if message_id:
        await delete(call.services, call.writer, given.room.encode(), message_id)
    else:
        InteractionsFeed.of(call.services).withdraw(given.person, ephemeral)
