"""JSON-RPC messages, and the revision of MCP that a request speaks.

Up to revision 2025-11-25, a client agrees on one with `initialize` and then names it in a header. From 2026-07-28 on,
each request names it in `_meta`, and repeats revision, method and tool in headers.
"""

from __future__ import annotations

import base64
from collections.abc import Mapping
from enum import IntEnum
from typing import Any, NamedTuple

from raftchat.server.core.http.api import Json

MODERN = "2026-07-28"
WITH_BATCHES = "2025-03-26"
"""Its clients send no header with their revision."""
LEGACY = ("2025-11-25", "2025-06-18", WITH_BATCHES)
"""Newest first."""
VERSIONS = (MODERN, *LEGACY)
VERSION_HEADER = "MCP-Protocol-Version"
META = "io.modelcontextprotocol/"
_ENCODED_START, _ENCODED_END = "=?base64?", "?="
_ECHOED_MAX = 100


class Code(IntEnum):
    PARSE_ERROR = -32700
    INVALID_REQUEST = -32600
    METHOD_NOT_FOUND = -32601
    INVALID_PARAMS = -32602
    HEADER_MISMATCH = -32020
    UNSUPPORTED_VERSION = -32022


class RpcError(Exception):
    def __init__(self, code: Code, message: str, data: Json | None = None) -> None:
        super().__init__(message)
        self.code, self.data = code, data

    def answer(self, message: Any = None) -> Json:
        """`message`: what is refused, if it is JSON."""
        error = {"code": self.code, "message": str(self)} | ({"data": self.data} if self.data else {})
        return {"jsonrpc": "2.0", "id": _id_of(message), "error": error}


class Call(NamedTuple):
    id: str | int
    method: str
    params: Json
    is_modern: bool


def quoted(text: str) -> str:
    """A client's text, for an error message."""
    return repr(text[:_ECHOED_MAX])


def parse_call(message: Any, headers: Mapping[str, str]) -> Call | None:
    """None for a notification: without state, there is nothing to do about any. Raises RpcError."""
    if type(message) is not dict or message.get("jsonrpc") != "2.0" or type(message.get("method")) is not str:
        raise RpcError(Code.INVALID_REQUEST, 'A request is an object with "jsonrpc":"2.0" and a method.')
    if "id" not in message:
        return None
    if (id := _id_of(message)) is None:
        raise RpcError(Code.INVALID_REQUEST, "id must be a string or an integer.")
    method, params = message["method"], object_in(message, "params")
    return Call(id, method, params, _is_modern(method, params, headers))


def object_in(parent: Json, name: str) -> Json:
    """A member that is an object, or may be left out. Raises RpcError."""
    if (value := parent.get(name)) is None:
        return {}
    if type(value) is not dict:
        raise RpcError(Code.INVALID_PARAMS, f"{name} must be an object.")
    return value


def _id_of(message: Any) -> str | int | None:
    id = message.get("id") if type(message) is dict else None
    return id if type(id) in (str, int) else None


def _is_modern(method: str, params: Json, headers: Mapping[str, str]) -> bool:
    meta = object_in(params, "_meta")
    version = meta.get(f"{META}protocolVersion")
    if version is None and method == "initialize":
        return False
    if version is None and method != "server/discover" and headers.get(VERSION_HEADER) != MODERN:
        _require_supported(headers.get(VERSION_HEADER, WITH_BATCHES))
        return False
    if type(version) is not str or type(meta.get(f"{META}clientCapabilities")) is not dict:
        raise RpcError(Code.INVALID_PARAMS, f"_meta needs {META}protocolVersion and {META}clientCapabilities.")
    _require_header(VERSION_HEADER, headers.get(VERSION_HEADER), version)
    _require_supported(version)
    if version != MODERN:
        return False
    _require_header("Mcp-Method", headers.get("Mcp-Method"), method)
    if method == "tools/call" and type(name := params.get("name")) is str:
        _require_header("Mcp-Name", _decoded(headers.get("Mcp-Name")), name)
    return True


def _require_supported(version: str) -> None:
    if version not in VERSIONS:
        data = {"supported": VERSIONS, "requested": version[:_ECHOED_MAX]}
        raise RpcError(Code.UNSUPPORTED_VERSION, "Unsupported protocol version", data)


def _require_header(name: str, given: str | None, in_body: str) -> None:
    """A proxy may have judged the request by the header alone."""
    if given != in_body:
        raise RpcError(Code.HEADER_MISMATCH, f"The header {name} must be {quoted(in_body)}, as in the body.")


def _decoded(value: str | None) -> str | None:
    """None if it is missing or malformed."""
    if value is None or not (value.startswith(_ENCODED_START) and value.endswith(_ENCODED_END)):
        return value
    try:
        return base64.b64decode(value[len(_ENCODED_START) : -len(_ENCODED_END)], validate=True).decode()
    except ValueError:
        return None
