"""Holds a write to the names that its route declares, so that no handler can ignore a field or a parameter."""

from __future__ import annotations

from functools import cache, cached_property
from typing import Any

import orjson
from starlette.requests import Request
from starlette.types import Receive, Scope

from raftchat.config import Config
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Handler, Json
from raftchat.server.core.http.body import CHECK_MEMBERS, has_body, read_body
from raftchat.server.core.http.json_body import json_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.shape import schema_of, shapes_in
from raftchat.server.core.http.unknown_names import dropped_restriction, plain, unknown_member, unknown_parameter

_FACTS = ("Has", "Is", "Needs")
"""How the flags of an answer begin that nobody would take for a setting."""
_SETTINGS = ("Role", "Retention", "ReplyTo", "Thread")
"""The fields of answers that restrict, besides flags."""


class WriteCheck:
    """Of one route, in one worker."""

    def __init__(self, route: api.Route, config: Config, read: tuple[api.Route, Handler] | None) -> None:
        """`read`: the GET of the same path, whose answer a client may send back."""
        self._route, self._config = route, config
        self._read = read if route.method in ("PUT", "PATCH") else None

    async def begin(self, scope: Scope, receive: Receive) -> None:
        """Check the query, and a body that the handler would not read. `read_object` checks the others.

        Raises Problem `invalid_query`, `body_unknown_member`, and as `read_body` does.
        """
        if scope["query_string"]:
            self._check_query(Query(scope["query_string"], self._config).last_values())
        if self._route.body is not None:
            scope[CHECK_MEMBERS] = self._check_members
        elif not self._route.is_lenient and has_body(scope):
            self._refuse_body(await read_body(scope, receive, self._config.body_size_max_bytes))

    def _refuse_body(self, body: bytes) -> None:
        """An empty value passes, since some libraries cannot send a POST without a body."""
        try:
            value = json_of(body)
        except Problem:
            value = body.strip()
        if value and type(value) is dict:
            raise unknown_member(next(iter(value)), (), self._parameters)
        if value:
            raise Problem("body_unknown_member", "This request takes no body.", kind="invalid_body")

    @cached_property
    def _parameters(self) -> list[str]:
        return [each["name"] for each in self._route.parameters_for(self._config) if each["in"] == "query"]

    @cached_property
    def _members(self) -> Json:
        return _members_of(_json_in(self._route.body))

    @cached_property
    def _shown(self) -> Json:
        """The fields of the answer that a client may send back."""
        route = self._route if self._read is None else self._read[0]
        return {} if self._route.method == "POST" else _members_of(_json_in(route.answers.get("200")))

    def _check_query(self, given: dict[str, str]) -> None:
        if not self._route.is_lenient:
            written = next((name for name in given if name not in self._parameters), None)
        else:
            # `?private` without a value asks for it too.
            asked = {name: value or "true" for name, value in given.items()}
            written = dropped_restriction(asked, self._parameters, guarded=self._route.restrictions)
        if written is not None:
            raise unknown_parameter(written, self._parameters, self._members)

    async def _check_members(self, request: Request, body: Json) -> None:
        members = self._members
        if self._route.is_lenient:
            if (written := dropped_restriction(body, members)) is not None:
                raise unknown_member(written, members, self._parameters)
            return
        unknown = [name for name in body if name not in members]
        if unknown and self._misspells_required(body, unknown):
            return  # The handler refuses it with that member's own code.
        if (written := next((name for name in unknown if name not in self._shown), None)) is not None:
            raise unknown_member(written, members, self._parameters)
        _check_inner(body, members)
        if settings := [name for name in unknown if _is_setting(name, self._shown[name])]:
            await self._require_unchanged(request, body, settings)

    def _misspells_required(self, body: Json, unknown: list[str]) -> bool:
        required = _resolved(_json_in(self._route.body)).get("required", ())
        return not {plain(name) for name in required if name not in body}.isdisjoint(map(plain, unknown))

    async def _require_unchanged(self, request: Request, body: Json, names: list[str]) -> None:
        """An answer that is sent back may show settings that another route changes. They must be as they are now."""
        now = None
        if self._read is not None:
            response = await self._read[1](Request({**request.scope, "method": "GET", "query_string": b""}))
            now = orjson.loads(response.body)
        for name in names:
            # Answers leave out flags that are false.
            if now is None or (body[name] or None) != (now.get(name) or None):
                detail = f"This request cannot change {name}. It takes {', '.join(self._members)}."
                raise Problem("body_unknown_member", detail, kind="invalid_body")


def _is_setting(name: str, schema: Json) -> bool:
    return name in _SETTINGS or (schema.get("type") == "boolean" and not name.startswith(_FACTS))


def _check_inner(body: Json, members: Json) -> None:
    """Refuse unknown members of the objects inside a body, at any depth."""
    for name, value in body.items():
        if name in members and type(value) in (dict, list) and (inner := _members_inside(members[name])):
            for each in value if type(value) is list else [value]:
                if type(each) is dict:
                    if (written := next((key for key in each if key not in inner), None)) is not None:
                        raise unknown_member(written, inner, of=name)
                    _check_inner(each, inner)


def _members_inside(schema: Json) -> Json:
    """The members of the object or objects that a schema describes. Empty if it allows any."""
    schema = _resolved(schema)
    if schema.get("additionalProperties"):
        return {}
    options = [*schema.get("anyOf", ()), *filter(None, [schema.get("items")])]
    return schema.get("properties") or next(filter(None, map(_members_inside, options)), {})


def _json_in(content: Json | None) -> Json:
    """The schema of a declared body or answer."""
    schema: Json = (content or {}).get("content", {}).get("application/json", {}).get("schema", {})
    return schema


def _members_of(schema: Json) -> Json:
    members: Json = _resolved(schema).get("properties", {})
    return members


def _resolved(schema: Json) -> Json:
    return _named(schema["$ref"].rpartition("/")[2]) if "$ref" in schema else schema


@cache
def _named(name: str) -> Any:
    """Only this schema, since the whole document takes a tenth of a second. No name depends on the options."""
    if (shapes := api.SHAPES.get(name)) is None:
        return next(schemas[name] for by_name in api.SCHEMAS if name in (schemas := by_name(Config())))
    for inner in [inner for shape in shapes for inner in shapes_in(shape)]:
        api.ref(inner)
    return schema_of(Config(), *shapes)
