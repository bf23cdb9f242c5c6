"""Bounds the work for a large payload, of which only the beginning fits into a message."""

from __future__ import annotations

from itertools import islice
from typing import Any

_VALUE_COST = 8
"""In characters, for each value, since an empty one takes time too."""
_STRING_MIN = 1000
"""Names, titles and mentions are kept, wherever they stand in their object."""
_TAIL = 200
"""The end of a long string closes its code, or says who should read it."""
_MEMBERS_MAX = 200
_DEPTH_MAX = 100


class Clipper:
    def __init__(self, characters: int) -> None:
        """`characters`: about so many are kept, and half as many of one string."""
        self._left, self._string_max = characters, characters // 2
        self.has_cut = False

    def clipped(self, value: Any, depth: int = 0) -> Any:
        self._left -= _VALUE_COST
        if isinstance(value, str):
            size = max(_STRING_MIN, min(self._left, self._string_max))
            self._left -= min(size, len(value))
            if len(value) <= size + _TAIL:
                return value
            self.has_cut = True
            return f"{value[:size]}\n…\n{value[-_TAIL:]}"
        if not isinstance(value, list | dict):
            return value
        if depth > _DEPTH_MAX or self._left <= 0:
            self.has_cut = True
            return None
        kept: Any
        if isinstance(value, dict):
            kept = {name: self.clipped(value[name], depth + 1) for name in islice(value, _MEMBERS_MAX)}
        else:
            kept = []
            while len(kept) < len(value) and self._left > 0:
                kept.append(self.clipped(value[len(kept)], depth + 1))
        self.has_cut |= len(kept) < len(value)
        return kept
