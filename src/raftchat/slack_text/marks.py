"""Turns mrkdwn's `*bold*` and `~struck~` into Markdown, and keeps the stars that are text. Takes linear time.

mrkdwn has no escape, so senders put an invisible character beside a mark. Healthchecks puts U+034F before each star of
a schedule. That one needs no backslash, since the web client takes it for the end of a word.
"""

from __future__ import annotations

import re

from raftchat.chat.patterns import lazy_pattern

_SOFT_HYPHEN = "\u00ad"
_INVISIBLE = f"{_SOFT_HYPHEN}\u034f\u200b\u200c\u200d\u2060\ufeff"
_SPACED = r"[^\W_\u0e00-\u0e7f\u3005-\u9fff\uac00-\ud7af\uff66-\uff9f]"
"""A letter or digit, but not of Thai, Japanese, Chinese or Korean, which put no space beside a star."""
_PHRASE_START = r"(?<![^\s、。\uff0c\uff1a\uff01\uff1f「はがをにでともへのず是请請])"
"""After a space, punctuation or a particle. Other stars multiply (縦*横*高さ) or mask a name (张*三)."""
_BOLD = lazy_pattern(
    r"(?<![^\W_])(?<![*/\\\u034f])\*(?![\s.])([^*\n]+)(?<![\s/])\*(?![^\W_]|\*)"
    rf"|{_PHRASE_START}\*(?![\s.])([^*\n、。\uff0c]+)(?<![\s/])\*(?!{_SPACED}|\*)"
)
"""Slack's own rule, or a part of a clause in a script without spaces. `web/marks/slack.js` has the same two rules."""
_STRUCK = lazy_pattern(r"(?<![^\W_])(?<![~\u034f])~(?![\s/])([^~\n]+)(?<!\s)~(?![^\W_]|~)")
_FIELD = rf"(?:[{_INVISIBLE}]?\*[{_INVISIBLE}]?|[0-9]{{1,4}})"
_WILDCARDS = lazy_pattern(rf"(?<![\w*\\]){_FIELD}(?:[-:,/]{_FIELD}){{2,8}}(?: {_FIELD}(?:[-:,/]{_FIELD}){{1,8}})?")
"""A date or a time as systemd's timers have it, `*-*-* *:00`, or a list of cron."""
_CRON_LINE = lazy_pattern(r"^(?=\*(?: [0-9*/,-]++){2}(?: (?:[0-9*/,-]|[A-Z]{3})++){2}(?!\S))", re.MULTILINE)
"""Markdown would take its first star for a bullet, or five stars among other lines for a rule."""


def with_markdown_marks(text: str) -> str:
    """Return the text with Markdown's marks for bold and struck words. It must have no code and no URLs."""
    if "*" in text:
        text = _BOLD.sub(_bold, _WILDCARDS.sub(_wildcards, text))
        if "\n" in text or not text.startswith("* * "):
            text = _CRON_LINE.sub(r"\\", text)
    return _STRUCK.sub(r"~~\1~~", text)


def _wildcards(found: re.Match[str]) -> str:
    return _escaped(found[0]) if _BOLD.search(found[0]) else found[0]


def _bold(found: re.Match[str]) -> str:
    # A zero-width space alone is no escape: senders also use it to make a part of a word bold.
    inside = found[1] or found[2]
    words = inside.strip(_INVISIBLE)
    is_text = words != words.strip() or found.string.endswith(_SOFT_HYPHEN, 0, found.start())
    return _escaped(found[0]) if is_text else f"**{inside}**"


def _escaped(text: str) -> str:
    return text.replace("*", "\\*")
