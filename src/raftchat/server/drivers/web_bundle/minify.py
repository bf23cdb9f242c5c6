"""Makes scripts and styles smaller. A script's tokens stay on their lines, so a stack trace leads to the source."""

from __future__ import annotations

import re
from collections import defaultdict
from string import ascii_letters

LITERAL = "\0"
"""Stands for a string, a regular expression, or a template's text."""

# One space stays between two words, and where `+ +`, `- -`, `/x/ / 2`, `/x/ in`, `1 .x` or `< !--` would merge.
_SPARE_SPACES = r" (?:(?<![\w$\0+/<-] ) *|(?<=[\w$\0] )(?![\w$./ ])|(?<=[+/<-] )(?![\0+!/ -]))"
_CSS_STRING_OR_SPARE = (
    r"""(?s)("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|/\*.*?\*/\s*|(?<=[{};:,>])\s+| (?=[{>])"""
    r"|;\s*(?=\})|(?<= )0(?=\.\d)"
)


def minify_module(code: str, literals: list[str]) -> str:
    """Drop spaces, and shorten private names. `code` is a whole module, with `LITERAL` for each of `literals`."""
    names: defaultdict[str, str] = defaultdict(lambda: _private_name(len(names)))
    code = re.sub(r"#[\w$]+", lambda name: names[name[0]], re.sub(_SPARE_SPACES, "", code))
    return "".join(part + literal for part, literal in zip(code.split(LITERAL), [*literals, ""], strict=True))


def minify_styles(styles: str) -> str:
    """Drop comments, the white space after punctuation, leading zeros, and each block's last semicolon."""
    return re.sub(_CSS_STRING_OR_SPARE, r"\1", styles)


def _private_name(number: int) -> str:
    round, letter = divmod(number, len(ascii_letters))
    return f"#{ascii_letters[letter]}{round or ''}"
