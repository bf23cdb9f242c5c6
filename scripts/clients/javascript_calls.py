"""Writes the plain calls of the JavaScript client: a table, from which `raftchat-call-table.js` makes the methods, and
their types."""

from __future__ import annotations

import ast
import json
import re
import textwrap
from dataclasses import replace

from .calls import PlainCall
from .forms import Field
from .protocol_types import key_of, type_of
from .python_source import wrapped

_NOTICE = "`make reference` writes this file from the server's declarations."
_ABOUT_KEY = "/** The idempotency key. By default it is random. */\nkey?: string;\n"


def table(calls: list[PlainCall]) -> str:
    rows = "".join(f"  {call.name}: {_row(call)},\n" for call in map(_renamed, calls))
    head = f'// The calls that are one request each. {_NOTICE}\n\nimport {{ classOf }} from "./raftchat-call-table.js";'
    return f"{head}\n\nexport const PlainCalls = classOf({{\n{rows}}});\n"


def declarations(calls: list[PlainCall]) -> str:
    methods = textwrap.indent("\n".join(_overloads(_renamed(call)) for call in calls), "  ")
    head = f'// The types of the plain calls. {_NOTICE}\n\nimport type * as api from "./protocol.js";'
    return f"{head}\n\nexport class PlainCalls {{\n{methods}}}\n"


def camel_case(name: str) -> str:
    return re.sub("_(.?)", lambda found: found[1].upper(), name)


def _renamed(call: PlainCall) -> PlainCall:
    """Return the call with JavaScript's names. A sole ID is `id`, so that `{ room, id }` fits all calls on messages."""
    ids = [each for each in call.arguments if each.api_name in ("id", "ID")]
    arguments = [replace(each, name="id" if ids == [each] else camel_case(each.name)) for each in call.arguments]
    return replace(call, name=camel_case(call.name), arguments=arguments)


def _row(call: PlainCall) -> str:
    """Return the source of the call's row in the table: a `Row` of raftchat-call-table.js."""
    in_path = {each.api_name: each.name for each in call.arguments if each.place == "path"}
    path = re.sub(r"{(\w+)}", lambda found: f"{{{in_path[found[1]]}}}", call.route.path[1:])
    options = {
        "positional": [each.name for each in call.arguments if each.is_positional],
        "query": {each.name: each.api_name for each in call.arguments if each.place == "query"},
        "body": {each.name: each.api_name for each in call.arguments if each.place == "body"},
        "defaults": {
            each.name: ast.literal_eval(each.default) for each in call.arguments if each.default not in (None, "None")
        },
        "hasKey": call.has_key,
        "takesAddress": call.declared.takes_address,
    }
    given = {name: value for name, value in options.items() if value}
    text = json.dumps([call.route.method, path, *[given] * bool(given)])
    return re.sub(r'"(\w+)":', r"\1:", text)


def _is_needed(argument: Field) -> bool:
    return argument.default is None and (argument.is_required or argument.is_positional)


def _type(argument: Field) -> str:
    kind = type_of(argument.schema, prefix="api.", is_input=True)
    return f"Date | {kind}" if argument.is_time else kind


def _overloads(call: PlainCall) -> str:
    """Return the call's TypeScript signatures: one with its first arguments by position, and one with all by name."""
    positional = [each for each in call.arguments if each.is_positional]
    named = [each for each in call.arguments if not each.is_positional]
    first = [f"{each.name}{'?' * (not _is_needed(each))}: {_type(each)}" for each in positional]
    forms = [first + _options(named, call.has_key)] + [_options(call.arguments, call.has_key)] * bool(positional)
    result = f'Promise<api.Answers["{call.route.method}"]["{key_of(call.route.path)}"]>'
    comment = _comment("\n\n".join(call.paragraphs))
    return "".join(f"{comment}{call.name}({', '.join(form)}): {result};\n" for form in forms)


def _options(arguments: list[Field], has_key: bool) -> list[str]:
    """Return the parameter `options` with these named arguments, as a list that is empty if there are none."""
    fields = "".join(
        f"{_comment(each.description)}{each.name}{'?' * (not _is_needed(each))}: {_type(each)};\n" for each in arguments
    )
    fields += _ABOUT_KEY * has_key
    mark = "?" * (not any(map(_is_needed, arguments)))
    return [f"options{mark}: {{\n{textwrap.indent(fields, '  ')}}}"] * bool(fields)


def _comment(text: str) -> str:
    lines = [part for line in text.replace("*/", "*\\/").splitlines() for part in wrapped(line, 110)]
    if len(lines) > 1:
        return "/**\n" + "".join(f" * {line}".rstrip() + "\n" for line in lines) + " */\n"
    return "".join(f"/** {line} */\n" for line in lines)
