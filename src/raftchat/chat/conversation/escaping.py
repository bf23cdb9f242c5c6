"""Puts other people's text into Markdown that the product writes: a name, a label, an error of another server.

Backslashes cannot do that. The web client has no escape for a URL, an address, a `#room` or an emoji's code, and it
keeps the backslash in what looks like a Windows path. So text that could become any of these is written as code, in
which nothing has a meaning. web/text/escaping.js does the same in the web client.
"""

from __future__ import annotations

import re

from raftchat.chat.patterns import lazy_pattern

_BREAKS = lazy_pattern(r"[\s\x00-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069\ufeff]+")
"""White space, control characters, and the bidirectional controls that would reverse what follows."""
_MARK = lazy_pattern(r"[*~]|(?<![^\W_])_|_(?![^\W_])")
_MARKUP = lazy_pattern(
    rf"{_MARK.pattern}|[\\`|@]|\]\(|://|www\.|(?<![^\W_])#|(?<![A-Za-z0-9:]):(?:[a-z0-9_+'-]|[^\x00-\x7f])+(?::|$)"
    r"|^(?:>|[-+•] |[0-9]+[.)] |---)"
)
_LINK_TARGET = lazy_pattern(r"\](?=\(<?https?://)")
_TICKS = lazy_pattern("`+")
_TICKS_MAX = 8
"""The longest run of backticks that the web client takes as the delimiter of code."""
_WORD = r"\w+(?:[.-]+\w+)*"
_ROOM_LINK = lazy_pattern(rf"{_WORD}(?:[ &+',:]{{1,3}}{_WORD}){{0,7}}")
"""The names that `#` links as a whole (web/text/room-names.js)."""
_MAIL = lazy_pattern(r"[\w.+-]*[A-Za-z0-9]@[\w.-]+", re.ASCII)
_MARK_IN_PATH = lazy_pattern(r"[:.%][*~_]")


def as_text(text: str) -> str:
    """Markdown that shows `text` on one line, without a link, a mention, an emoji or a style."""
    line = _one_line(text)
    return _as_code(line) if _MARKUP.search(line) else line


def as_sentence(text: str) -> str:
    """`as_text` for a sentence that does not begin its line. Only the words that need it become code."""
    return re.sub(r"(?![“(])\S*[^\s.,;”]", lambda word: as_text(word[0]), _one_line(text))


def as_room(name: str) -> str:
    """`#name`, which the web client links to that room. It is code if a link would take only a part of the name."""
    is_link = _ROOM_LINK.fullmatch(name) and not _MARKUP.search(name)
    return f"#{name}" if is_link else _as_code(_one_line(f"#{name}"))


def as_mention(name: str) -> str:
    """`@name`. It is code, and so mentions nobody, if the name has markup that no backslash escapes."""
    line = _one_line(name)
    rest = "" if _MAIL.fullmatch(line) else _MARK.sub("!", line).replace("|", "!")  # One line makes no table.
    if _MARKUP.search(rest) or _MARK_IN_PATH.search(line):
        return _as_code(f"@{line}")
    return "@" + _MARK.sub(r"\\\g<0>", line)


def _one_line(text: str) -> str:
    return _BREAKS.sub(" ", text).strip()


def _as_code(line: str) -> str:
    # A link that a bracket before the code has begun would end inside it.
    line = _LINK_TARGET.sub("] ", line).replace("`" * _TICKS_MAX, "`" * (_TICKS_MAX - 1) + " ` ")
    taken = set(_TICKS.findall(line))
    ticks = next(run for count in range(1, _TICKS_MAX + 1) if (run := "`" * count) not in taken)
    padding = " " * bool(taken)
    return f"{ticks}{padding}{line}{padding}{ticks}"
