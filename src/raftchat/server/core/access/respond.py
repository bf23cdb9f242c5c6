"""Builds complete responses with the API's common headers, for plain ASGI and for Starlette routes."""

from __future__ import annotations

from collections.abc import AsyncIterator, Sequence
from typing import Any

import msgspec
import orjson
from starlette.responses import Response, StreamingResponse
from starlette.types import Send

from raftchat.server.core.http.csv_file import Rows, csv_chunks, csv_headers
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import API_HEADERS, Headers
from raftchat.server.core.services.services import Services


def api_headers(services: Services) -> Headers:
    return [*API_HEADERS, (b"x-raft-index", b"%d" % services.replica.applied_index)]


def text_headers(headers: Headers) -> dict[str, str]:
    """Headers in the form that Starlette takes. A repeated name keeps only its last value."""
    return {name.decode(): value.decode() for name, value in headers}


async def respond(send: Send, status: int, headers: Headers, body: bytes) -> None:
    """Adds Content-Length to `headers`. For a HEAD, the server omits the body and keeps the length."""
    if status != 204:  # RFC 9110 section 8.6
        headers.append((b"content-length", b"%d" % len(body)))
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body})


def json_response(
    services: Services,
    value: Any,
    status: int = 200,
    headers: Headers | None = None,
    *,
    media_type: bytes = b"application/json",
) -> Response:
    """A response that no cache may store. A `value` of type bytes is JSON already."""
    response = no_content(services, headers, status)
    response.raw_headers += [(b"cache-control", b"no-store"), (b"content-type", media_type)]
    response.body = value if isinstance(value, bytes) else orjson.dumps(value, default=msgspec.to_builtins)
    response.raw_headers.append((b"content-length", b"%d" % len(response.body)))
    return response


def csv_response(services: Services, name: str, columns: Sequence[str], batches: AsyncIterator[Rows]) -> Response:
    """Stream the file NAME.csv. An error breaks the connection, so that no client takes a part for the whole file."""
    response = StreamingResponse(csv_chunks(columns, batches))
    response.raw_headers = [*api_headers(services), *csv_headers(name)]
    return response


def no_content(services: Services, headers: Headers | None = None, status: int = 204) -> Response:
    response = Response(status_code=status)
    response.raw_headers = [*api_headers(services), *(headers or [])]
    return response


async def reject_socket(send: Send, problem: Problem) -> None:
    """Refuse a WebSocket's handshake with a problem (ASGI extension "websocket.http.response")."""
    body = problem.body()
    headers: list[Any] = [*problem.headers(), *API_HEADERS, (b"content-length", b"%d" % len(body))]
    await send({"type": "websocket.http.response.start", "status": problem.status, "headers": headers})
    await send({"type": "websocket.http.response.body", "body": body})
