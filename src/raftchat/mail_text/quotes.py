"""Finds what an answer quotes of earlier mails, so that its own words are what people see first."""

from __future__ import annotations

import re
from itertools import groupby

_QUOTE_LINES_MAX = 12
"""A longer quote above or between an answer's own words keeps only its last lines."""
_SIGNATURE_LINES_MAX = 12
_FROM = re.compile(
    r"\*?(?:from|date|von|de|van|da|från|fra|od|от|发件人|寄件者|差出人|보낸 사람) ?[:：]", re.IGNORECASE
)
_FIELD = re.compile(r"\*?[^\W\d][\w -]{0,20}[:：]")
_SEPARATOR = re.compile(r"[-_]{3,}(?:[^-_]{1,40}[-_]{3,})?")
_WROTE = re.compile(r"(?:-+ )?On .{5,200} wrote:(?: -+)?")
_DATE = re.compile(r"\d:\d\d|\d{4}")


def split_history(lines: list[str]) -> tuple[list[str], list[str]]:
    """Split an answer into its own lines and the earlier mails below them, which are returned as one quote."""
    start = min(_start_of_copy(lines), _start_of_last_quote(lines))
    if not any(line.strip() and not _is_quoted(line) for line in lines[:start]):
        return lines, []
    history = [line if _is_quoted(line) else f"> {line}" for line in lines[start:]]
    return _with_short_quotes(lines[:start]), history


def _is_quoted(line: str) -> bool:
    return line.startswith(">")


def _start_of_copy(lines: list[str]) -> int:
    """Return where an earlier mail begins that has no marks of a quote, as from Outlook. Else the number of lines."""
    filled = [(at, line.strip()) for at, line in enumerate(lines) if line.strip()]
    for number, (at, line) in enumerate(filled):
        following = [text for _, text in filled[number + 1 : number + 5]]
        if _FROM.match(line) and sum(_FIELD.match(text) is not None for text in following) >= 2:
            return filled[number - 1][0] if number and _SEPARATOR.fullmatch(filled[number - 1][1]) else at
        if _WROTE.fullmatch(line) and not any(map(_is_quoted, following)):
            return at
    return len(lines)


def _start_of_last_quote(lines: list[str]) -> int:
    """Return where the quote that ends the mail begins, with its "Ann wrote:". Else the number of lines."""
    filled = [at for at, line in enumerate(lines) if line.strip()]
    last = filled[-_SIGNATURE_LINES_MAX:]
    signature = next((at for at in last if lines[at].rstrip() == "--"), len(lines))
    if not any(_is_quoted(lines[at]) for at in last if at > signature):
        filled = [at for at in filled if at < signature]
    start = len(lines)
    while filled and _is_quoted(lines[filled[-1]]):
        start = filled.pop()
    if start == len(lines) or not filled or not lines[at := filled[-1]].rstrip().endswith((":", "：")):
        return start
    # A long one is wrapped, and then stands apart as a short paragraph that begins with the date.
    first = next((n for n in (at, at - 1, at - 2) if n > 0 and not lines[n - 1].strip()), at)
    if first < at and _DATE.search(lines[first]) and any("@" in line for line in lines[first : at + 1]):
        return first
    return at if _DATE.search(lines[at]) or "@" in lines[at] or "wrote:" in lines[at] else start


def _with_short_quotes(lines: list[str]) -> list[str]:
    kept: list[str] = []
    for is_quote, group in groupby(lines, _is_quoted):
        run = list(group)
        if is_quote and len(run) > _QUOTE_LINES_MAX:
            shown = _QUOTE_LINES_MAX // 2
            run = [f"> … ({len(run) - shown} more quoted lines are in the original)", *run[-shown:]]
        kept += run
    return kept
