"""Gives the fields of a request or an answer their names in Python, by a rule and by a *form*.

A form is written like the head of a function: `close_poll(room, message_id: id, *, closed=True) -> None`. It lists the
fields that come first. After a colon stands a field's name in the API, if the rule does not lead to the listed name.
"""

from __future__ import annotations

import ast
import keyword
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

Json = dict[str, Any]

_RENAMED = {"RoomName": "room", "Message": "text", "Post": "message", "OAuth": "oauth"}


@dataclass(frozen=True)
class Field:
    api_name: str
    name: str
    schema: Json
    is_required: bool
    place: str = "body"
    """Where the request has the field: `body`, `path` or `query`."""
    is_positional: bool = False
    default: str | None = None
    """The default that the form gives the field, as source code."""

    @property
    def is_nullable(self) -> bool:
        return any(each.get("type") == "null" for each in choices_of(self.schema))

    @property
    def is_time(self) -> bool:
        """Whether the field is a point in time. Its name counts too: a time without an offset has no `format`."""
        is_text = any(each.get("type") == "string" for each in choices_of(self.schema))
        return is_text and (self.schema.get("format") == "date-time" or self.api_name.endswith(("At", "Until")))

    @property
    def description(self) -> str:
        return str(self.schema.get("description", ""))


class Form:
    def __init__(self, text: str) -> None:
        (head,) = ast.parse(f"def {text}: ...").body
        assert isinstance(head, ast.FunctionDef)
        self._text, self._arguments = text, head.args
        self.name = head.name
        self.result = _source(head.returns)
        """The form's text after `->`, or None."""

    def listed(self, fields: Sequence[Field]) -> list[Field]:
        """The fields that the form names, in its order. Raises ValueError."""
        given = self._arguments
        defaults = [*[None] * (len(given.args) - len(given.defaults)), *given.defaults, *given.kw_defaults]
        return [
            replace(
                self._find(argument, fields),
                name=argument.arg,
                is_positional=argument in given.args,
                default=_source(default),
            )
            for argument, default in zip([*given.args, *given.kwonlyargs], defaults, strict=True)
        ]

    def _find(self, argument: ast.arg, fields: Sequence[Field]) -> Field:
        api_name = _source(argument.annotation)
        found = [each for each in fields if (each.api_name == api_name if api_name else each.name == argument.arg)]
        if len(found) != 1:
            known = ", ".join(f"{each.name}: {each.api_name}" for each in fields)
            raise ValueError(f"In {self._text!r}, {argument.arg} must mean exactly one of these: {known}")
        return found[0]


def _source(node: ast.expr | None) -> str | None:
    return None if node is None else ast.unparse(node)


def others(fields: Sequence[Field], listed: Sequence[Field]) -> list[Field]:
    taken = {(each.place, each.api_name) for each in listed}
    return [each for each in fields if (each.place, each.api_name) not in taken]


def python_name(api_name: str) -> str:
    """Return a name of the API in snake case: `LastReplyID` is `last_reply_id`, `RequestURLs` is `request_urls`."""
    words = re.findall(r"[A-Z]{2,}s?(?![a-z])|[A-Z]?[a-z0-9]+|[A-Z]", api_name)
    name = _RENAMED.get(api_name) or "_".join(words).lower()
    return f"{name}_" if keyword.iskeyword(name) else name


def fields_of(schema: Json) -> list[Field]:
    required = schema.get("required", ())
    return [Field(name, python_name(name), each, name in required) for name, each in schema["properties"].items()]


def choices_of(schema: Json) -> list[Json]:
    """The schemas that a union consists of, each with at most one `type`."""
    if options := schema.get("anyOf") or schema.get("oneOf"):
        return [choice for option in options for choice in choices_of(option)]
    if values := schema.get("enum") or ([schema["const"]] if "const" in schema else []):
        given = [value for value in values if value is not None]
        kind = {str: "string", int: "integer", bool: "boolean"}[type(given[0])]
        return [{"type": kind, "enum": given}, *[{"type": "null"}] * (None in values)]
    kinds = schema.get("type")
    return [schema | {"type": kind} for kind in kinds] if isinstance(kinds, list) else [schema]


def name_of(schema: Json) -> str:
    """The name of the schema that this one refers to. Empty if it refers to none."""
    return str(schema.get("$ref", "").rpartition("/")[2])
