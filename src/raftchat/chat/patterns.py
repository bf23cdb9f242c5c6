"""Regular expressions that are compiled at first use, instead of at every start.

It pays for long ones, and for wide ranges of Unicode, which `re` compiles one character at a time.
"""

from __future__ import annotations

import re
from typing import Any, cast


class _LazyPattern:
    def __init__(self, pattern: str, flags: int) -> None:
        self.pattern = pattern
        self._flags = flags

    def __getattr__(self, name: str) -> Any:
        value = getattr(re.compile(self.pattern, self._flags), name)
        setattr(self, name, value)  # Later uses find it without this method.
        return value


def lazy_pattern(pattern: str, flags: int = 0) -> re.Pattern[str]:
    """Like `re.compile`. Call the result's methods: functions such as `re.sub` do not take it."""
    return cast("re.Pattern[str]", _LazyPattern(pattern, flags))
