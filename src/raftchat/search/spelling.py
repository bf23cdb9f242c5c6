"""Finds words as programmers write them, in a query and in a found text: `C++`, `--force`, `v1.2.3`, `My%20Plan.pdf`.

Its twin finds the same in records; a test compares the two.

Cython twin: `search/_terms.pyx::put_spellings`.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Iterator, Sequence
from urllib.parse import unquote

from raftchat.chat.patterns import lazy_pattern

SIGNED = b" :s"
"""Begins the pattern of a word together with its signs."""

_SIGNED = lazy_pattern(
    r"(?<![a-z0-9])(?:[a-z0-9]+\+\+|[a-z]#(?![a-z]))|(?<!\S)(?:--|[.$])[a-z][a-z0-9]*(?![^\W_]|[*\u0300-\u036f])",
    re.IGNORECASE,
)
_OPTION = lazy_pattern(r"([A-Za-z0-9]+)(?:[-=_.:/].*)?")
_VERSION = lazy_pattern(r"(?<=[A-Za-z])[0-9]+\.[0-9][0-9.]*")
_ENCODED_WORD = lazy_pattern(r"(?<!\S)(?=\S*%[0-9A-Fa-f]{2})\S+")
_ENCODED_CHARACTER = lazy_pattern(r"(?:%[0-9A-F]{2}(?:%[89AB][0-9A-F]){0,3})|.", re.IGNORECASE)


def signed_words(typed: str) -> list[str]:
    """Return the typed words whose signs matter, such as `C++`, in lower case."""
    return [word.lower() for word in _SIGNED.findall(unicodedata.normalize("NFKC", typed)) if word.isascii()]


def signed_pattern(word: str) -> bytes:
    return b"%b%b " % (SIGNED, word.encode())


def option_pattern(excluded: str) -> bytes:
    """Return the pattern of a word as a command's option, `-rf` for `rf`. It is empty if the word cannot be one."""
    found = _OPTION.fullmatch(excluded)
    return signed_pattern(f"-{found[1].lower()}") if found else b""


def signed_places(text: str, pattern: bytes) -> Iterator[tuple[int, int]]:
    """Yield the start and end of each place at which a text has the word of a signed pattern."""
    word = pattern.removeprefix(SIGNED).decode().strip()
    before = "" if word[0] in ".$" else "(?<![a-z0-9])"
    after = "(?![a-z0-9])" if word[-1].isalnum() else ""
    return (found.span() for found in re.finditer(before + re.escape(word) + after, text, re.IGNORECASE))


def other_readings(text: str) -> Iterator[tuple[str, Sequence[int]]]:
    """Yield a text's version numbers without the letters before them, and its words with `%20` decoded.

    With each comes the place in the text of each of its characters, and of its end.
    """
    for version in _VERSION.finditer(text):
        yield version[0], range(version.start(), version.end() + 1)
    for word in _ENCODED_WORD.finditer(text) if "%" in text else ():
        characters = list(_ENCODED_CHARACTER.finditer(text, *word.span()))
        yield "".join(unquote(each[0])[0] for each in characters), [*(each.start() for each in characters), word.end()]
