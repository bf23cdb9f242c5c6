"""Finds the extreme values that an input accepts, from its JSON schema and from its answers."""

from __future__ import annotations

import copy
import random
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from functools import partial
from typing import Any

from raftchat.common.units import TIME_MAX_MS

Json = dict[str, Any]
Place = tuple[str | int, ...]
"""The way to one value in nested JSON."""

NUMBERS = [-(2**63), -1, 0, 1, 2**31, 2**32, TIME_MAX_MS // 1000 + 1, TIME_MAX_MS + 1, 2**53 - 1, 2**63 - 1]
NUMBERS += [2**63, 2**64 - 1, 2**64, 1e308]
TIMES = [
    *("0001-01-01T00:00:00+23:59", "0001-01-01T00:00:00", "0001-01-01T00:00:00Z", "1969-12-31T23:59:59.999Z"),
    *("1970-01-01T00:00:00Z", (datetime.now(UTC) + timedelta(days=3659)).isoformat(), "9999-12-31T23:59:59"),
    *("9999-12-31T23:59:59Z", "9999-12-31T23:59:59.999999Z", "9999-12-31T23:59:59.999999-23:59"),
]
KINDS: dict[str, list[Any]] = {
    (datetime.now(UTC) + timedelta(days=1)).isoformat(): TIMES,
    "30d": ["0ms", "0.000000000000000001s", "1ms", "36500d", "3000000d", f"{2**53 - 1}ms", f"{'9' * 18}d"],
    "64MiB": ["0", "1", f"{2**53 - 1}", f"{'9' * 18}TiB"],
    "Europe/Berlin": ["", "../UTC", "Europe", "tzdata.zi", "A" * 300, "Etc/GMT+12", "Pacific/Kiritimati"],
    "19:00": ["00:00", "23:59", "24:00", "٢٣:٥٩"],
    "1": ["²", "٩", "nan", *map(str, NUMBERS), "9" * 5000],
    f"{int(datetime.now(UTC).timestamp()) + 86_400}.000001": ["0.000000", "-1.0", "253402300800.999999", "9" * 20],
}
"""A usual text of each kind, and the extremes of that kind from low to high."""
_FREE_TEXTS = ["", "\x00", "\ud800", "\u202e\uffff", "before:9999-12-31 after:0001-01-01 on:9999-12-31", TIMES[-2]]


class Extremes:
    def __init__(self, schemas: Json, samples: Json, seed: int) -> None:
        """`schemas`: of OpenAPI, by name. `samples`: usual values, by the name of their field."""
        self._schemas, self._samples = schemas, samples
        self._seed, self._random = seed, random.Random(seed)
        self._lowest: list[Callable[[], bool]] = []

    def _resolved(self, schema: Json) -> Json:
        if "$ref" in schema:
            return self._resolved(self._schemas[schema["$ref"].rpartition("/")[2]])
        choices = schema.get("anyOf") or schema.get("oneOf") or schema.get("allOf")
        return self._resolved(next(each for each in choices if each.get("type") != "null")) if choices else schema

    def usual(self, schema: Json, name: str = "") -> Any:
        """A plain value, with only the required fields."""
        schema = self._resolved(schema)
        if name in self._samples:
            return copy.deepcopy(self._samples[name])
        if "enum" in schema:
            return schema["enum"][0]
        if "properties" in schema:
            return {field: self.usual(schema["properties"][field], field) for field in schema.get("required", ())}
        plain = {"array": [], "object": {}, "integer": 1, "boolean": True}
        return plain.get(_types(schema)[0], f"x{self._random.randrange(10**9)}")

    def places(self, schema: Json, above: Place = ()) -> Iterator[Place]:
        """Yield the path to each number and text in the schema."""
        schema = self._resolved(schema)
        if "properties" in schema:
            for field, inner in schema["properties"].items():
                yield from self.places(inner, (*above, field))
        elif "array" in _types(schema):
            yield from self.places(schema.get("items", {}), (*above, 0))
        elif "enum" in schema or "const" in schema or schema.get("format") == "password":
            return  # Of a password, only the hash is kept.
        elif {"integer", "number", "string"} & {*_types(schema)}:
            yield above

    def _with(self, schema: Json, whole: Any, place: Place, value: Any) -> tuple[Any, Json]:
        """A copy of `whole` that has the value at that place, and the schema of the place."""
        schema = self._resolved(schema)
        if not place:
            return value, schema
        if place[0] == 0:
            inner = schema.get("items", {})
            item, leaf = self._with(inner, whole[0] if whole else self.usual(inner), place[1:], value)
            return [item], leaf
        inner = schema["properties"][place[0]]
        present = whole[place[0]] if place[0] in whole else self.usual(inner, str(place[0]))
        item, leaf = self._with(inner, present, place[1:], value)
        return whole | {place[0]: item}, leaf

    def try_all(self, schema: Json, usual: Json, accepts: Callable[[Json], bool]) -> None:
        """Give `accepts` the usual input again and again, each time with one extreme value in it.

        The values rise, so the highest that a field accepts is the one that stays.
        """
        for place in self.places(schema):
            leaf = self._with(schema, usual, place, None)[1]

            def takes(value: Any, place: Place = place) -> bool:
                return accepts(self._with(schema, usual, place, value)[0])

            accepted = list(filter(takes, self._values(leaf, takes, place)))
            self._lowest += [partial(takes, lowest) for lowest in accepted[:1]]

    def set_lowest(self) -> None:
        """Give each field that was tried since the last call the lowest value that it has accepted."""
        while self._lowest:
            self._lowest.pop(0)()

    def _values(self, leaf: Json, takes: Callable[[Any], bool], place: Place) -> list[Any]:
        values: list[Any] = []
        if "string" in _types(leaf):
            # No schema says that a text is a duration or a zone. The input shows it, by taking a usual one.
            is_free = takes(self.usual({"type": "string"}))
            values = [] if is_free else [each for usual, kind in KINDS.items() if takes(usual) for each in kind]
            values = values or [*_FREE_TEXTS, "\U0010fffd" * min(leaf.get("maxLength", 200), 4000)]
        if {"integer", "number"} & {*_types(leaf)}:
            limits = [leaf[limit] for limit in ("minimum", "maximum") if limit in leaf]
            own = random.Random(f"{self._seed} {place}")  # The same number, whichever inputs were tried before.
            values += sorted({*NUMBERS, *limits, own.getrandbits(own.randrange(20, 64))})
        return values


def _types(schema: Json) -> list[str]:
    kind = schema.get("type", "integer")
    return [kind] if isinstance(kind, str) else kind
