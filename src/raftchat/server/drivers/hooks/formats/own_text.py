"""What the formats share whose senders write Markdown of their own, which keeps its links and styles."""

from __future__ import annotations

import re
from collections.abc import Callable

from raftchat.chat.patterns import lazy_pattern
from raftchat.slack_text.markdown import URL, bold, joined

READ_MAX = 64_000
"""In characters of a payload. Discord itself takes 8,000 of text, and Teams 28,000 in all."""
LINE_MAX = 2048
"""In characters of a plain text. Discord takes so many in a footer."""
_VERBATIM = lazy_pattern(rf"(```.*?(?:```|\Z)|``[^`\n]+``|`[^`\n]+`|{URL})", re.DOTALL)


def with_prose(markdown: str, change: Callable[[str], str]) -> str:
    """Return the Markdown with `change` applied to all but its code and its URLs."""
    return "".join(piece if n % 2 else change(piece) for n, piece in enumerate(_VERBATIM.split(markdown)))


def field(name: str, value: str) -> str:
    """Return a card's field. Both arguments are Markdown, and either may be empty."""
    name = name.removesuffix(":")
    return joined((name and bold(f"{name}:"), value), "\n" if "\n" in value or value.startswith("```") else " ")
