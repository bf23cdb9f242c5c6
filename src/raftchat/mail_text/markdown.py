"""Writes a stranger's plain text as Markdown that shows the same text, and mentions nobody.

Quotes, lists and rules mean the same in both, so they stay. URLs and mail addresses stay links, whose label is their
target. Unlike `chat/conversation/escaping.py`, which is for a few words, this makes code only of what no backslash
can escape.
"""

from __future__ import annotations

import re

from raftchat.chat.conversation.escaping import as_text
from raftchat.slack_text.markdown import URL, finished, link

_QUOTES_MAX = 4
_QUOTE_MARKS = re.compile(r" {0,3}>(?: ?>)* ?")
_LIST_MARKS = re.compile(r"[ \t]*(?:(?:[-*+•]|\d{1,3}[.)])[ \t]+(?=\S))?")
_RULE = re.compile(r"\s*([-_*=~])(?: *\1){2,}\s*")
_TABLE_RULE = re.compile(r"(?=.*\|)(?=.*-)[-:|\s]+")
_BLOCK_MARK = re.compile(r"^(?=#{1,6}(?:\s|$)|>|[-+]\s)")
_ADDRESS = r"(?<![\w.@+-])[A-Za-z0-9]+(?:[._+-][A-Za-z0-9]+)*@[A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)+(?![\w@])"
_LINKED = re.compile(rf"(?P<url>{URL})|{_ADDRESS}")
_BRACKETED_URL = re.compile(r"<(https?://[^\s<>]+)>")
_WORD = re.compile(r"(?![(<\"“])\S*[^\s.,;!?)>\"”]")
_MARK = re.compile(r"\*|~(?=~)|(?<=~)~|(?<![^\W_])_|_(?![^\W_])")
_NEEDS_CODE = re.compile(
    r"[\\`]|@.|@$(?<!^@)|\]\(|://|(?<![^\W_])#\w|(?<![A-Za-z0-9:]):(?:[a-z0-9_+'-]|[^\x00-\x7f])+:"
    # A backslash would be taken as part of a Windows path, or of a shrug.
    r"|(?:(?<![^\W_])[A-Za-z]:|^\.\.?|%)[*~_]|_\("
)


def line_as_markdown(line: str) -> str:
    """Return one line of a mail's text."""
    marks = quote[0] if (quote := _QUOTE_MARKS.match(line)) else ""
    prefix, rest = "> " * min(marks.count(">"), _QUOTES_MAX), line[len(marks) :].rstrip()
    if _RULE.fullmatch(rest):
        return f"{prefix}---"
    if _TABLE_RULE.fullmatch(rest):
        return prefix + as_text(rest)
    marker = item[0] if (item := _LIST_MARKS.match(rest)) else ""
    return (prefix + marker + _BLOCK_MARK.sub(r"\\", words_as_markdown(rest[len(marker) :]))).rstrip()


def words_as_markdown(words: str) -> str:
    """Return text that does not begin its line."""
    pieces: list[str] = []
    end, words = 0, _BRACKETED_URL.sub(r"(\1)", words)
    for found in _LINKED.finditer(words):
        target = _trimmed(found[0]) if found["url"] else found[0]
        pieces += (_escaped(words[end : found.start()]), link(target, "") if found["url"] else target)
        end = found.start() + len(target)
    return finished("".join(pieces) + _escaped(words[end:]))


def _trimmed(url: str) -> str:
    """Return a URL without the punctuation of the sentence around it."""
    surplus = url.count(")") - url.count("(")
    while url.endswith(tuple(".,;:!?]}*")) or (url.endswith(")") and (surplus := surplus - 1) >= 0):
        url = url[:-1]
    return url


def _escaped(text: str) -> str:
    return _WORD.sub(_escaped_word, text)


def _escaped_word(word: re.Match[str]) -> str:
    return as_text(word[0]) if _NEEDS_CODE.search(word[0]) else _MARK.sub(r"\\\g<0>", word[0])
