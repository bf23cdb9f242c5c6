"""Escapes untrusted text for a CSV file, so that a spreadsheet shows it instead of running it as a formula.

Quoting a cell is not enough. A spreadsheet may split at semicolons or tabs, as Excel does in much of Europe. It then
takes the quotes for text, and begins a cell after each such separator and each line break.
"""

from __future__ import annotations

import re

import orjson

_CELL_START = r"(?:^|(?<=[,;\t\n\r\v\f\x85\u2028\u2029]))"
_SKIPPED = r'[\s"\x00-\x1f\ufeff]*+'
_SIGNS = "-=+@＝＋－＠"
_FORMULA = re.compile(f"{_CELL_START}(?={_SKIPPED}[{_SIGNS}])")
_FORMULA_OR_APOSTROPHE = re.compile(f"{_CELL_START}(?={_SKIPPED}[{_SIGNS}'])")
_FORMULA_SIGN = re.compile(f"{_CELL_START}({_SKIPPED})([{_SIGNS}])")
_JSON_STRING = re.compile(r'"(?:[^"\\]|\\.)*+"')


def as_cell(text: str, *, is_key: bool = False) -> str:
    """`text` with an apostrophe wherever a formula could begin. With `is_key`, different texts give different cells."""
    return (_FORMULA_OR_APOSTROPHE if is_key else _FORMULA).sub("'", text)


def as_json_cell(value: object) -> str:
    """`value` as JSON. A sign that could begin a formula becomes a \\u escape: an apostrophe would spoil the JSON."""

    def escaped(string: re.Match[str]) -> str:
        return _FORMULA_SIGN.sub(lambda found: f"{found[1]}\\u{ord(found[2]):04x}", string[0])

    return as_cell(_JSON_STRING.sub(escaped, orjson.dumps(value).decode()))
