"""`/mcp`, for assistants. `server/drivers/mcp/` serves it, and is loaded by the first request."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.rooms import find_by_short_url

declare("file_not_shown", Kind(422, False, "An assistant can read only texts, and pictures that are not too large."))

_RPC = {"type": "object", "required": ["jsonrpc", "id"]}


@api.Route(
    "POST /mcp",
    "mcp",
    "The Model Context Protocol, for assistants",
    call=None,
    answers={
        **api.answer({"oneOf": [_RPC, {"type": "array", "items": _RPC}]}, "A JSON-RPC answer"),
        "202": {"description": "A notification is accepted"},
        **api.answer(_RPC, "A JSON-RPC error: the request, its headers or its revision are wrong", status=400),
        **api.answer(_RPC, "A JSON-RPC error: there is no such method", status=404),
        **api.answer(_RPC, "A JSON-RPC error: the body is too large", status=413),
    },
    errors=(401, 403, 408, 415, 503),
    description=(
        "The body is a JSON-RPC message of MCP's transport Streamable HTTP, in the revisions 2025-03-26 to 2026-07-28."
        " It needs a token, whatever `--auth` says. There are no sessions, so any node answers any request. The server"
        " lists its tools with their schemas. A read-only token is offered only those that read."
    ),
    also_reads=True,
    is_lenient=True,
)
async def _post_mcp(services: Services, request: Request) -> Response:
    from raftchat.server.drivers.mcp.transport import serve

    return await serve(services, request)


@api.Route(
    "GET /mcp",
    "findRoomMcp",
    "Redirect from the short URL of the room `mcp`",
    answers={"307": {"description": "The room exists"}},
    errors=(400, 401, 403, 404, 503),
    description="An older MCP client asks for a stream here, with `Accept: text/event-stream`. It gets 405.",
    parameters=api.CONSISTENCY,
)
async def _get_mcp(services: Services, request: Request) -> Response:
    if "text/event-stream" in request.headers.get("accept", ""):
        raise Problem("method_not_allowed", "This server opens no streams.", headers=[(b"allow", b"POST")])
    return await find_by_short_url(services, request, b"mcp")
