"""Finds the refusals that the server's source spells out, for the reference and for the test of their translations."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

_SOURCE = Path(__file__).resolve().parents[1] / "src" / "raftchat"
_CLASSES = {"Refused": "", "Problem": "", "BadQuery": "invalid_search", "NoPreview": "no_link_preview"}
"""The names of the exceptions that refuse a request, each with its error code if it has only one."""


class Refusal(NamedTuple):
    """A refusal as the source spells it out. `…` stands for whatever is known only at run time."""

    code: str
    detail: str
    """The template of the error's detail. Empty: that of its code in `KINDS`."""
    values: dict[str, str]


def refusals() -> Iterator[Refusal]:
    for path in sorted(_SOURCE.rglob("*.py")):
        source = path.read_text("utf-8")
        if path.relative_to(_SOURCE).parts[0] not in ("client", "peers") and re.search("|".join(_CLASSES), source):
            yield from _refusals_in(ast.parse(source))


def _refusals_in(tree: ast.Module) -> Iterator[Refusal]:
    assignments = sorted(
        (each for each in ast.walk(tree) if isinstance(each, ast.Assign)), key=lambda each: each.lineno
    )

    def text(node: ast.expr) -> str:
        match node:
            case ast.Constant(value):
                return str(value)
            case ast.JoinedStr(parts):
                return "".join(map(text, parts))
            case ast.Name(name) if name == "detail" or name.isupper():
                earlier = [each for each in assignments if each.lineno < node.lineno]
                return next((text(each.value) for each in earlier[::-1] if ast.unparse(each.targets[0]) == name), "…")
        return "…"

    for call in ast.walk(tree):
        if isinstance(call, ast.Call) and (name := ast.unparse(call.func).rpartition(".")[2]) in _CLASSES:
            code, detail, *_ = *filter(None, [_CLASSES[name]]), *map(text, call.args), ""
            values = {each.arg: text(each.value) for each in call.keywords if each.arg not in ("kind", "headers")}
            yield Refusal(code, detail, {key: value for key, value in values.items() if key})
