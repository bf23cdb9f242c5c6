"""Writes the Python client's dataclasses for answers.

They ignore fields that they do not know. A field that an answer lacks, as that of an older node may, reads as its
default, or else as empty: "", 0, False, () or None.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, replace

from . import python_names
from .forms import Field, Form, Json, choices_of, fields_of, name_of, others
from .python_source import bracketed, docstring, module

SIMPLE = {"string": "str", "integer": "int", "number": "float", "boolean": "bool", "null": "None"}
_EMPTY = {"str": '""', "int": "0", "float": "0.0", "bool": "False", "tuple": "()", "Mapping": "{}"}
_SECRET = re.compile(r"(^|_)(token|secret|password|credential|url|uri|qr|codes?)$")
"""Fields that may let somebody in. They stay out of `repr`, and so out of logs."""
_ROOM = Field("RoomName", "room", {"type": "string"}, is_required=True)


@dataclass(frozen=True)
class Type:
    annotation: str
    reader: str = "{}"
    """Code that makes the value from its JSON, for which `{}` stands."""
    writer: str = "{}"
    """Code that makes the JSON from the value, for which `{}` stands."""


@dataclass(frozen=True)
class _Attribute:
    field: Field
    type: Type
    missing: str
    """The value if the answer lacks the field, as source code."""
    is_optional: bool
    """Whether the attribute's annotation allows None."""

    @property
    def has_default(self) -> bool:
        return self.missing != "{}" and (self.missing != "None" or self.is_optional)


class PythonTypes:
    """Gives schemas their types, and keeps the classes that these need."""

    def __init__(self, schemas: Json) -> None:
        self._schemas = schemas
        self._forms = {name: (key.split(), form) for key, form in python_names.FORMS.items() for name in key.split()}
        self._classes: dict[str, str] = {}
        for name in self._forms:
            if "." not in name:
                self.of({"$ref": name})

    @property
    def imports(self) -> dict[str, list[str]]:
        """The names of the classes that were needed so far, by their module."""
        return _by_hand() | {"raftchat.client.generated.answers": sorted(self._classes)}

    def resolved(self, schema: Json) -> Json:
        return dict(self._schemas.get(name_of(schema), schema))

    def of_field(self, field: Field, owner: str = "") -> Type:
        """Return the Python type of a field of the schema `owner`, without None."""
        if field.is_time:
            return Type("datetime", "datetime.fromisoformat({})", "utc_text({})")
        return self.of(field.schema, f"{owner}.{field.api_name}")

    def of(self, schema: Json, place: str = "") -> Type:
        """Return a schema's Python type, without None.

        `place` is the schema and field that it stands in, such as `Message.Reactions`, by which a form can name it.
        """
        choices = [each for each in choices_of(schema) if each.get("type") != "null"]
        types = list(dict.fromkeys(self._of_one(each, place) for each in choices))
        if len(types) == 1:
            return types[0]
        # Nothing tells which class to make, so the value stays JSON.
        is_json = all(each.reader == "{}" for each in types)
        return Type(" | ".join(each.annotation for each in types) if is_json else "Any")

    def _of_one(self, schema: Json, place: str) -> Type:
        name, schema = name_of(schema), self.resolved(schema)
        if name in python_names.BY_HAND:
            return _class_type(python_names.BY_HAND[name].rpartition(".")[2])
        if "properties" in schema and (name or place in self._forms) and name not in python_names.AS_JSON:
            return _class_type(self._add_class(name or place, schema))
        if name in python_names.AS_JSON and schema.get("type") != "array":
            return Type("Mapping[str, Any]")
        if name and len(choices_of(schema)) > 1:
            return self.of(schema)
        match schema.get("type"):
            case "array":
                item = self.of(schema["items"], place)
                if item.reader == "{}":
                    return Type(f"tuple[{item.annotation}, ...]", "tuple({})", "list({})")
                reader, writer = (f"{code.format('each')} for each in {{}}" for code in (item.reader, item.writer))
                return Type(f"tuple[{item.annotation}, ...]", f"tuple([{reader}])", f"[{writer}]")
            case "object":
                return Type("Mapping[str, Any]")
            case kind:
                return Type(SIMPLE.get(kind or "", "Any"))

    def _add_class(self, schema_name: str, schema: Json) -> str:
        names, text = self._forms.get(schema_name, ([schema_name], f"{schema_name}()"))
        form = Form(text)
        if form.name not in self._classes:
            self._classes[form.name] = ""  # A class may contain itself.
            schemas = [self._schemas.get(name, schema) for name in names]
            fields = [_ROOM] * (form.name in python_names.WITH_ROOM) + _fields_of_class(form, schemas)
            attributes = [self._attribute(each, names[0]) for each in fields]
            self._classes[form.name] = _class(form.name, schemas[0].get("description", ""), attributes)
        return form.name

    def _attribute(self, field: Field, owner: str) -> _Attribute:
        kind = self.of_field(field, owner)
        base = kind.annotation.partition("[")[0]
        if field.default is not None:
            missing = field.default
        elif field.is_nullable:
            missing = "None"
        elif "default" in field.schema and kind.reader == "{}":
            missing = repr(field.schema["default"])
        else:
            missing = _EMPTY.get(base, "None") if field.is_required or base in ("bool", "tuple") else "None"
        return _Attribute(field, kind, missing, missing == "None" and (field.is_nullable or not field.is_required))

    def module(self) -> str:
        imports = {
            "collections.abc": ["Mapping"],
            "dataclasses": ["dataclass", "field"],
            "datetime": ["datetime"],
            "typing": ["Any"],
            "raftchat.client.answer_methods": [f"{name}Methods" for name in sorted(python_names.WITH_METHODS)],
            "raftchat.client.json_values": ["utc_text"],
        }
        names = sorted(self._classes)
        body = [bracketed("__all__ = [", (f'"{name}"' for name in names), "]", 0), *map(self._classes.get, names)]
        return module("The answers of the REST API.", imports | _by_hand(), "\n\n\n".join(map(str, body)))


def _by_hand() -> dict[str, list[str]]:
    by_module: dict[str, list[str]] = {}
    for source, _, name in (path.rpartition(".") for path in sorted(python_names.BY_HAND.values())):
        by_module.setdefault(source, []).append(name)
    return by_module


def _class_type(name: str) -> Type:
    return Type(name, f"{name}.from_json({{}})", "{}.to_json()")


def _fields_of_class(form: Form, schemas: list[Json]) -> list[Field]:
    every = {field.api_name: field for schema in reversed(schemas) for field in fields_of(schema)}
    fields = [
        replace(field, is_required=all(name in schema.get("required", ()) for schema in schemas))
        for name, field in every.items()
    ]
    listed = form.listed(fields)
    rest = others(fields, listed)
    return listed + [each for each in rest if all(each.api_name in schema["properties"] for schema in schemas)]


def _class(name: str, description: str, attributes: list[_Attribute]) -> str:
    base = f"({name}Methods)" * (name in python_names.WITH_METHODS)
    lines = ["@dataclass(frozen=True, slots=True)", f"class {name}{base}:"]
    if description:
        lines += [docstring([description], 1), ""]
    for at, each in enumerate(attributes):
        # In a dataclass, no field without a default may follow one with a default.
        lines.append(_declaration(each, has_default=all(later.has_default for later in attributes[at:])))
        if each.field.description:
            lines.append(docstring([each.field.description], 1))
    lines += ["", "    @classmethod", f"    def from_json(cls, value: Mapping[str, Any]) -> {name}:"]
    lines += ["        get: Any = value.get", bracketed("return cls(", map(_reading, attributes), ")", 2)]
    if name in python_names.WITH_TO_JSON:
        lines += ["", *_to_json(attributes)]
    return "\n".join(lines)


def _declaration(attribute: _Attribute, *, has_default: bool) -> str:
    name, annotation = attribute.field.name, attribute.type.annotation + " | None" * attribute.is_optional
    options = ["repr=False"] * bool(_SECRET.search(name) and "str" in annotation) + ["hash=False"] * (
        "Any" in annotation
    )
    if options:
        given = [f"default={attribute.missing}"] * has_default + options
        return f"    {name}: {annotation} = field({', '.join(given)})"
    return f"    {name}: {annotation}" + f" = {attribute.missing}" * has_default


def _reading(attribute: _Attribute) -> str:
    key, missing = f'"{attribute.field.api_name}"', attribute.missing
    if attribute.type.reader == "{}" and (missing == "None" or not attribute.field.is_nullable):
        return f"get({key})" if missing == "None" else f"get({key}, {missing})"
    if missing == "None" and not attribute.is_optional:
        return f"get({key}) and {attribute.type.reader.format(f'value[{key}]')}"
    return f"{missing} if get({key}) is None else {attribute.type.reader.format(f'value[{key}]')}"


def _to_json(attributes: list[_Attribute]) -> list[str]:
    lines = [
        "    def to_json(self) -> dict[str, Any]:",
        '        """In the API\'s form."""',
        "        value: dict[str, Any] = {}",
    ]
    for each in attributes:
        own = f"self.{each.field.name}"
        line = f'value["{each.field.api_name}"] = {each.type.writer.format(own)}'
        lines += [f"        {line}"] if each.field.is_required else [f"        if {own}:", f"            {line}"]
    return [*lines, "        return value"]
