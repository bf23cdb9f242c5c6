"""Writes web/protocol.d.ts: the TypeScript types of the WebSocket's frames and of REST's answers, from OpenAPI.

The usual generators need TypeScript's JavaScript API, which the pinned version 7 no longer has.
"""

from __future__ import annotations

import json
import re
import textwrap
from collections.abc import Iterable
from functools import partial

from raftchat.server.core.feeds.feed import declared_feeds
from raftchat.server.drivers.websocket.frames import FROM_NODE

from .calls import PlainCall
from .forms import Json, name_of

_HEAD = (
    "// The WebSocket's frames and REST's answers. `make reference` writes this file from the server's declarations.\n"
)
_ANSWERS = "/** By method, and by path with `{}` for each parameter. `null`: the answer has no body. */"
_BODIES = ["MyRoomChange", "RoomSettingsChange"]
"""The bodies of requests that a call of the client takes as they are."""
_SIMPLE = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null"}


def type_of(schema: Json, *, prefix: str = "", is_input: bool = False) -> str:
    """Return a schema's TypeScript type. Raises KeyError if it names none, so that no field becomes `any` in silence.

    `prefix`: of the names of other schemas. `is_input`: the value is an argument, so its arrays may be read-only.
    """
    inner = partial(type_of, prefix=prefix, is_input=is_input)
    if "$ref" in schema:
        return prefix + name_of(schema)
    if "enum" in schema or "const" in schema:
        return " | ".join(map(json.dumps, schema.get("enum") or [schema["const"]]))
    if choices := schema.get("anyOf") or schema.get("oneOf"):
        return _union(map(inner, choices))
    kind = schema["type"]
    if isinstance(kind, list):
        return _union(inner(schema | {"type": each}) for each in kind)
    if kind == "array":
        item = inner(schema["items"])
        return "readonly " * is_input + (f"({item})[]" if " | " in item or "readonly" in item else f"{item}[]")
    if kind != "object":
        return _SIMPLE[kind]
    if "properties" not in schema:
        if values := schema.get("additionalProperties"):
            return f"Record<string, {inner(values)}>"
        return "object" if is_input else "Record<string, unknown>"
    required = schema.get("required", ())
    return _object({name + "?" * (name not in required): inner(each) for name, each in schema["properties"].items()})


def key_of(path: str) -> str:
    """Return a route's key in the type `Answers`: `/rooms/{room}` is `rooms/{}`."""
    return re.sub(r"{\w+}", "{}", path[1:])


def _union(types: Iterable[str]) -> str:
    return " | ".join(dict.fromkeys(types))


def _object(fields: dict[str, str]) -> str:
    return "{\n" + textwrap.indent("".join(f"{name}: {kind};\n" for name, kind in fields.items()), "  ") + "}"


def _referred(schema: object) -> list[str]:
    return re.findall(r'"#/components/schemas/(\w+)"', json.dumps(schema))


def _answers(paths: Json) -> dict[str, dict[str, Json]]:
    """Return the schema of each route's successful answers, by method and path. Routes without JSON are left out."""
    by_method: dict[str, dict[str, Json]] = {}
    for path, item in sorted(paths.items()):
        for method in sorted(item.keys() - {"parameters"}):
            bodies = [each.get("content") for status, each in item[method]["responses"].items() if status[0] == "2"]
            choices = [body["application/json"]["schema"] for body in bodies if body and "application/json" in body]
            if not all(bodies):
                choices.append({"type": "null"})
            if choices:
                by_method.setdefault(method.upper(), {})[key_of(path)] = {"anyOf": choices}
    return dict(sorted(by_method.items()))


def render(api: Json, calls: list[PlainCall]) -> str:
    schemas, answers = api["components"]["schemas"], _answers(api["paths"])
    by_flag: dict[str, dict[str, list[str]]] = {}
    names = [frame.__name__ for frame in FROM_NODE]
    for feed in declared_feeds():
        for frame in feed.frames:
            by_flag.setdefault(feed.flag, {}).setdefault(frame.name(), []).append(frame.__name__)
            names.append(frame.__name__)
    arguments = [argument.schema for call in calls for argument in call.arguments]
    names = list(dict.fromkeys(names + _referred([answers, arguments]) + _BODIES))
    for name in names:  # It grows by the schemas that these refer to.
        names += [each for each in dict.fromkeys(_referred(schemas[name])) if each not in names]
    feeds = {flag: _object({name: " | ".join(each) for name, each in of.items()}) for flag, of in by_flag.items()}
    routes = {
        method: _object({json.dumps(path): type_of(schema) for path, schema in of.items()})
        for method, of in answers.items()
    }
    tables = [
        f"/** By flag of `/ws`, and by name. */\nexport type Feeds = {_object(feeds)};\n",
        f"{_ANSWERS}\nexport type Answers = {_object(routes)};\n",
    ]
    types = [f"export type {name} = {type_of(schemas[name])};\n" for name in sorted(names)]
    return "\n".join([_HEAD, *tables, *types])
