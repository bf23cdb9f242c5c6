"""Escapes untrusted text, so that a terminal displays it instead of executing it.

Control characters can start escape sequences or reverse the text direction. They are shown as in JSON: `\\u001b`.
"""

from __future__ import annotations

import json
import re
from typing import Any

# C0, DEL and C1; line and paragraph separators; bidirectional controls (Unicode TR 9, section 2); lone surrogates.
_CONTROLS = re.compile("[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ud800-\udfff]")
_CONTROLS_IN_JSON = re.compile(_CONTROLS.pattern.replace("\x00-\x1f", ""))
"""JSON escapes C0 characters in strings itself, and the line feeds of its layout must stay."""


def as_text(value: object) -> str:
    """`value` as one line, with control characters escaped."""
    return _CONTROLS.sub(_escaped, str(value))


def as_lines(value: object) -> str:
    """Like `as_text`, but keep line breaks. Further lines are indented, so that none can pass for another message."""
    return "\n  ".join(map(as_text, str(value).split("\n")))


def all_as_text(value: Any) -> Any:
    """Apply `as_text` to every string value in decoded JSON."""
    if isinstance(value, dict):
        return {key: all_as_text(one) for key, one in value.items()}
    if isinstance(value, list):
        return [all_as_text(one) for one in value]
    return as_text(value) if isinstance(value, str) else value


def as_json(value: Any, *, indent: int | None = None) -> str:
    """JSON that is safe for a terminal, and decodes to exactly `value`."""
    return in_json(json.dumps(value, ensure_ascii=False, indent=indent))


def in_json(document: str) -> str:
    """Escape the control characters in a JSON document without changing its value."""
    return _CONTROLS_IN_JSON.sub(_escaped, document)


def escape(char: str) -> str:
    """The escape of a character in bash and Python; up to U+FFFF, also in JavaScript and JSON."""
    return f"\\u{ord(char):04x}" if ord(char) < 0x10000 else f"\\U{ord(char):08x}"


def _escaped(match: re.Match[str]) -> str:
    return escape(match[0])
