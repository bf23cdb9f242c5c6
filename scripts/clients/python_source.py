"""Lays out generated Python."""

from __future__ import annotations

import re
import textwrap
from collections.abc import Iterable, Mapping, Sequence

_WIDTH = 120
_NOTICE = "`make reference` writes this file from the server's declarations."


def module(summary: str, imports: Mapping[str, Sequence[str]], body: str) -> str:
    """Return a module's source. Of `imports`, which has names by their module, it imports those that `body` uses."""
    used = set(re.findall(r"\w+", re.sub(r'(?s)""".*?"""', "", body)))
    wanted = {source: [each for each in names if each.split()[-1] in used] for source, names in imports.items()}
    lines = [
        f"from {source} import {names[0]}" if len(names) == 1 else bracketed(f"from {source} import (", names, ")", 0)
        for source, names in wanted.items()
        if names
    ]
    head = "\n".join([f'"""{summary}\n\n{_NOTICE}\n"""\n', "from __future__ import annotations\n", *lines])
    return f"{head}\n\n\n{body.strip()}\n"


def bracketed(opening: str, items: Iterable[str], closing: str, level: int) -> str:
    """Return a list in brackets: on one line if that fits, else with a line for each item. `level`: the indentation."""
    items, margin = list(items), "    " * level
    line = f"{margin}{opening}{', '.join(items)}{closing}"
    if len(line) <= _WIDTH and "\n" not in line:
        return line
    lines = textwrap.indent("".join(f"{item},\n" for item in items), f"{margin}    ")
    return f"{margin}{opening}\n{lines}{margin}{closing}"


def docstring(paragraphs: Iterable[str], level: int) -> str:
    margin = "    " * level
    text = "\n\n".join(paragraphs).replace("\\", "\\\\").replace('"""', '\\"""')
    lines = [part for line in text.splitlines() for part in wrapped(line, _WIDTH - len(margin) - 6)]
    end = '"""' if len(lines) == 1 and not text.endswith('"') else '\n"""'
    return textwrap.indent('"""' + "\n".join(lines) + end, margin)


def wrapped(line: str, width: int) -> list[str]:
    return textwrap.wrap(line, width, break_long_words=False, break_on_hyphens=False) or [""]
