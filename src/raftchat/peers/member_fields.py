"""The wire form of the members' progress in a `ViewAnswer`: JSON, node id → name → value.

A value is a scalar, or an object of scalars. Version 0.6.0 refuses a list, so one is sent as its JSON text, under its
name with `[]`. An object is sent flat: `{"Snapshot": {"SentBytes": 5}}` as `{"Snapshot.SentBytes": 5}`.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import orjson

FieldsByNode = dict[str, dict[str, Any]]


def encode_members(members: FieldsByNode) -> bytes:
    return orjson.dumps({node: dict(map(_as_scalar, _flattened(fields))) for node, fields in members.items()})


def _as_scalar(field: tuple[str, Any]) -> tuple[str, Any]:
    name, value = field
    return (f"{name}[]", orjson.dumps(value).decode()) if isinstance(value, list) else field


def decode_members(data: memoryview) -> FieldsByNode:
    """Accepts objects in both forms. Raises ValueError."""
    members = orjson.loads(data)
    if not isinstance(members, dict) or not all(isinstance(fields, dict) for fields in members.values()):
        raise ValueError("expected an object of objects")
    return {node: _nested(fields) for node, fields in members.items()}


def _flattened(fields: dict[str, Any]) -> Iterator[tuple[str, Any]]:
    for name, value in fields.items():
        if isinstance(value, dict) and "." not in name:
            yield from ((f"{name}.{part}", inner) for part, inner in value.items())
        else:
            yield name, value


def _nested(fields: dict[str, Any]) -> dict[str, Any]:
    nested: dict[str, Any] = {}
    for path, value in _flattened(fields):
        name, dot, part = path.partition(".")
        parent = nested.setdefault(name, {}) if dot else nested
        if isinstance(value, dict | list) or not isinstance(parent, dict):
            raise ValueError("a member's field must be a scalar, or an object of scalars")
        if not dot and name.endswith("[]") and isinstance(value, str):
            name, value = name.removesuffix("[]"), orjson.loads(value)
        parent[part if dot else name] = value
    return nested
