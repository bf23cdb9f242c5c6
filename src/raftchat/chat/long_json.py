"""Encodes large JSON documents in slices. A single call would hold the GIL, and block other threads, for too long."""

from __future__ import annotations

import heapq
from collections.abc import Iterable, Iterator
from itertools import groupby, islice
from types import GeneratorType
from typing import Any, TypeVar

import orjson

T = TypeVar("T", int, bytes)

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


def in_order(values: Iterable[T]) -> Iterator[T]:
    """Like `sorted`, but sorts in slices."""
    rest = iter(values)
    return heapq.merge(*iter(lambda: sorted(islice(rest, SLICE)), []))
