"""Hands a slash command to its bot, and carries out the answers: in the acknowledgement, or at `response_url`."""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress
from typing import Any

import orjson
from msgspec import convert
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Scope

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.bots.bot_passes import Pass
from raftchat.server.access.caller import Caller
from raftchat.server.access.identity import digest_of
from raftchat.server.access.respond import api_headers, json_response, text_headers
from raftchat.server.actions import bot_calls
from raftchat.server.actions.commanding import Use, show_to
from raftchat.server.actions.posting import post_converted
from raftchat.server.actions.writing import admit
from raftchat.server.feeds.ephemeral import EphemeralFeed
from raftchat.server.http.body import read_body
from raftchat.server.http.json_body import json_of
from raftchat.server.http.problems import Problem
from raftchat.server.services.fanout.hub import Sink, text_frame
from raftchat.server.services.services import Services
from raftchat.server.slack import ids
from raftchat.server.slack.calls import Call
from raftchat.server.slack.errors import SlackError, name_of
from raftchat.server.slack.methods.chat import thread_members
from raftchat.server.slack.shapes import Json, Shapes

log = logging.getLogger(__name__)

ANSWER_S = 5.0
"""Then the person is told that the bot has not acknowledged the command. Slack waits three seconds."""


def find_pass(services: Services, secret: str) -> tuple[Pass, Session] | None:
    state = services.replica.state
    return state.bot_passes.find(state, digest_of(secret.encode()).hex(), services.replica.log_time_ms)


class Commands:
    """Those that the sockets of one worker have sent."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._tasks: set[asyncio.Task[None]] = set()
        self._waiting: dict[tuple[int, str], asyncio.Future[Any]] = {}
        """By bot and envelope."""

    def take(self, socket: Sink, scope: Scope, shapes: Shapes, call: bot_calls.Call) -> None:
        task = asyncio.create_task(self._serve(socket, scope, shapes, convert(call, Use)))
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)

    def acknowledge(self, bot: int, envelope: str, payload: Any) -> None:
        if (waiting := self._waiting.get((bot, envelope))) is not None and not waiting.done():
            waiting.set_result(payload)

    async def _serve(self, socket: Sink, scope: Scope, shapes: Shapes, use: Use) -> None:
        services = self._services
        with suppress(Problem):
            await services.wait_applied(use.index)
        if (found := find_pass(services, use.secret)) is None:
            return
        (given, session), envelope = found, f"command-{use.index}"
        if not services.visibility.sees(session, room := given.room.encode()):
            return
        answered = self._waiting[given.bot, envelope] = asyncio.get_running_loop().create_future()
        frame = {"envelope_id": envelope, "type": "slash_commands", "accepts_response_payload": True}
        socket.write(text_frame(orjson.dumps(frame | {"payload": self._payload(shapes, given, use)})))
        try:
            payload = await asyncio.wait_for(answered, ANSWER_S)
            if payload and isinstance(payload, dict):
                await _reply(services, scope, use.secret, payload)
        except TimeoutError:
            notice = f"`{use.command}` got no answer in time. It may or may not have run."
            EphemeralFeed.of(services).show(given.person, room, session.account.name, notice, given.thread)
        except (Problem, SlackError) as error:
            # An acknowledgement gets no answer, so the bot cannot be told.
            if (name := name_of(error) if isinstance(error, Problem) else error.name) != "no_text":
                log.warning("A bot's answer to a command was refused", extra={"bot": session.account.name, "why": name})
                notice = f"The answer to `{use.command}` was refused: `{name}`."
                EphemeralFeed.of(services).show(given.person, room, session.account.name, notice, given.thread)
        finally:
            del self._waiting[given.bot, envelope]

    def _payload(self, shapes: Shapes, given: Pass, use: Use) -> Json:
        state, room = self._services.replica.state, given.room.encode()
        return {
            "token": "",
            "team_id": shapes.team,
            "team_domain": state.team.name or "raft-chat",
            "channel_id": ids.channel_id(state, room),
            "channel_name": "directmessage" if room in state.directs.people else given.room,
            "user_id": ids.user_id(given.person),
            "user_name": state.accounts.by_id[given.person].name,
            "command": use.command,
            "text": use.text,
            "api_app_id": ids.app_id(given.bot),
            "is_enterprise_install": "false",
            "response_url": f"{shapes.base_url}/slack/commands/{use.secret}",
            "trigger_id": f"{use.index}.{given.issued_ms}",
        }


async def answer_response_url(services: Services, request: Request, secret: str) -> Response:
    """As Slack's: `ok`, or the name of an error with a status that tells it."""
    await services.wait_current()
    try:
        _reply_pass(services, secret)  # Before the body, so that no stranger makes a worker hold one.
        payload = json_of(await read_body(request.scope, request.receive, services.config.hook_body_size_max_bytes))
        if not isinstance(payload, dict):
            raise SlackError("invalid_payload")
        await _reply(services, request.scope, secret, payload)
    except SlackError as error:
        return json_response(services, {"ok": False, "error": error.name}, 404 if error.name == "expired_url" else 400)
    except Problem as problem:
        headers = [header for header in problem.headers() if header[0] in (b"retry-after", b"connection")]
        return json_response(services, {"ok": False, "error": name_of(problem)}, problem.status, headers)
    return Response(b"ok", media_type="text/plain", headers=text_headers(api_headers(services)))


def _reply_pass(services: Services, secret: str) -> tuple[Pass, Session]:
    if (found := find_pass(services, secret)) is None or found[0].is_ticket:
        raise SlackError("expired_url")
    return found


async def _reply(services: Services, scope: Scope, secret: str, payload: Json) -> None:
    """With the bot's own rights. Raises Problem or SlackError."""
    given, session = _reply_pass(services, secret)
    writer, room = admit(services, Caller(session, scope.get("client"))), given.room.encode()
    call = Call(services, scope, "", writer, payload)
    await call.reach(room)
    text, mentioning = await call.content(room)
    if not text:
        if call.flag("delete_original"):
            return  # An ephemeral message cannot be taken back.
        raise SlackError("no_text")
    thread = thread_members(call, room) or ({"ReplyTo": given.thread, "ThreadOnly": True} if given.thread else {})
    if call.text("response_type") == "in_channel":
        await post_converted(services, writer, room, {"Message": text, **thread}, mentioning)
    elif (person := services.replica.state.accounts.by_id.get(given.person)) is not None:
        await show_to(services, writer, room, person, text, thread.get("ReplyTo", 0))
