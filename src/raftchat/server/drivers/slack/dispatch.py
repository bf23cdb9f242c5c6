"""Answers `/slack/api/{method}`: reads the arguments and the token, calls the method, and names its errors.

Errors are 200 with `"ok":false`. Only those for which a later try may succeed keep their status and `Retry-After`,
which is how Slack's clients know when to try again.
"""

from __future__ import annotations

import asyncio
import logging
import re
from collections.abc import AsyncGenerator
from urllib.parse import parse_qsl

from starlette.formparsers import MultiPartException, MultiPartParser
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.identity import (
    SESSION,
    Credential,
    caller_of,
    digest_of,
    identify,
    require_current,
    session_of,
)
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.writers import admit, admit_piece
from raftchat.server.core.http.body import ClientGone, read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers
from raftchat.server.core.services.bot_refusals import BotRefusals
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.slack import methods  # noqa: F401  It declares them.
from raftchat.server.drivers.slack.errors import SlackError, name_of
from raftchat.server.drivers.slack.shapes import Json
from raftchat.server.drivers.slack.web_api import METHODS, Call

log = logging.getLogger(__name__)

_FIELDS_MAX = 100
_FORM_GROWTH = 3
"""Percent-encoding makes a text up to three times as long."""
_TAKE_MESSAGES = ("chat.postMessage", "chat.update", "chat.postEphemeral", "chat.scheduleMessage")
_CALLER = "raftchat.slack_caller"
"""Key in the scope: the session of the token, also before it is checked."""
_READING = """channels:history channels:read dnd:read emoji:read files:read groups:history groups:read im:history
im:read mpim:history mpim:read pins:read reactions:read team:read usergroups:read users:read"""
_WRITING = """channels:join channels:manage chat:write files:write groups:write im:write mpim:write pins:write
reactions:write"""
_NAME = re.compile(r"[A-Za-z0-9_.]{1,80}")
_UNKNOWN_MAX = 200
"""Names that one worker logs. Slack has about as many methods outside its administration."""


async def answer(services: Services, request: Request, name: str, unknown: set[str]) -> Response:
    """`unknown`: the names that this worker has logged as unknown."""
    method, scope = METHODS.get(name), request.scope

    def refusal(error: str, detail: str) -> Json:
        BotRefusals.of(services).note(scope.get(_CALLER), name, error, detail)
        return _failure(error, detail)

    try:
        members = await _call(services, request, name, unknown)
        return json_response(services, {"ok": True, **members}, headers=_scopes(services, session_of(scope)))
    except SlackError as error:
        return json_response(services, refusal(error.name, error.detail))
    except Problem as problem:
        services.faults.note_if_unexpected("answering a request", problem)
        if problem.status < 500:
            services.counters.requests_refused += 1
        status = 429 if problem.status == 429 else 503 if problem.retryable and problem.status > 500 else 200
        headers = [header for header in problem.headers() if header[0] in (b"retry-after", b"connection")]
        error_name = (method and method.errors.get(problem.code)) or name_of(problem)
        return json_response(services, refusal(error_name, problem.detail), status, headers)
    except ClientGone:
        raise
    except Exception as error:
        services.faults.note("answering a request", error, method=request.method, path=request.scope["path"])
        return json_response(services, refusal("fatal_error", "The server's log has the details."))


async def _call(services: Services, request: Request, name: str, unknown: set[str]) -> Json:
    scope, method = request.scope, METHODS.get(name)
    arguments = await _arguments(services, request, await _body_limit(services, request, name))
    token = _token(request, arguments)
    arguments = _fields(scope["query_string"]) | arguments  # Not the token: proxies log a query.
    scope[_CALLER] = _bot_of(services, token)
    if name == "api.test":
        return _echo(arguments)
    if method is None:
        await _log_unknown(services, name, token, unknown)
        raise SlackError("unknown_method", "docs/programs/slack-bots.md of raft-chat lists the methods that it has.")
    if not token:
        raise SlackError("not_authed")
    await services.wait_started(to_change=method.writes)
    if not method.writes:
        await services.wait_current()
    if method.own_token:
        return await method.handler(Call(services, scope, token, caller_of(scope), arguments))
    if token.startswith("xapp-"):
        raise SlackError("not_allowed_token_type")
    scope[SESSION] = session = await identify(services, _credential(token), to_change=method.writes)
    caller = caller_of(scope)
    if method.writes:
        caller = admit(services, caller) if method.counts else admit_piece(caller)
    call = Call(services, scope, token, caller, arguments)
    if method.writes:
        call.refuse_dropped_restriction(*method.restrictions)
    members = await method.handler(call)
    if not method.writes:
        require_current(services, session)
    if not call.warnings:
        return members
    for warning, detail in call.warnings.items():
        BotRefusals.of(services).note(session, name, f"{warning} (warning)", detail)
    about = {"warnings": [*call.warnings], "messages": [f"[WARN] {detail}" for detail in call.warnings.values()]}
    return members | {"warning": ",".join(call.warnings), "response_metadata": about}


def _bot_of(services: Services, token: str) -> Session | None:
    """Only to tell its author of a refusal. It grants nothing."""
    state, digest = services.replica.state, digest_of(token.encode())
    return bot.session if (bot := state.bots.by_app_token(digest)) else state.accounts.sessions.get(digest)


def _echo(arguments: Json) -> Json:
    """`api.test`, the one method that needs no token."""
    if error := arguments.get("error"):
        raise SlackError(str(error)[:100])
    return {
        "args": {
            name: value for name, value in arguments.items() if name != "token" and not isinstance(value, list | dict)
        }
    }


def _scopes(services: Services, session: Session | None) -> Headers:
    """Tokens have no scopes here. Some frameworks choose what to do by these, so they say what the token can do."""
    if session is None:
        return []
    options = services.replica.state.bots.options_of(session.account.id)
    scopes = _READING + ("" if session.read_only else f" {_WRITING}")
    scopes += " users:read.email" * (options.reads_emails or session.account.is_admin)
    scopes += " app_mentions:read assistant:write commands" * session.account.is_bot
    return [(b"x-oauth-scopes", ",".join(scopes.split()).encode())]


async def _body_limit(services: Services, request: Request, name: str) -> int:
    """A message may be as large as a hook's, but no stranger makes a worker hold megabytes. Raises Problem."""
    token = _token(request, {})
    if name not in _TAKE_MESSAGES or not token or token.startswith("xapp-"):
        return _FORM_GROWTH * services.config.body_size_max_bytes
    await services.wait_started(to_change=True)
    await identify(services, _credential(token))
    return services.config.hook_body_size_max_bytes


async def _arguments(services: Services, request: Request, size_max_bytes: int) -> Json:
    body = await read_body(request.scope, request.receive, size_max_bytes)
    media_type = (header_of(request.scope, b"content-type") or b"").partition(b";")[0].strip().lower()
    if not body:
        return {}
    if media_type in (b"application/x-www-form-urlencoded", b"text/plain", b""):
        is_large = len(body) > services.config.body_size_max_bytes  # It would hold up the worker's other clients.
        return await asyncio.to_thread(_fields, body) if is_large else _fields(body)
    if media_type == b"multipart/form-data":
        return await _parts(request, body)
    if media_type != b"application/json":
        raise SlackError("invalid_post_type", "Send JSON or a form.")
    if type(arguments := json_of(body)) is not dict:
        raise SlackError("json_not_object")
    return arguments


async def _log_unknown(services: Services, name: str, token: str, unknown: set[str]) -> None:
    """Only for an account, so that no stranger uses up the names."""
    if name in unknown or len(unknown) >= _UNKNOWN_MAX or not token or not _NAME.fullmatch(name):
        return
    await services.wait_started(to_change=False)
    session = await identify(services, _credential(token))
    if name not in unknown:
        unknown.add(name)
        extra = {"method": name, "account": session.account.name}
        log.warning("A program called a method of Slack's API that this server does not have", extra=extra)


def _token(request: Request, arguments: Json) -> str:
    """Never a cookie, so another site's page can do nothing here."""
    scheme, _, token = (header_of(request.scope, b"authorization") or b"").decode("latin-1").partition(" ")
    if scheme.lower() == "bearer":
        return token.strip()
    return given if isinstance(given := arguments.get("token"), str) else ""


def _credential(token: str) -> Credential:
    return Credential(digest_of(token.encode()))


def _fields(form: bytes) -> Json:
    try:
        return dict(parse_qsl(form.decode(), keep_blank_values=True, errors="strict", max_num_fields=_FIELDS_MAX))
    except ValueError:
        raise SlackError("invalid_form_data") from None


async def _parts(request: Request, body: bytes) -> Json:
    """As of `curl -F`. No method takes a file."""

    async def stream() -> AsyncGenerator[bytes]:
        yield body

    try:
        form = MultiPartParser(request.headers, stream(), max_files=0, max_fields=_FIELDS_MAX, max_part_size=len(body))
        return dict(await form.parse())
    except MultiPartException, ValueError:
        raise SlackError("invalid_form_data") from None


def _failure(name: str, detail: str) -> Json:
    return {"ok": False, "error": name} | ({"response_metadata": {"messages": [f"[ERROR] {detail}"]}} if detail else {})
