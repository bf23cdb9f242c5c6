"""Decodes query strings and path segments strictly: invalid input is refused, never repaired.

Reads ignore unknown parameters, and requests that change something refuse them (`write_check.py`). A known
parameter that is repeated or invalid is always refused.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import lru_cache
from urllib.parse import unquote_to_bytes

from raftchat.chat.errors import Refused
from raftchat.chat.text import room_key
from raftchat.config import Config
from raftchat.server.core.http.problems import Problem, refused_name

INDEX_MAX = 2**63 - 1
_DIGITS_MAX = len(str(INDEX_MAX))

_BAD_ESCAPE = re.compile(rb"%(?![0-9A-Fa-f]{2})")


def whole_number(digits: str | bytes) -> int | None:
    """Parse a decimal number from a client. None if it is not one, or has more digits than INDEX_MAX.

    Leading zeros count as digits, because Python raises ValueError for some thousands of digits of any value.
    """
    return int(digits) if len(digits) <= _DIGITS_MAX and digits.isascii() and digits.isdigit() else None


def _decode(raw: bytes, what: str, code: str) -> str:
    """Percent-decode (RFC 3986 section 2.1) to UTF-8. Raises Problem `code`."""
    if b"%" in raw and _BAD_ESCAPE.search(raw):
        raise Problem(code, f"{what} contains a '%' that is not followed by two hexadecimal digits.")
    try:
        return unquote_to_bytes(raw).decode()
    except UnicodeDecodeError:
        raise Problem(code, f"{what} is not UTF-8 after percent-decoding.") from None


def segment_decoder(config: Config) -> Callable[[bytes], bytes]:
    """A cached function from a raw path segment to the room's key. It raises Problem `invalid_path`, `room_…`."""

    @lru_cache(maxsize=4096)
    def room_of_segment(segment: bytes) -> bytes:
        name = _decode(segment, "The room's name", "invalid_path")
        try:
            return room_key(name, config)
        except Refused as refused:
            raise refused_name(refused) from None

    return room_of_segment


def user_of_segment(segment: str) -> str:
    """The name in a raw path segment. Raises Problem `invalid_path`."""
    return _decode(segment.encode("latin-1"), "The user's name", "invalid_path")


def title_of_segment(segment: str) -> str:
    """The room's title in a raw path segment. Raises Problem `invalid_path`."""
    return _decode(segment.encode("latin-1"), "The title", "invalid_path")


class Query:
    """The parameters of one request."""

    __slots__ = ("_config", "_values")

    def __init__(self, raw: bytes, config: Config) -> None:
        """Raises Problem `invalid_query` if it cannot be decoded."""
        self._config = config
        self._values: dict[str, list[str]] = {}
        for pair in raw.split(b"&") if raw else ():
            if pair:
                name, _, value = pair.replace(b"+", b" ").partition(b"=")
                self._values.setdefault(_decode(name, "The query", "invalid_query"), []).append(
                    _decode(value, "The query", "invalid_query")
                )

    def last_values(self) -> dict[str, str]:
        return {name: values[-1] for name, values in self._values.items()}

    def text(self, name: str, *, strict: bool = False) -> str | None:
        """The value, or None if it is missing or empty, as forms and scripts leave it. `strict` keeps an empty value:
        for changes and positions, it means that the client lost the value."""
        values = self._values.get(name)
        if values and not strict and "" in values:
            values = [value for value in values if value]
        if not values:
            return None
        if len(values) > 1:
            raise Problem("invalid_query", f"{name} is given {len(values)} times.")
        return values[0]

    def all(self, name: str) -> list[str]:
        return self._values.get(name, [])

    def position(self, name: str) -> int | None:
        """An ID, index or epoch. An empty value is refused, because ignoring it would skip or repeat messages."""
        return _number(name, self.text(name, strict=True), 0)

    def limit(self, default: int, maximum: int) -> int:
        """At least 1. More than `maximum` means `maximum`: the Link header says that there is more."""
        limit = _number("limit", self.text("limit"), 1)
        return default if limit is None else min(limit, maximum)

    def flag(self, name: str, *, strict: bool = False) -> bool:
        value = self.text(name, strict=strict)
        if value not in (None, "true", "false"):
            raise Problem("invalid_query", f"{name} must be true or false.")
        return value == "true"

    def local(self) -> bool:
        value = self.text("consistency")
        if value not in (None, "local", "linearizable"):
            raise Problem("invalid_query", "consistency must be local or linearizable.")
        return value == "local"

    def min_index(self) -> int:
        return self.position("min_index") or 0


def _number(name: str, value: str | None, minimum: int) -> int | None:
    if value is None:
        return None
    number = whole_number(value)
    if number is None or not minimum <= number <= INDEX_MAX:
        raise Problem("invalid_query", f"{name} must be a whole number from {minimum} to {INDEX_MAX}.")
    return number
