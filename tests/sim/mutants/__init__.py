"""Mutation testing: plants bugs in the code under test, each of which the checkers must find.

A mutant replaces pieces of a function's source text. A piece that does not occur exactly once raises `StaleMutant`, so
a mutant cannot silently plant nothing. `planted.py` has the list. Does not know what a bug does or what detects it.
"""

from __future__ import annotations

import importlib
import inspect
import textwrap
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass
from types import FunctionType
from unittest.mock import patch

from tests.sim.plan import Plan


class StaleMutant(Exception):
    """The code has changed since the mutant was written: update the mutant."""


@dataclass(frozen=True)
class Edit:
    """In the function `place` ("module:name" or "module:Class.name"), `old` becomes `new`."""

    place: str
    old: str
    new: str


@dataclass(frozen=True)
class Mutant:
    name: str
    edits: tuple[Edit, ...]

    @contextmanager
    def planted(self) -> Iterator[None]:
        """Within this block the code has the bug."""
        places = {edit.place: [e for e in self.edits if e.place == edit.place] for edit in self.edits}
        with ExitStack() as stack:
            stack.enter_context(without_short_iterations())
            for place, edits in places.items():
                stack.enter_context(_edited(place, edits))
            yield


def without_short_iterations() -> AbstractContextManager[object]:
    """Turn off short iterations, whose Cython would bypass a bug in Python. `twins.py` plants bugs in the Cython."""
    return patch.object(Plan, "short_iterations", False)


@contextmanager
def _edited(place: str, edits: list[Edit]) -> Iterator[None]:
    function = function_at(place)
    source = textwrap.dedent(inspect.getsource(function))
    for edit in edits:
        if source.count(edit.old) != 1:
            raise StaleMutant(f"{place} has {edit.old!r} {source.count(edit.old)} times, not once")
        source = source.replace(edit.old, edit.new)
    if source.startswith("@"):
        source = source.partition("\n")[2]
    namespace = dict(function.__globals__)
    exec(compile(source, f"<mutant of {place}>", "exec"), namespace)
    # The code is replaced, not the function, so that whoever has imported it has the bug too.
    code, function.__code__ = function.__code__, namespace[function.__name__].__code__
    try:
        yield
    finally:
        function.__code__ = code


def function_at(place: str) -> FunctionType:
    module, _, path = place.partition(":")
    found: object = importlib.import_module(module)
    try:
        for name in path.split("."):
            found = inspect.getattr_static(found, name)
    except AttributeError:
        raise StaleMutant(f"{place} does not exist any more") from None
    if isinstance(found, property):
        found = found.fget
    if not isinstance(found, FunctionType):
        raise StaleMutant(f"{place} is not a function any more")
    return found
