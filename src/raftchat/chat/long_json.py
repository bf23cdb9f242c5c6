"""Encodes and decodes large JSON documents in slices. A single call would hold the GIL for too long."""

from __future__ import annotations

import heapq
from collections.abc import Iterable, Iterator, Mapping
from functools import reduce
from itertools import groupby, islice
from operator import getitem
from types import GeneratorType
from typing import Any

import msgspec
import orjson

SLICE = 1_000
"""Elements encoded per call, which takes about a millisecond."""
FEW = 10
"""An element with more rows than this is encoded separately."""


def dumps(value: Any) -> bytes:
    """Like `orjson.dumps`, with generators as lazy arrays. Slices dicts, lists and generators, but never tuples."""
    return b"".join(pieces(value))


def pieces(value: Any) -> Iterator[bytes]:
    """`dumps`, bit by bit."""
    before = b""
    if type(value) is dict:
        yield b"{"
        for name, member in value.items():
            yield before + orjson.dumps(name) + b":"
            yield from pieces(member)
            before = b","
        yield b"}"
    elif _is_cut(value):
        yield b"["
        for are_cut, elements in groupby(value, _is_cut):
            while part := list(islice(elements, 1 if are_cut else SLICE)):
                yield before
                yield from pieces(part[0]) if are_cut else (orjson.dumps(part)[1:-1],)
                before = b","
        yield b"]"
    else:
        yield orjson.dumps(value)


def _is_cut(value: Any) -> bool:
    return type(value) in (dict, list, GeneratorType)


def element(*members: Any, rows: int) -> list[Any] | tuple[Any, ...]:
    """An array whose generator members yield about `rows` elements: a sliceable list if large, else a tuple."""
    if rows > FEW:
        return list(members)
    return tuple([list(member) if type(member) is GeneratorType else member for member in members])


def in_order[T: (int, bytes)](values: Iterable[T]) -> Iterator[T]:
    """Like `sorted`, but sorts in slices."""
    rest = iter(values)
    return heapq.merge(*iter(lambda: sorted(islice(rest, SLICE)), []))


def elements(document: Mapping[str, Any], *path: str) -> Iterator[Any]:
    """Those of the array at this path. Of a `LongObject`, only one is parsed at a time."""
    if isinstance(document, LongObject):
        return document.elements(*path)
    return iter(reduce(getitem, path, document))


class LongObject(Mapping[str, Any]):
    """A JSON object whose members are parsed each time they are asked for. Raises ValueError on malformed input.

    Parsed at once, a large team's state takes more memory than its parts do, and the process would keep that memory.
    """

    def __init__(self, text: bytes | memoryview) -> None:
        try:
            self._members = msgspec.json.decode(text, type=dict[str, msgspec.Raw])
        except (msgspec.DecodeError, RecursionError) as error:
            raise ValueError(f"not a chat state: {error}") from error

    def __getitem__(self, name: str) -> Any:
        return orjson.loads(memoryview(self._members[name]))

    def elements(self, *path: str) -> Iterator[Any]:
        raw = self._members[path[0]]
        for name in path[1:]:
            raw = msgspec.json.decode(raw, type=dict[str, msgspec.Raw])[name]
        left = msgspec.json.decode(raw, type=list[msgspec.Raw])[::-1]
        while left:
            yield orjson.loads(memoryview(left.pop()))

    def __contains__(self, name: object) -> bool:
        return name in self._members

    def __iter__(self) -> Iterator[str]:
        return iter(self._members)

    def __len__(self) -> int:
        return len(self._members)
