"""Writes the plain calls of `Client` and `SyncClient`."""

from __future__ import annotations

import json
import re

from . import python_names
from .calls import PlainCall
from .forms import Field, Json, choices_of, fields_of
from .python_source import bracketed, docstring, module
from .python_types import SIMPLE, PythonTypes, Type

_STANDARD = {"collections.abc": ["Iterable", "Mapping"], "datetime": ["datetime"], "typing": ["Any", "Literal"]}
_LAZY = {"raftchat.client.generated.answers": "answers", "raftchat.client.events": "events"}
"""Maps each module that the calls import lazily to its name in `client/lazy.py`."""
_ABOUT_KEY = "`key`: after `Unknown`, repeat the call with that error's `key`, and it takes effect once."


def async_module(calls: list[PlainCall], types: PythonTypes) -> str:
    methods = ["\n".join([_head("async def", call, types), *_request(call, types)]) for call in calls]
    # An argument may have any name without an underscore in front.
    helpers = ("names", "null_if_empty", "null_if_none")
    imports = _STANDARD | {
        "raftchat.client.addresses": ["AddressCalls"],
        "raftchat.client.json_values": [f"{name} as _{name}" for name in helpers],
        "raftchat.client.paths": ["segment as _segment"],
    }
    body = "class PlainCalls(AddressCalls):\n" + "\n\n".join(methods)
    return module("The calls of `Client` that are one request each.", imports | _type_imports(types), body)


def sync_module(calls: list[PlainCall], types: PythonTypes) -> str:
    methods = ["class SyncPlainCalls:\n    _client: PlainCalls\n    _loop: LoopThread"]
    for call in calls:
        names = [each.name for each in call.arguments] + ["key"] * call.has_key
        opening = f"return self._loop.run(lambda: self._client.{call.name}("
        methods.append(f"{_head('def', call, types)}\n{bracketed(opening, (f'{n}={n}' for n in names), '))', 2)}")
    imports = {"raftchat.client.generated.calls": ["PlainCalls"], "raftchat.client.loop_thread": ["LoopThread"]}
    summary = "The calls of `SyncClient` that are one request each."
    return module(summary, _STANDARD | imports | _type_imports(types), "\n\n".join(methods))


def _type_imports(types: PythonTypes) -> dict[str, list[str]]:
    eager = {source: names for source, names in types.imports.items() if source not in _LAZY}
    return eager | {"raftchat.client.lazy": [form for name in _LAZY.values() for form in (name, f"{name} as _{name}")]}


def _lazily(code: str, types: PythonTypes, prefix: str = "") -> str:
    """Qualify the classes of lazily imported modules in `code`, as in `answers.Room`.

    `prefix` goes before the module's name. With `_`, no parameter of a call can shadow the module.
    """
    modules = {name: module for source, module in _LAZY.items() for name in types.imports[source]}
    return re.sub(r'(?<!")\b\w+', lambda it: f"{prefix}{modules[it[0]]}.{it[0]}" if it[0] in modules else it[0], code)


def _head(keyword: str, call: PlainCall, types: PythonTypes) -> str:
    """Return the source of a method's signature and docstring. `keyword` is `def` or `async def`."""
    positional = [_parameter(each, types) for each in call.arguments if each.is_positional]
    named = [_parameter(each, types) for each in call.arguments if not each.is_positional]
    named += ["key: str | None = None"] * call.has_key
    parameters = ["self", *positional, *["*"] * bool(named), *named]
    returns = _lazily(_result(call, types).annotation, types)
    signature = bracketed(f"{keyword} {call.name}(", parameters, f") -> {returns}:", 1)
    notes = [f"- {_note(each)}" for each in call.arguments if each.description] + [f"- {_ABOUT_KEY}"] * call.has_key
    return f"{signature}\n{docstring([*call.paragraphs, *['\n'.join(notes)] * bool(notes)], 2)}"


def _note(argument: Field) -> str:
    return f"`{argument.name}`: {argument.description}" + " An empty text is sent as null." * _is_removable(argument)


def _is_omissible(argument: Field) -> bool:
    """Whether None for this argument leaves its field out of the request."""
    return argument.default == "None" or not (argument.is_required or argument.is_positional or argument.default)


def _is_removable(argument: Field) -> bool:
    """Whether the argument takes "" to send null, because its None already leaves the field out.

    That is needed where null has a meaning of its own, which is recognised by the word in the field's description.
    """
    return _is_omissible(argument) and argument.is_nullable and "null" in argument.description.lower()


def _parameter(argument: Field, types: PythonTypes) -> str:
    kinds = ["datetime"] if argument.is_time else _accepted(argument.schema, types)
    kinds = [kind for kind in kinds if kind != "None"]
    kinds += ['Literal[""]'] * (_is_removable(argument) and "str" not in kinds)
    kinds += ["None"] * (argument.is_nullable or _is_omissible(argument))
    default = "None" if _is_omissible(argument) else argument.default
    return f"{argument.name}: {' | '.join(kinds)}" + f" = {default}" * (default is not None)


def _accepted(schema: Json, types: PythonTypes) -> list[str]:
    """The types that an argument may have. Objects are given as JSON."""
    kinds = []
    for each in choices_of(types.resolved(schema)):
        each = types.resolved(each)
        if "enum" in each:
            values = (json.dumps(value) if isinstance(value, str) else repr(value) for value in each["enum"])
            kinds.append(f"Literal[{', '.join(values)}]")
        elif each.get("type") == "array":
            kinds.append(f"Iterable[{' | '.join(_accepted(each['items'], types))}]")
        else:
            kinds.append((SIMPLE | {"object": "Mapping[str, Any]"}).get(each.get("type", ""), "Any"))
    return list(dict.fromkeys(kinds))


def _result(call: PlainCall, types: PythonTypes) -> Type:
    """Return the type of a call's result. Its `reader` makes the result from the whole answer, in `_answer`."""
    answers = [each for each in choices_of(call.answer) if each.get("type") != "null"]
    if call.result == "None" or not answers:
        return Type("None")
    source, is_nullable = "_answer", len(answers) < len(choices_of(call.answer))
    if call.result == "list":
        item = types.of(answers[0]["items"])
        return Type(f"list[{item.annotation}]", f"[{item.reader.format('each')} for each in _answer]")
    if call.result is None:
        kind = types.of(call.answer)
        if kind.annotation in python_names.WITH_ROOM:
            source = '{"RoomName": room} | _answer'
    else:
        fields = {each.api_name: each for each in fields_of(types.resolved(answers[0]))}
        if (field := fields.get(call.result)) is None or not field.is_required or is_nullable:
            raise ValueError(f"{call.route.request} does not always answer with the field {call.result}")
        kind, source, is_nullable = types.of_field(field), f'_answer["{call.result}"]', field.is_nullable
    reader = kind.reader.format(source)
    if is_nullable and reader != source:
        reader = f"None if {source} is None else {reader}"
    return Type(kind.annotation + " | None" * is_nullable, reader)


def _request(call: PlainCall, types: PythonTypes) -> list[str]:
    lines = []
    if call.declared.takes_address:
        (room,) = (each for each in call.arguments if each.name == "room")
        lines.append(f"        room = {'room and ' * _is_omissible(room)}await self.resolve_room(room)")
    given = [f'"{call.route.method}"', _path(call)]
    for place in ("query", "body"):
        pairs = [f'"{each.api_name}": {_sent(each, types)}' for each in call.arguments if each.place == place]
        if pairs:
            given.append(bracketed(f"{place}={{", pairs, "}", 3).strip().replace("\n" + "    " * 3, "\n"))
    given += ["key=self._key(key)"] * call.has_key
    given += ["idempotent=False"] * (not call.is_repeatable) + ["is_slow=True"] * call.declared.is_slow
    result = _result(call, types)
    if result.annotation == "None":
        return [*lines, bracketed("await self._call(", given, ")", 2)]
    lines.append(bracketed("_answer = await self._call(", given, ")", 2))
    if result.reader.startswith("_answer"):  # It is JSON, whose type mypy does not know.
        return [*lines, f"        _result: {result.annotation} = {result.reader}", "        return _result"]
    return [*lines, f"        return {_lazily(result.reader, types, '_')}"]


def _path(call: PlainCall) -> str:
    parts = {
        each.api_name: f"{{{'int' if each.schema.get('type') == 'integer' else '_segment'}({each.name})}}"
        for each in call.arguments
        if each.place == "path"
    }
    return "f" * bool(parts) + '"' + re.sub(r"{(\w+)}", lambda found: parts[found[1]], call.route.path) + '"'


def _sent(argument: Field, types: PythonTypes) -> str:
    """Return the expression that passes an argument to `Connection._call`, which leaves out None."""
    code = f"_null_if_empty({argument.name})" if _is_removable(argument) else argument.name
    if any(kind.startswith(("Iterable[str", 'Iterable[Literal["')) for kind in _accepted(argument.schema, types)):
        code = f"_names({code})"
    return f"_null_if_none({code})" if argument.is_nullable and not _is_omissible(argument) else code
