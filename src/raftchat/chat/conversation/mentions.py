"""Finds the mentions in a text. Does not know accounts or who may read a room."""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable
from itertools import islice

from raftchat.config import NAME_SIZE_MAX_BYTES

EVERYBODY = ("here", "all")
_SAME_AS_ALL = ("channel", "everyone")
"""Slack's words. They are reported as `all`, which every client knows."""
MENTIONS_MAX = 100
"""Per message. Further ones stay plain text."""
_ENDS_MAX = 8
"""Names may have spaces and punctuation, so several ends are tried for each `@`."""
_TRIED_MAX_CHARACTERS = 32_000
"""Of all names tried for one message, once normalised: that makes some 18 times as long, and comparing them is slow."""

_CODE_OR_LINK = re.compile(r"```.*?(?:```|\Z)|``[^\n]+?``|`[^`\n]+`|https?://\S+", re.DOTALL)
_UNSPACED = r"\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u3005-\u9fff\uac00-\ud7a3\uff66-\uff9f\U00020000-\U0003ffff"
"""Thai, Lao, Burmese, Khmer, Japanese, Chinese and Korean put no space beside a name. As in web/state/mentions.js."""
_START = re.compile(rf"@(?<![^\W{_UNSPACED}]@)(?<!\\@)(?=\S)")
_UNSPACED_END = re.compile(rf"\S(?=[.@-]?[{_UNSPACED}])")
_END = re.compile(r"\S(?![.@-]?\w)")
"""`@yan.li` and `@all-hands` do not end after `yan` and `all`."""


def may_mention(text: str) -> bool:
    """False is certain, and cheap."""
    return "@" in text and _START.search(text) is not None


def mentions_in(text: str, name_of: Callable[[str], str | None]) -> list[str]:
    """The mentioned names in order, each once. `name_of` gives the exact name for a typed one, if there is any."""
    if not may_mention(text):
        return []
    text = _CODE_OR_LINK.sub("\n", text)
    found: dict[str, None] = {}
    tried = 0
    for start in islice(_START.finditer(text), MENTIONS_MAX):
        rest = text[start.end() : start.end() + NAME_SIZE_MAX_BYTES + 2].partition("\n")[0]
        rest = _START.split(rest, maxsplit=1)[0]
        ends = {end.end() for pattern in (_END, _UNSPACED_END) for end in islice(pattern.finditer(rest), _ENDS_MAX)}
        for end in sorted(ends, reverse=True):
            typed = rest[:end]
            tried += len(unicodedata.normalize("NFKC", typed))
            if tried > _TRIED_MAX_CHARACTERS:
                return list(found)
            name = typed.lower() if typed.lower() in EVERYBODY else name_of(typed)
            names = ["all"] * (typed.lower() in _SAME_AS_ALL) + ([name] if name else [])
            if names:
                found |= dict.fromkeys(names)
                break
    return list(found)
