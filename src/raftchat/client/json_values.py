"""Turns the arguments of calls into JSON."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from datetime import datetime
from typing import Any

NULL = object()
"""Stands for a value that is sent as null, since None is left out of a request."""


def as_json(value: object) -> Any:
    if value is NULL:
        return None
    if isinstance(value, datetime):
        return time_text(value)
    if isinstance(value, Mapping):
        return {name: as_json(each) for name, each in value.items()}
    if isinstance(value, Iterable) and not isinstance(value, str | bytes):
        return [as_json(each) for each in value]
    return value


def only_given(values: Mapping[str, object]) -> dict[str, Any]:
    return {name: value for name, value in values.items() if value is not None}


def null_if_none(value: object) -> object:
    return NULL if value is None else value


def null_if_empty(value: object) -> object:
    return NULL if value == "" else value


def names(given: object) -> object:
    """Return a single name as a list of one, and anything else as it is. Iterating over it would give its letters."""
    return [given] if isinstance(given, str) else given


def code_in(link: str) -> str:
    """The code at the end of a link, which may also be given alone."""
    return link.rpartition("/")[2]


def time_text(at: datetime) -> str:
    """For a request. A naive time is this machine's local time."""
    return at.astimezone().isoformat()


def utc_text(at: datetime) -> str:
    """Return a time from an answer in the form in which the node wrote it."""
    return at.isoformat(timespec="milliseconds").replace("+00:00", "Z")
