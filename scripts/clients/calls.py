"""Finds the plain calls: those that put their arguments into one request, and return its JSON."""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from raftchat.server.core.http import api
from raftchat.server.drivers.routing import declared_routes

from .forms import Field, Form, Json, choices_of, fields_of, name_of, others, python_name

_JSON = "application/json"
_CSV = "text/csv"
"""An answer that the parameter `format` chooses in place of JSON. A call does not offer it."""
_NOT_FOR_CLIENTS = (api.Access.SECRET_URL, api.Access.STATELESS)
_OF_EVERY_READ = [parameter["name"] for parameter in api.CONSISTENCY]


@dataclass(frozen=True)
class PlainCall:
    name: str
    route: api.Route
    declared: api.Call
    arguments: list[Field]
    has_key: bool
    """Whether the call sends an `Idempotency-Key`, which it takes as the argument `key`."""
    answer: Json
    """The schema of its successful answers. null stands for one without a body."""
    result: str | None
    """What Python returns in place of the whole answer: the text after `->` in `api.Call.form`."""
    description: str

    @property
    def is_repeatable(self) -> bool:
        if self.declared.is_repeatable is None:
            return self.has_key or self.route.method != "POST"
        return self.declared.is_repeatable

    @property
    def paragraphs(self) -> list[str]:
        """The paragraphs of the call's documentation, without those about its arguments."""
        texts = [f"{self.route.summary}. `{self.route.request}`", *self.description.split("\n\n")]
        if self.declared.takes_address:
            texts.append("`room` may be an address, such as `@bob` or `#general`.")
        return [text for text in texts if text]


def plain_calls(document: Json, language: str) -> list[PlainCall]:
    """Return one client's plain calls, in order of name. Raises ValueError for a route that needs an `api.Call`."""
    calls: dict[str, PlainCall] = {}
    for route, _ in declared_routes():
        if route.call is not None and route.call.only in (None, language) and _is_plain(route):
            call = _call_of(route, route.call, document)
            if (other := calls.setdefault(call.name, call)) is not call:
                raise ValueError(f"{route.request} and {other.route.request} both have the call {call.name}")
    return [calls[name] for name in sorted(calls)]


def _is_plain(route: api.Route) -> bool:
    """Whether a route's call can be generated, which those with pages, files or redirects cannot.

    `test_complete.py` fails if a client lacks such a call.
    """
    answers = _successes(route)
    is_json = all(
        each.get("content", {}).keys() in (set(), {_JSON}, {_JSON, _CSV}) for each in [*answers, route.body or {}]
    )
    has_pages = any("Link" in each.get("headers", ()) for each in answers)
    return bool(route.operation_id and answers) and is_json and not has_pages and route.access not in _NOT_FOR_CLIENTS


def _successes(route: api.Route) -> list[Json]:
    return [answer for status, answer in route.answers.items() if status.startswith("2")]


def _call_of(route: api.Route, declared: api.Call, document: Json) -> PlainCall:
    item, components = document["paths"][route.path], document["components"]
    operation = item[route.method.lower()]
    parameters = [*item.get("parameters", ()), *operation.get("parameters", ())]
    parameters = [components["parameters"].get(name_of(each), each) for each in parameters]
    has_csv = any(_CSV in each.get("content", ()) for each in _successes(route))
    left_out = (*_OF_EVERY_READ, *["format"] * has_csv)
    fields = [_parameter(each) for each in parameters if each["in"] != "header" and each["name"] not in left_out]
    if route.body:
        body = route.body["content"][_JSON]["schema"]
        fields += fields_of(components["schemas"].get(name_of(body), body))

    form = Form(declared.form or f"{_default_name(route)}()")
    listed = form.listed(fields)
    rest = [
        replace(each, is_positional=not listed and each.is_required and not _is_object(each, components["schemas"]))
        for each in others(fields, listed)
    ]
    arguments = sorted([*listed, *rest], key=lambda each: not each.is_positional)
    # A DELETE is safe to repeat without a key.
    has_key = route.method != "DELETE" and any(each["name"] == "Idempotency-Key" for each in parameters)
    names = [each.name for each in arguments] + ["key"] * has_key
    if twice := {name for name in names if names.count(name) > 1}:
        raise ValueError(f"{route.request} has two arguments named {min(twice)}: rename one in its `api.Call`")

    answers = [
        each["content"][_JSON]["schema"] if "content" in each else {"type": "null"} for each in _successes(route)
    ]
    description = operation.get("description", "")
    return PlainCall(form.name, route, declared, arguments, has_key, {"anyOf": answers}, form.result, description)


def _parameter(parameter: Json) -> Field:
    schema = parameter["schema"] | {"description": parameter.get("description", "")}
    name = parameter["name"]
    return Field(name, python_name(name), schema, parameter.get("required", False), parameter["in"])


def _default_name(route: api.Route) -> str:
    return re.sub("^put_", "set_", python_name(route.operation_id).removeprefix("get_"))


def _is_object(field: Field, schemas: Json) -> bool:
    """Whether the field is a JSON object. By position, JavaScript would take it for the named arguments."""
    return any(schemas.get(name_of(each), each).get("type") == "object" for each in choices_of(field.schema))
