"""Shortens the names that no other module can see: private members, and variables that are not exported.

A variable is replaced throughout the block that declares it, by a name that the module does not use. An inner variable
of the same name is replaced too, so it still hides the outer one. Without a parser, a variable cannot always be told
from a key, as in `{ name }`. Such a variable keeps its name.
"""

from __future__ import annotations

import re
from bisect import bisect_left
from collections.abc import Iterator
from itertools import count, product
from string import ascii_uppercase

_DECLARATION = (
    r"(?m)(?:const(?<![\w$.#].....)(?<!export const)|let(?<![\w$.#]...)) ([\w$]+|\[[\w$, ]+\])"
    r"|function(?:(?<=^function)|(?<=^async function))\*? ([\w$]+)"
)
"""Each alternative begins with its keyword, because a pattern that begins by looking behind is slow."""
_SOMETIMES_KEYWORDS = {"as", "async", "from", "get", "of", "set", "static"}
_VARIABLE = r"(?:(?<![\w$.#])|(?<=\.\.\.))[\w$]+"
_MAYBE_TAKEN = r"[A-Z](?<![\w$].)[A-Z]?(?![\w$])"
_BEFORE_KEY = ("{", ",", ";", "}", "*", "get", "set", "static", "async")
_AFTER_KEY = r"\s*(?:[:,;}=]|as\b)"
"""In an object, a class, or a list of imports or exports. Methods are told from calls by their bodies."""
_MODULE = -1
"""Stands for a bracket's offset outside all brackets."""

type Edit = tuple[int, int, str]
"""A start and an end offset, and the text that replaces what is between them."""


def shortening_edits(code: str) -> list[Edit]:
    """Return the edits that shorten a module's own names. `code` has spaces in place of its comments and literals."""
    taken = set(re.findall(_MAYBE_TAKEN, code))
    members = [(found.start(), found[0]) for found in re.finditer(r"#[\w$]+", code)]
    edits: list[Edit] = []
    for prefix, uses in (("#", members), ("", _Variables(code).safe_uses())):
        free = (prefix + name for name in _short_names() if name not in taken)
        short = dict(zip(dict.fromkeys(name for _, name in uses), free, strict=False))
        edits += [(start, start + len(name), short[name]) for start, name in uses]
    return edits


def _short_names() -> Iterator[str]:
    """Yield A to Z, then AA and so on. Capitals make no keyword, and no call that looks like a marked text."""
    for length in count(1):
        yield from map("".join, product(ascii_uppercase, repeat=length))


class _Variables:
    """A module's constants, `let` variables and top-level functions."""

    def __init__(self, code: str) -> None:
        self._code = code
        self._word = re.compile(_VARIABLE)
        self._brackets = [_MODULE]
        self._open_after = [_MODULE]
        """For each of the brackets, the offset of the innermost one that is open after it."""
        self._closing = {_MODULE: len(code)}
        opened = [_MODULE]
        for bracket in re.finditer(r"[()\[\]{}]", code):
            if bracket[0] in "([{":
                opened.append(bracket.start())
            elif len(opened) > 1:
                self._closing[opened.pop()] = bracket.start()
            self._brackets.append(bracket.start())
            self._open_after.append(opened[-1])

    def safe_uses(self) -> list[tuple[int, str]]:
        """Return the offset and name of each use that can be replaced, in the order of the code."""
        safe: set[tuple[int, str]] = set()
        for declaration in re.finditer(_DECLARATION, self._code):
            block = self._bracket_around(declaration.start())
            if block != _MODULE and self._code[block] != "{":
                continue
            for name in set(re.findall(r"[\w$]+", declaration[1] or declaration[2])) - _SOMETIMES_KEYWORDS:
                uses = list(self._uses(name, block))
                if not any(self._may_be_key(start, name) for start in uses):
                    safe.update((start, name) for start in uses)
        return sorted(safe)

    def _bracket_around(self, offset: int) -> int:
        return self._open_after[bisect_left(self._brackets, offset) - 1]

    def _uses(self, name: str, block: int) -> Iterator[int]:
        """Yield the offsets in a block where `name` is a whole word, and follows no dot of a member."""
        start, end = block, self._closing.get(block, len(self._code))
        while (start := self._code.find(name, start + 1, end)) >= 0:
            if (word := self._word.match(self._code, start)) and word[0] == name:
                yield start

    def _may_be_key(self, start: int, name: str) -> bool:
        code, end, bracket = self._code, start + len(name), self._bracket_around(start)
        if bracket == _MODULE or code[bracket] != "{" or not code[bracket:start].rstrip().endswith(_BEFORE_KEY):
            return False
        if code.startswith("(", end):
            return bool(re.compile(r"\)\s*\{").match(code, self._closing.get(end, end)))
        return bool(re.compile(_AFTER_KEY).match(code, end))
