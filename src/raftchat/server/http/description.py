"""Builders for OpenAPI operations, responses, parameters and schemas.

Each route module describes its routes beside its handlers, and `server/openapi.py` collects the descriptions.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from raftchat.config import Config
from raftchat.server.http.query import INDEX_MAX

Json = dict[str, Any]


class Described(NamedTuple):
    """One module's part of the OpenAPI document."""

    paths: Json
    """Path → method → operation. Several modules may have methods of one path."""
    schemas: Json
    """Body schemas by name."""


ADMINISTRATORS = "For administrators."
"""`server/openapi.py` explains who may act before the first administrator exists."""
INDEX: Json = {"type": "integer", "minimum": 0, "maximum": INDEX_MAX}
LIMIT: Json = INDEX | {"minimum": 1}
ID: Json = {
    "type": "integer",
    "minimum": 1,
    "description": "Index in the Raft log: unique, ascending, the same everywhere.",
}
TIME: Json = {"type": "string", "format": "date-time"}
ROOM: Json = {"$ref": "#/components/parameters/Room"}
USER: Json = {
    "name": "user",
    "in": "path",
    "required": True,
    "schema": {"type": "string"},
    "description": "The account's name, in any case.",
}
INDEX_HEADER: Json = {"X-Raft-Index": {"$ref": "#/components/headers/RaftIndex"}}
LINK_HEADER: Json = {"Link": {"$ref": "#/components/headers/Link"}}

# Patterns are ECMA-262's, as JSON Schema has them (RFC 9485 names what regular expressions have in common).
_CONTROL = r"\u0000-\u001f\u007f-\u009f"
NAME_PATTERN = rf"^[^{_CONTROL}]*[^\s{_CONTROL}][^{_CONTROL}]*$"
LABEL_PATTERN = rf"^[^{_CONTROL}]*$"
_ROOM_PATTERN = rf"^(?!\.{{1,2}}$)[^/{_CONTROL}]*[^/\s{_CONTROL}][^/{_CONTROL}]*$"


def name_shape(config: Config) -> Json:
    """The schema of room and user names."""
    return {
        "type": "string",
        "maxLength": config.name_size_max_bytes,
        "pattern": NAME_PATTERN,
        "description": f"1 to {config.name_size_max_bytes} bytes of UTF-8, without control or invisible characters.",
    }


def room_shape(config: Config) -> Json:
    name = name_shape(config)
    return name | {"pattern": _ROOM_PATTERN, "description": f"{name['description']} Neither `.` nor `..`, and no `/`."}


def ref(name: str) -> Json:
    return {"$ref": f"#/components/schemas/{name}"}


def shape(properties: Json, **optional: Json) -> Json:
    """An object that has all `properties`, and perhaps `optional` ones."""
    return {"type": "object", "required": list(properties), "properties": {**properties, **optional}}


def query(name: str, schema: Json, description: str) -> Json:
    return {"name": name, "in": "query", "schema": schema, "description": description}


def limit(default: int, most: int) -> Json:
    return query("limit", LIMIT | {"default": default}, f"How many at most. More than {most} means {most}.")


def consistency() -> list[Json]:
    """Parameters of reads."""
    return [
        query(
            "consistency",
            {"enum": ["linearizable", "local"], "default": "linearizable"},
            "`linearizable`: the answer shows everything that was acknowledged before the request was sent, on every"
            " node. The leader confirms that it still leads; waiting reads share one confirmation. `local`: the answer"
            " is what this node has applied, at once and without a leader.",
        ),
        query(
            "min_index",
            INDEX,
            "The node answers only when it has applied this index. Give the `ID` of a post, or `X-Raft-Index`, to read"
            " on another node what was written or read here. After `--request-timeout`: 503 `not_applied`. A node that"
            " is behind for longer answers so at once.",
        ),
    ]


def operation(
    name: str,
    summary: str,
    answers: Json,
    problems: Iterable[int],
    *,
    description: str = "",
    parameters: Iterable[Json] = (),
    body: Json | None = None,
) -> Json:
    """`problems`: the error statuses. `body`: the request body."""
    described: Json = {"operationId": name, "summary": summary}
    if description:
        described["description"] = description
    if parameters:
        described["parameters"] = list(parameters)
    if body:
        described["requestBody"] = body
    refused = {str(status): {"$ref": f"#/components/responses/{status}"} for status in sorted(problems)}
    return described | {"responses": {**answers, **refused}}


def json_body(schema: str) -> Json:
    return {"required": True, "content": {"application/json": {"schema": ref(schema)}}}


def answer(
    schema: Json,
    description: str = "Done",
    *,
    status: int = 200,
    headers: Json = INDEX_HEADER,
    media_type: str = "application/json",
) -> Json:
    described: Json = {"description": description, "content": {media_type: {"schema": schema}}}
    return {str(status): described | ({"headers": headers} if headers else {})}


def committed() -> Json:
    """An answer without a body."""
    return {"204": {"description": "Committed", "headers": INDEX_HEADER}}
