"""Makes scripts and styles smaller. A script's tokens stay on their lines, so a stack trace leads to the source."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Set
from itertools import count
from string import ascii_letters

LITERAL = "\0"
"""Stands for a string, a regular expression, or a template's text."""

# One space stays between two words, and where `+ +`, `- -`, `/x/ / 2`, `/x/ in`, `1 .x` or `< !--` would merge.
_SPARE_SPACES = r" (?:(?<![\w$\0+/<-] ) *|(?<=[\w$\0] )(?![\w$./ ])|(?<=[+/<-] )(?![\0+!/ -]))"
_CSS_STRING_OR_SPARE = (
    r"""(?s)("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|/\*.*?\*/\s*|(?<=[{};:,>])\s+| (?=[{>])"""
    r"|;\s*(?=\})|(?<= )0(?=\.\d)"
)
_DECLARED = r"(?:const|let|function) (\w+)"
_DECLARED_LIST = r"const\[([\w$,]+)\]|\(([\w$,]+)\)=>"
_MAYBE_PROPERTY = r"[{,]\n*([\w$]+)(?=\n*[,}:=(])|[;}*]\n*([\w$]+)(?=[(=;])|(?:get|set|async|static) ([\w$]+)"
"""A key, a shorthand or a class member. It also matches some arguments and statements, which only costs bytes."""
_VARIABLE = r"(?<![\w$#])(?<![^.]\.)([\w$]+)"
_KEPT = (
    "as async from get of set static caches close confirm crypto document event fetch focus history location name "
    "navigator open origin parent performance screen self status top window"
)
"""Words that a module may declare in one scope, and use as a keyword or a browser's global in another."""


def minify_module(code: str, literals: list[str], shared: Set[str] | None) -> str:
    """Drop spaces, and shorten the names of variables and private members.

    `code` is a whole module, with `LITERAL` for each of `literals`. `shared` names its imports and exports, which
    stay. If it is None, all variables keep their names.
    """
    names: defaultdict[str, str] = defaultdict(lambda: _private_name(len(names)))
    code = re.sub(r"#[\w$]+", lambda name: names[name[0]], re.sub(_SPARE_SPACES, "", code))
    if shared is not None:
        code = _shorten_variables(code, shared)
    return "".join(part + literal for part, literal in zip(code.split(LITERAL), [*literals, ""], strict=True))


def minify_styles(styles: str) -> str:
    """Drop comments, the white space after punctuation, leading zeros, and each block's last semicolon."""
    return re.sub(_CSS_STRING_OR_SPARE, r"\1", styles)


def _shorten_variables(code: str, shared: Set[str]) -> str:
    """Rename each declared name in all scopes at once, which needs no parser. One that may be a property stays."""
    listed = ",".join(map("".join, re.findall(_DECLARED_LIST, code))).split(",")
    kept = {*_KEPT.split(), *shared, *map("".join, re.findall(_MAYBE_PROPERTY, code))}
    declared = {name for name in (*re.findall(_DECLARED, code), *listed) if len(name) > 2} - kept
    parts = re.split(_VARIABLE, code)
    words = parts[1::2]
    used = dict.fromkeys(words)
    # A call of `t` marks a text for the catalogs.
    short = (f"{letter}{round or ''}" for round in count() for letter in ascii_letters if letter != "t")
    names = dict(zip(filter(declared.__contains__, used), (name for name in short if name not in used), strict=False))
    parts[1::2] = map(names.get, words, words, strict=True)
    return "".join(parts)


def _private_name(number: int) -> str:
    round, letter = divmod(number, len(ascii_letters))
    return f"#{ascii_letters[letter]}{round or ''}"
