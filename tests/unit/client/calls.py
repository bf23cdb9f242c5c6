"""The calls of `Client`, and arguments with which each can be tried."""

from __future__ import annotations

import inspect
import io
import itertools
from collections.abc import Iterator
from datetime import UTC, datetime
from typing import Any

from raftchat.client import Client, File, Repeat

CALLS = {name for name in dir(Client) if not name.startswith("_")}
ARGUMENTS: dict[str, list[Any]] = {
    "Sequence[str]": [["a", "b"]],
    "Sequence[str] | None": [["a"], None],
    "str": ["🙂"],
    "int": [7],
    "int | None": [7, None],
    "Iterable[int]": [[7]],
    "Iterable[str] | None": [["x"], None],
    "Iterable[str]": [["x"]],
    "bool": [True],
    "datetime": [datetime.now(UTC)],
    "datetime | Repeat": [datetime.now(UTC), Repeat("day", "09:00")],
    "File": [File("0" * 64, "a", "text/plain", 1)],
    "IO[bytes]": [io.BytesIO()],
    "Mapping[str, Any]": [{}],
    "bytes | None": [b"x", None],
    "bytes | os.PathLike[str] | str | IO[bytes]": [b"x"],
}
"""Values to try for a required parameter, by its type."""


def ways_to_call(method: Any) -> Iterator[dict[str, Any]]:
    choices = {}
    for name, parameter in inspect.signature(method).parameters.items():
        if parameter.default is parameter.empty and parameter.kind is not parameter.VAR_POSITIONAL:
            is_choice = parameter.annotation.startswith("Literal")
            choices[name] = [parameter.annotation.split("'")[1]] if is_choice else ARGUMENTS[parameter.annotation]
        elif name in ("user", "room"):
            choices[name] = [None, "x"]
    return (dict(zip(choices, values, strict=True)) for values in itertools.product(*choices.values()))
