"""Writes web/protocol.d.ts: the TypeScript types of the WebSocket's frames, from their shapes on the server.

The usual generators need TypeScript's JavaScript API, which the pinned version 7 no longer has.
"""

from __future__ import annotations

import json
import re
import textwrap
from pathlib import Path
from typing import Any

from raftchat.config import Config
from raftchat.server.feeds.feed import declared_feeds
from raftchat.server.openapi import document
from raftchat.server.websocket.frames import FROM_NODE

PATH = Path(__file__).resolve().parents[1] / "web" / "protocol.d.ts"
_HEAD = "// The frames of the WebSocket. `make reference` writes this file from the server's declarations.\n"
_SIMPLE = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean", "null": "null"}

Json = dict[str, Any]


def _type_of(schema: Json) -> str:
    """Raises KeyError for a schema that says nothing, so that no field becomes `any` in silence."""
    if "$ref" in schema:
        return str(schema["$ref"].rpartition("/")[2])
    if "enum" in schema or "const" in schema:
        return " | ".join(map(json.dumps, schema.get("enum") or [schema["const"]]))
    if "anyOf" in schema:
        return " | ".join(map(_type_of, schema["anyOf"]))
    kind = schema["type"]
    if isinstance(kind, list):
        return " | ".join(_type_of(schema | {"type": each}) for each in kind)
    if kind == "array":
        item = _type_of(schema["items"])
        return f"({item})[]" if " | " in item else f"{item}[]"
    if kind != "object":
        return _SIMPLE[kind]
    if "properties" not in schema:
        return f"Record<string, {_type_of(schema['additionalProperties'])}>"
    required = schema.get("required", ())
    return _object({name + "?" * (name not in required): _type_of(each) for name, each in schema["properties"].items()})


def _object(fields: dict[str, str]) -> str:
    return "{\n" + textwrap.indent("".join(f"{name}: {kind};\n" for name, kind in fields.items()), "  ") + "}"


def render() -> str:
    schemas = document(Config())["components"]["schemas"]
    by_flag: dict[str, dict[str, list[str]]] = {}
    names = [frame.__name__ for frame in FROM_NODE]
    for feed in declared_feeds():
        for frame in feed.frames:
            by_flag.setdefault(feed.flag, {}).setdefault(frame.name(), []).append(frame.__name__)
            names.append(frame.__name__)
    for name in names:  # It grows by the schemas that these refer to.
        referred = re.findall(r'"#/components/schemas/(\w+)"', json.dumps(schemas[name]))
        names += [each for each in dict.fromkeys(referred) if each not in names]
    feeds = {flag: _object({name: " | ".join(each) for name, each in of.items()}) for flag, of in by_flag.items()}
    types = [f"export type {name} = {_type_of(schemas[name])};\n" for name in sorted(names)]
    return "\n".join([_HEAD, f"/** By flag of `/ws`, and by name. */\nexport type Feeds = {_object(feeds)};\n", *types])


if __name__ == "__main__":
    PATH.write_text(render(), "utf-8")
