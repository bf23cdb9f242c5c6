"""MCP's transport "Streamable HTTP", without sessions and streams: each POST gets one JSON answer."""

from __future__ import annotations

from typing import Any

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.identity import caller_of, requester_of
from raftchat.server.core.access.origins import header_of, is_allowed
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http.api import Json
from raftchat.server.core.http.body import closing_headers, read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.mcp.methods import result_of
from raftchat.server.drivers.mcp.protocol import VERSION_HEADER, WITH_BATCHES, Code, RpcError, parse_call
from raftchat.server.drivers.mcp.tool import Context

BATCH_MAX = 10


async def serve(services: Services, request: Request) -> Response:
    """Raises Problem for the origin and the token: MCP leaves these refusals to HTTP."""
    context = _context_of(services, request)
    try:
        body = json_of(await read_body(request.scope, request.receive, services.config.body_size_max_bytes))
    except Problem as problem:
        if problem.status not in (400, 413):
            raise
        refusal = RpcError(Code.PARSE_ERROR if problem.status == 400 else Code.INVALID_REQUEST, problem.detail)
        return json_response(services, refusal.answer(), problem.status, closing_headers(request.scope))
    # Repeated headers are joined (RFC 9110 section 5.3), so a proxy and this node cannot each believe another.
    headers = {
        name: ", ".join(values)
        for name in (VERSION_HEADER, "Mcp-Method", "Mcp-Name")
        if (values := request.headers.getlist(name))
    }
    if type(body) is list and 0 < len(body) <= BATCH_MAX and headers.get(VERSION_HEADER, WITH_BATCHES) == WITH_BATCHES:
        answers = [(await _answer(context, message, headers))[1] for message in body]
        answers = [each for each in answers if each is not None]
        return json_response(services, answers) if answers else no_content(services, status=202)
    status, single = await _answer(context, body, headers)
    return no_content(services, status=status) if single is None else json_response(services, single, status)


def _context_of(services: Services, request: Request) -> Context:
    # Unlike on other routes, the origin counts whatever `--auth` says. A page that has rebound its name to this node
    # passes here, but has no token.
    origin = header_of(request.scope, b"origin")
    if origin is not None and not is_allowed(services, request.scope, origin):
        raise Problem("origin_forbidden")
    caller = caller_of(request.scope)
    if caller.session is None:
        raise Problem("login_required", "MCP needs an API token: Authorization: Bearer …")
    return Context(services, caller, caller.session, requester_of(request.scope))


async def _answer(context: Context, message: Any, headers: dict[str, str]) -> tuple[int, Json | None]:
    """The status, and the answer if there is one."""
    call = None
    try:
        if (call := parse_call(message, headers)) is None:
            return 202, None
        return 200, {"jsonrpc": "2.0", "id": call.id, "result": await result_of(context, call)}
    except RpcError as error:
        context.services.counters.requests_refused += 1
        if call is not None and not call.is_modern:
            return 200, error.answer(message)  # These clients take 404 for the end of their session.
        return 404 if error.code is Code.METHOD_NOT_FOUND else 400, error.answer(message)
