"""Finds the pieces of a paragraph that the web client shows as ordinary text.

This follows web/text/markdown-inline.js rule by rule, and the reasons for the rules are given there.
tests/unit/chat/test_mentions.py compares the two.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Iterator
from functools import lru_cache
from typing import NamedTuple

from raftchat.chat.patterns import lazy_pattern

_OPEN_MARKS_MAX = 8
_BREAK = "\0"
"""Stands for what ends a piece: a mark, code, a link or an escaped `@`. No message has this character."""

# JavaScript's \w and \d are ASCII. Python's \w is its [\p{L}\p{N}_].
_W = "[A-Za-z0-9_]"
_PATH_START = rf"(?<![^\W_])[A-Za-z]:\\|(?<!\S)\.\.?\\|%{_W}{{1,30}}%\\|\\\\?(?=[^\W_])"
_PATH_REST = rf"(?:[\w.$~()\[\] -]{{1,60}}(?<! )\\)*(?:\*\.\*?|\*(?!\*))?[\w.$-]*(?!{_W}|:)"
_HREF = r"""https?://(?:[^\s<>"'()]|\([^\s<>"'()]*\))+"""
_TARGET = rf"(?:{_HREF}|<https?://[^\s<>]+>)"
AFTER_URL = (
    r"\u00ab\u00bb\u060c\u061b\u061f\u06d4\u0964\u0965\u2014\u2018-\u201f\u2026\u3001\u3002\u3008-\u3011\u3014-\u301b"
    r"\uff01\uff08\uff09\uff0c\uff0e\uff1a\uff1b\uff1f\uff61-\uff64"
)
"""Punctuation that ends a bare URL, as the inside of a character class."""
_UNSPACED = r"[\u0e00-\u0e7f\u3040-\u9fff\uac00-\ud7af]"
HOST_IN_SENTENCE = (
    rf"https?://[A-Za-z0-9.-]{{1,253}}\.[A-Za-z]{{2,24}}(?::[0-9]{{1,5}})?(?={_UNSPACED})"
    rf"(?!{_UNSPACED}{{1,20}}\.[A-Za-z])"
)
_FACE = rf"(?:\\|(?<=\\))_\(.{{1,12}}?\)_/|(?<![^\s(])(?:[-^>*]_+[-^<*]|;_;|\._\.|>_>|<_<)(?!{_W})"
_DUNDER = (
    rf"(?<!{_W})__(?:[a-z]{_W}{{0,30}}|[A-Z]{{1,20}}_[A-Z_]{{1,30}}|FILE|LINE|DIR|CLASS|METHOD|FUNCTION|DEV)__(?!{_W})"
)
_QUOTED_MARK = r""""[*_]{1,2}"|'[*_]{1,2}'|-\*-"""
_SLASHED_PATH = (
    rf"""(?:(?<![^\s("':=~.])/|(?<!{_W})www\.)[A-Za-z0-9_./-]{{0,200}}[A-Za-z0-9/](?![A-Za-z]{{0,5}}:[/\\])"""
    r"|\*\*/[A-Za-z0-9_./-]{1,100}/\*\*"
)
_IN_NAME = rf"(?:(?<=\.)(?<!\.\.)[*_]|(?<=/)(?<!\*/)\*)(?=[A-Za-z0-9])|(?<=[A-Za-z0-9]/)_(?={_W}{{1,60}}/)"
_APOSTROPHE = "(?<=[A-Za-z])`(?=(?:[stmd]|re|ve|ll) )"
_TOKENS = (
    *(_FACE, _DUNDER, _QUOTED_MARK, _SLASHED_PATH, _IN_NAME, _APOSTROPHE),
    f"(?:{_PATH_START}){_PATH_REST}",
    r"\\(?P<escaped>[*_~`\[\]]|\\(?=[*_~`\[]))|(?P<maybe_escape>\\)(?=[-+#>|.)])",
    rf"(?<={_W})\\@[A-Za-z0-9_.-]+(?=\\{_W})|\\(?P<silent>@+)",
    r"(?<!`)(?P<ticks>`{1,8})(?!`)(?P<code>.+?)(?<!`)(?P=ticks)(?!`)",
    rf"""\[(?:[^\[\]\n]|\[[^\[\]\n]{{0,50}}\]){{1,300}}\]\((?P<href>{_TARGET})(?: "[^"\n]*")?\)""",
    r"""<(?P<bracketed>https?://[^\s<>"`|]+)>""",
    rf"""(?P<url>{HOST_IN_SENTENCE}|https?://(?:[^\W_]|\[)[^\s<>"'`{AFTER_URL}]*)""",
    r"(?P<mark>\*+|_+|~+)|(?P<newline>\n\s*)",
)
# Looking at the first character alone passes ordinary words several times as fast.
_TOKEN = lazy_pattern(rf"(?=[-\\_^>*.%`\[<~\n;/\x22']|[A-Za-z]:|http|www)(?:{'|'.join(_TOKENS)})")
INLINE_SIGNS = r"\\*_~`"
"""The characters of inline markup, for a regex's character class. A text without them or `://` needs no rewriting."""
_INLINE_SIGN = lazy_pattern(f"[{INLINE_SIGNS}]")
_IN_WORD = lazy_pattern(r"(?<=[A-Za-z0-9])\*+(?=[A-Za-z0-9])(?P<rest_of_word>[^\W_]{1,20}\*)?")
_BEFORE_BLOCK_ESCAPE = lazy_pattern(r"^ *(?:(?=\\[-+#>|])|[0-9]+(?=\\[.)] ))", re.MULTILINE)
"""The web client looks behind for this, which Python cannot."""
_UNSPACED_SCRIPTS = ("CJK", "IDEOGRAPHIC ITERATION", "HIRAGANA", "KATAKANA ", "HALFWIDTH", "HANGUL", "THAI")


class _Run(NamedTuple):
    """Marks in a row, such as `**`."""

    mark: str
    opens: bool
    closes: bool
    in_word: bool = False
    leaves_word: bool = False
    """It is inside a word that has no further run."""


class Edge(NamedTuple):
    """The beginning or end of a span, such as bold words."""

    mark: str
    closes: bool


class Verbatim(NamedTuple):
    """An inline token whose content is not parsed as Markdown: a code span, a link or an escaped `@`."""

    token: re.Match[str]
    typed: str

    @property
    def code(self) -> str:
        """The text of a code span without its backticks, or "" for any other token."""
        code = self.token["code"] or ""
        return code[1:-1] if code[:1] == code[-1:] == " " and code.strip() else code

    @property
    def url(self) -> str:
        """The URL of a link."""
        return (self.token["href"] or self.token["bracketed"] or self.typed).strip("<>")


def spans_of(text: str) -> Iterator[str | Edge | Verbatim]:
    """Yield a paragraph's runs of ordinary text, and what stands between them. Spans nest. Takes linear time."""
    set_aside: list[str | Verbatim] = []

    def placeholder(found: str | Verbatim) -> str:
        set_aside.append(found)
        return f"{_BREAK}{len(set_aside) - 1}{_BREAK}"

    pieces = rewritten(text.replace(_BREAK, " "), placeholder, lambda token, typed: placeholder(Verbatim(token, typed)))
    opened = set[str]()
    for at, piece in enumerate(pieces.split(_BREAK)):
        if at % 2 == 0:
            yield piece
        elif isinstance(found := set_aside[int(piece)], Verbatim):
            yield found
        else:  # Both ends of a span have the same placeholder.
            yield Edge(found, piece in opened)
            opened.add(piece)


def host_of(url: str) -> str:
    """Return a link's host, as browsers find it."""
    return str(re.findall(r"https?:[/\\]*(?:[^/\\?#]*@)?([^/\\?#]*)", url)[0])


def pieces_of(text: str) -> list[str]:
    """The runs of ordinary text, without marks and escapes. Takes linear time."""
    return rewritten(text, lambda mark: _BREAK, lambda token, typed: _BREAK).split(_BREAK)


def links_of(text: str) -> list[str]:
    """The URLs of a paragraph's links, as they were typed."""
    links = []

    def note(token: re.Match[str], typed: str) -> str:
        if url := typed if token["url"] else token["href"] or token["bracketed"]:
            links.append(url.strip("<>"))
        return ""

    rewritten(text, lambda mark: "", note)
    return links


def without_marks(text: str, *, in_link: bool = False) -> str:
    """The characters that the web client shows. Struck words keep their `~~`."""

    def shown(token: re.Match[str], typed: str) -> str:
        if token["code"]:
            return Verbatim(token, typed).code
        if token["href"] and not in_link:
            return without_marks(label_of(token), in_link=True)
        return token["silent"] or (not in_link and token["bracketed"]) or typed

    return rewritten(text, lambda mark: mark if mark == "~~" else "", shown)


def label_of(link: re.Match[str]) -> str:
    """The Markdown between the brackets of `[label](URL)`."""
    return link.string[link.start() + 1 : link.start("href") - len("](")]


def rewritten(text: str, edge: Callable[[str], str], verbatim: Callable[[re.Match[str], str], str]) -> str:
    """The text without escapes, and with other things in place of its markup. Takes linear time.

    `edge` gets the marks that begin or end a span, such as `**`. `verbatim` gets the match and the text of code, a link
    or an escaped `@`.
    """
    if "://" not in text and not _INLINE_SIGN.search(text):
        return text
    block_escapes = {found.end() for found in _BEFORE_BLOCK_ESCAPE.finditer(text)} if "\\" in text else set()
    parts: list[str] = []
    openers: list[tuple[_Run, int]] = []
    end = 0
    while token := _TOKEN.search(text, end):
        kind, start = token.lastgroup, token.start()
        typed = _trimmed_url(token[0]) if kind == "url" else token[0]
        parts.append(text[end:start])
        end = start + len(typed)
        if kind == "mark":
            run = _run(typed[:4], text[start - 1 : start] or " ", text[end : end + 1] or " ")
            if in_word := _IN_WORD.match(text, start):
                run = run._replace(in_word=True, leaves_word=not in_word["rest_of_word"])
            _add_mark(run, typed, parts, openers, edge)
        elif kind == "newline":
            openers = [(run, at) for run, at in openers if len(run.mark) > 1 and "\n" not in typed[1:]]
            parts.append(typed)
        elif kind == "escaped":
            parts.append(typed[1])
        elif kind == "maybe_escape":
            parts.append("" if start in block_escapes else typed)
        else:
            parts.append(verbatim(token, typed) if kind else typed)
    return "".join((*parts, text[end:]))


def _trimmed_url(url: str) -> str:
    surplus = url.count(")") - url.count("(")
    end = len(url)
    while surplus > 0 if url[end - 1] == ")" else url[end - 1] in ".,;:!?]}*_~":
        surplus -= url[end - 1] == ")"
        end -= 1
    return url[:end]


def _is_word(char: str) -> bool:
    return char.isalnum() or (unicodedata.category(char) in ("Mn", "Mc") and not "\ufe00" <= char <= "\ufe0f")


@lru_cache(maxsize=1024)
def _run(mark: str, before: str, after: str) -> _Run:
    if len(mark) != 2 if mark[0] == "~" else len(mark) > 3:
        return _Run(mark, opens=False, closes=False)
    is_strict = mark == "*" or mark[0] == "_"

    def fits(inside: str, outside: str) -> bool:
        if inside.isspace():
            return False
        if not _is_word(outside):
            return True
        is_punctuation = unicodedata.category(inside)[0] == "P" or inside in "$+<=>^`|~"
        return not is_strict and (
            not is_punctuation or inside == ":" or unicodedata.name(outside, "").startswith(_UNSPACED_SCRIPTS)
        )

    is_file_pattern = after in "./" and (before == "/" or mark == "*")
    is_power = mark == "**" and before.isascii() and (before.isalnum() or before == ")") and "0" <= after <= "9"
    is_product = mark == "*" and before in ")]"
    is_name = before == "@" and mark[0] == "_"
    return _Run(
        mark,
        opens=fits(after, before) and not (is_file_pattern or is_power or is_product or is_name) and after not in ")],",
        closes=fits(before, after) and before not in "([" and not (before == "/" and (is_file_pattern or mark == "*")),
    )


def _is_pair(opener: _Run, closer: _Run) -> bool:
    return (
        opener.mark[0] == closer.mark[0]
        and not (opener.leaves_word and closer.in_word)
        and not ((opener.closes or closer.opens) and len(opener.mark) + len(closer.mark) == 3)
    )


def _add_mark(
    run: _Run, rest: str, parts: list[str], openers: list[tuple[_Run, int]], edge: Callable[[str], str]
) -> None:
    """`openers` has the runs that are still open, each with the index of its unused marks in `parts`."""
    n = len(openers) - 1
    while rest and run.closes and n >= 0:
        opener, at = openers[n]
        if not _is_pair(opener, run):
            n -= 1
            continue
        used = min(2, len(rest), len(parts[at]))
        parts[at], rest = parts[at][used:], rest[used:]
        parts.append(edge(run.mark[0] * used))
        parts[at + 1] = parts[-1] + parts[at + 1]
        del openers[n + 1 if parts[at] else n :]
        n = len(openers) - 1
    if rest and run.opens:
        openers.append((run, len(parts)))
        del openers[:-_OPEN_MARKS_MAX]
    parts += rest, ""  # The second becomes an edge if the marks open a span.
