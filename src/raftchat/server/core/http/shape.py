"""A JSON object of the API, declared once as a class. Its parser, its refusals and its OpenAPI schema follow.

    class Motto(Shape):
        text: Annotated[str, Meta(max_length=80), Rule("Shown on the login page.")]
        bold: bool = False

This reads `{"Text":"…","Bold":true}`. It refuses with `text_missing`, `text_wrong_type`, `text_invalid` or
`bold_wrong_type`: the first that applies, in the order of the declaration. `write_check.py` refuses unknown members.

msgspec checks each member and describes its type. It is not given the whole body, because it would report the first
mistake in the client's order, and without a code. The rules of a shape inside another only describe it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import KW_ONLY, dataclass
from functools import cache, cached_property
from typing import Any, ClassVar, get_args

import msgspec
from msgspec import NODEFAULT, UNSET

from raftchat.chat.errors import Refused, missing_member_detail
from raftchat.config import Config
from raftchat.server.core.http.problems import Problem, refused_body

Json = dict[str, Any]

REFERENCE = "#/components/schemas/{name}"
SUFFIX = "Shape"
"""Ends the name of a class whose plain name is taken, such as `InviteShape`. The document leaves it out."""
_ACRONYMS = ("id", "qr", "url")
_JSON_TYPES = {str: "string", int: "integer", float: "number", bool: "boolean", list: "array", dict: "object"}
_LIMITS = {"minimum": "min", "maximum": "max", "maxItems": "max", "maxLength": "max_characters"}
"""By a keyword of JSON Schema, the name of that limit among the values of a refusal."""


def _json_name(attribute: str) -> str:
    return "".join(word.upper() if word in _ACRONYMS else word.capitalize() for word in attribute.split("_"))


class Shape(msgspec.Struct, rename=_json_name):
    """`read_id` is `ReadID` in JSON. A member with a default may be missing; the default UNSET tells that it is."""

    extra_schema: ClassVar[Json] = {}
    """More for the schema of the whole object, such as its `description`."""


@dataclass(frozen=True, eq=False)
class Rule:
    """What a member's type does not say. If a member has several rules, later ones override what they set.

    Write a rule with a lambda outside the class: in an annotation, a lambda cannot see the names of its module.
    """

    description: str | Callable[[Config], str] = ""
    _: KW_ONLY
    check: Callable[[Any, Config], Any] | None = None
    """Gets a value of the right type, but not null. Raises Refused or Problem. A result replaces the value."""
    schema: Json | Callable[[Config], Json] | None = None
    """Keywords that describe what `check` enforces."""
    sent_as: Any = None
    """The type in JSON, if `check` converts it to another."""
    code: str = ""
    """Of refusals, instead of `<attribute>_{}`. `{}` stands for `missing`, `wrong_type` or `invalid`."""


def parse[S: "Shape"](shape: type[S], body: Json, config: Config) -> S:
    """Raises Problem."""
    values = {member.attribute: member.read(body, config) for member in _members_of(shape)}
    return shape(**{attribute: value for attribute, value in values.items() if value is not UNSET})


def given[T](value: T | msgspec.UnsetType) -> T | None:
    """None if the member is missing."""
    return None if value is UNSET else value


def missing(name: str, body: Json) -> Problem:
    """For a member that is needed only in some requests."""
    return Problem(f"{name.lower()}_missing", missing_member_detail(name, body), kind="invalid_body")


def schema_of(config: Config, *shapes: type[Shape]) -> Json:
    """The JSON Schema of an object with the members of all `shapes`."""
    members = [member for shape in shapes for member in _members_of(shape)]
    required = [member.name for member in members if member.required]
    schema: Json = {"type": "object"} | ({"required": required} if required else {})
    return schema | {"properties": {member.name: member.schema(config) for member in members}} | shapes[0].extra_schema


def shapes_in(shape: type[Shape]) -> Iterator[type[Shape]]:
    """Those that its schema refers to, at any depth."""
    for field in fields_of(shape):
        for part in _parts_of(field.type):
            if isinstance(part, type) and issubclass(part, Shape):
                yield from (part, *shapes_in(part))


@cache
def fields_of(shape: type[Shape]) -> tuple[msgspec.structs.FieldInfo, ...]:
    """Return a shape's fields. The result is cached, because msgspec evaluates the class's annotations at each call."""
    return msgspec.structs.fields(shape)


@cache
def _members_of(shape: type[Shape]) -> list[_Member]:
    """Made on first use, so that a worker's start does not pay for it."""
    return [_Member(field) for field in fields_of(shape)]


class _Member:
    def __init__(self, field: msgspec.structs.FieldInfo) -> None:
        self.attribute, self.name, self.required = field.name, field.encode_name, field.required
        rules = [part for part in _parts_of(field.type) if isinstance(part, Rule)]
        self.rule = Rule(**{key: value for rule in rules for key, value in vars(rule).items() if value})
        self._type, self._default = self.rule.sent_as or field.type, field.default
        # msgspec prepares a Struct once, but any other type for each call.
        self._holder: Any = msgspec.defstruct("Holder", [("value", self._type)])

    def read(self, body: Json, config: Config) -> Any:
        """UNSET if the member is missing and may be. Raises Problem."""
        if self.name not in body:
            if self.required:
                raise self._refusal("missing", missing_member_detail(self.name, body))
            return UNSET
        value = body[self.name]
        if type(value) is float and value.is_integer():
            value = int(value)
        try:
            value = msgspec.convert({"value": value}, self._holder).value
        except msgspec.ValidationError:
            why = "invalid" if _JSON_TYPES.get(type(value)) in _types_in(self._type_schema) else "wrong_type"
            raise self._refusal(why, f"{self.name} must be {_in_words(self._type_schema)}.") from None
        if value is None or self.rule.check is None:
            return value
        try:
            checked = self.rule.check(value, config)
        except Refused as refused:
            raise refused_body(refused) from None
        return value if checked is None else checked

    def schema(self, config: Config) -> Json:
        more, description = self.rule.schema or {}, self.rule.description
        schema = self._type_schema | (more(config) if callable(more) else more)
        if self._default not in (NODEFAULT, UNSET, None):
            schema["default"] = msgspec.to_builtins(self._default)
        if description:
            schema["description"] = description(config) if callable(description) else description
        return schema

    @cached_property
    def _type_schema(self) -> Json:
        (schema,), named = msgspec.json.schema_components([self._type], ref_template=REFERENCE)
        return _flat(schema, named)

    def _refusal(self, why: str, detail: str) -> Problem:
        code = (self.rule.code or f"{self.attribute}_{{}}").format(why)
        limits = {name: self._type_schema[keyword] for keyword, name in _LIMITS.items() if keyword in self._type_schema}
        return Problem(code, detail, kind="invalid_body", **(limits if why != "missing" else {}))


def _parts_of(annotation: Any) -> Iterator[Any]:
    """The annotation, and all types and rules in it, from left to right."""
    yield annotation
    for part in get_args(annotation):
        yield from _parts_of(part)


def _flat(schema: Json, named: Json) -> Json:
    """msgspec's schema as the rest of the document has them: enums in place, and a list of types for a union."""
    target = named.get(schema.get("$ref", "").rpartition("/")[2], schema)
    if "enum" in target:
        return {"type": _JSON_TYPES[type(target["enum"][0])], "enum": target["enum"]}
    if "$ref" in schema:
        return {"$ref": schema["$ref"].removesuffix(SUFFIX)}
    if "items" in schema:
        return schema | {"items": _flat(schema["items"], named)}
    options = [_flat(option, named) for option in schema.get("anyOf", ())]
    if not options or any("type" not in option for option in options):
        return schema
    merged = {key: value for option in options for key, value in option.items()}
    merged["type"] = [option["type"] for option in options]
    if "enum" not in merged:
        return merged
    return merged | {"enum": [*merged["enum"], None]} if merged["type"][1:] == ["null"] else {"anyOf": options}


def _types_in(schema: Json) -> list[str]:
    types = schema.get("type", [])
    return [types] if isinstance(types, str) else types


def _in_words(schema: Json) -> str:
    """What a value must be: `a whole number (1 to 9) or null`."""
    items = schema.get("items", {}).get("type", "value")
    words = {
        "string": "a string" + _bounds(schema, "minLength", "maxLength", " of {} characters"),
        "integer": "a whole number" + _bounds(schema, "minimum", "maximum", " ({})"),
        "number": "a number" + _bounds(schema, "minimum", "maximum", " ({})"),
        "array": f"an array of {_bounds(schema, 'minItems', 'maxItems', '{} ')}{items}s",
        "boolean": "true or false",
        "object": "an object",
        "null": "null",
    }
    choices = ["null" if value is None else str(value) for value in schema.get("enum", ())]
    *others, last = choices or [words[name] for name in _types_in(schema)] or ["as /openapi.json describes it"]
    return f"{', '.join(others)} or {last}" if others else last


def _bounds(schema: Json, lower: str, upper: str, phrase: str) -> str:
    least, most = schema.get(lower), schema.get(upper)
    if most is None:
        return "" if least is None else phrase.format(f"{least} or more")
    return phrase.format(f"at most {most}" if least is None else f"{least} to {most}")
