"""Writes the Markdown that the web client shows (web/text/markdown.js). Takes linear time.

How a link must be written depends on its neighbours, which are known last. So `link` puts control characters around
it, which no input has, and `finished` replaces them.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from itertools import pairwise
from urllib.parse import quote

from raftchat.chat.conversation.markdown_inline import AFTER_URL, HOST_IN_SENTENCE
from raftchat.chat.patterns import lazy_pattern

URL = rf"""(?:{HOST_IN_SENTENCE}|https?://[^\s<>"'`\x00-\x03{AFTER_URL}]+)"""
"""What the web client takes for a link by itself, if the punctuation at its end is left off."""

_BARE, _BARE_END, _LABELLED = "\x01", "\x02", "\x03"
_LINK = lazy_pattern(f"{_BARE}([^{_BARE_END}]*){_BARE_END}|{_LABELLED}")
_WEB = lazy_pattern("https?://(?=.)", re.IGNORECASE)
_UNSAFE_IN_URL = lazy_pattern(r"""[\s\ufeff<>"`|]""")
"""No URL may have these. Others stay as they are, because servers may tell `(` from `%28`."""
_FITS_PARENTHESES = lazy_pattern(r"(?:[^'()]|\([^'()]*\))*")
_FITS_BARE = lazy_pattern(rf"(?!{HOST_IN_SENTENCE})https?://[^\W_][^'(){AFTER_URL}]*(?<![.,;:!?\]}}*_~])")
_ENDS_BARE = lazy_pattern(r"[.,;:!?)*_~]{0,12}(?:\s|\Z)")
_PAIRED_BRACKETS = lazy_pattern(r"(?:[^\[\]]|\[[^\[\]]{0,50}\])*")
_LABEL_MAX = 300
"""The web client takes no longer label for a link."""
_NO_HEADING = lazy_pattern(r"^(?=# )", re.MULTILINE)
_MARK = lazy_pattern(rf"{URL}|(`|(?<!\s)\*|\*(?!\s)|~(?=~)|(?<!\w)_(?=\S))")
_MAY_NEED_ESCAPE = lazy_pattern(r"[`*~_#\]]")
_LABEL_END = lazy_pattern(r"\](?=\(<?(?:https?://|$))")
"""The `]` of a link, which gets a space after it. A backslash would not do: the web client keeps the one in `C:\\[`."""
_AT = lazy_pattern(rf"{URL}|(?<![^\W_\u0e00-\U0010ffff])(@+)(?=\S)")
_AT_EVERYBODY = lazy_pattern(rf"{_AT.pattern}(?=(?i:all|here|channel|everyone)(?![A-Za-z0-9]))")
"""Not in an email address. From Thai on, there are scripts that put no space before a name."""
_TICKS = lazy_pattern("`+")
_FENCE = lazy_pattern(r"^((?:> ?)*)(`{3,})[^`\n]*$", re.MULTILINE)
_CUT = "\n… (shortened)"
_CLOSING_MAX_BYTES = 64
"""Room for the fence that ends shortened code."""
_LINE_MAX = 4000
"""So many characters are given up to end with a whole line."""


def link(url: str, label: str) -> str:
    """`label` is Markdown. Either may be empty."""
    url, label = url.strip(), " ".join(label.split())
    if not (scheme := _WEB.match(url)):
        address = url.removeprefix("mailto:").removeprefix("tel:")
        shown = literal(address)
        return f"{label} ({shown})" if label and address and label not in (address, shown) else label or shown
    safe = scheme[0].lower() + _UNSAFE_IN_URL.sub(lambda found: quote(found[0]), url[scheme.end() :])
    bare = _BARE + safe + _BARE_END
    if label in ("", url):
        return bare
    if _LINK.search(label):
        return f"{label} {bare}"
    if len(label) > _LABEL_MAX or not _PAIRED_BRACKETS.fullmatch(label):
        return f"{label} ({bare})"
    return _LABELLED + (f"[{label}]({safe})" if _FITS_PARENTHESES.fullmatch(safe) else f"[{label}](<{safe}>)")


def finished(text: str) -> str:
    """With each link written so that it begins and ends where it should. Most URLs need no `<>`."""
    pieces: list[str] = []
    end = 0
    for found in _LINK.finditer(text):
        before, url = text[end : found.start()], found[1]
        word = before.rsplit(maxsplit=1)[-1] if before[-1:].strip() else ""
        # A backslash would escape the link's bracket, and a URL would swallow the link.
        if word.endswith("\\") or (url is None and "://" in word and not word.endswith(")")):
            before, word = before + " ", ""
        end = found.end()
        if url is not None and ("://" in word or not _FITS_BARE.fullmatch(url) or not _ENDS_BARE.match(text, end)):
            url = f"<{url}>"
        pieces += (before, url or "")
    return "".join(pieces) + text[end:]


def literal(text: str) -> str:
    """Markdown that shows a sender's own plain text, and mentions nobody. It escapes little: people also read it in
    terminals. URLs stay links, so for the text of anybody else, use `chat/conversation/escaping.py`."""
    return silenced(marks_escaped(text))


def marks_escaped(text: str) -> str:
    """Like `literal`, but mentions still count."""
    if not _MAY_NEED_ESCAPE.search(text):
        return text
    # A backslash before a backtick would undo its escape, and the code that began there could swallow a link.
    return no_headings(_MARK.sub(_escaped, _LABEL_END.sub("] ", text.replace("\\`", "\\ `"))))


def silenced(text: str) -> str:
    """`text` has no code."""
    return _AT.sub(_escaped, text) if "@" in text else text


def everybody_silenced(text: str) -> str:
    """Like `silenced`, but people's names still mention them."""
    return _AT_EVERYBODY.sub(_escaped, text) if "@" in text else text


def _escaped(found: re.Match[str]) -> str:
    return f"\\{found[1]}" if found[1] else found[0]


def no_headings(text: str) -> str:
    return _NO_HEADING.sub(r"\\", text)


def joined(texts: Iterable[str], between: str = "\n") -> str:
    return between.join([text.strip("\n").rstrip() for text in texts if text.strip()])


def side_by_side(texts: Iterable[str]) -> str:
    """Join the texts, with a space only where two neighbours would together make code or a link."""

    def clash(one: str, two: str) -> bool:
        is_link = one.endswith("]") and _LABEL_END.match(f"]{two}") is not None
        return is_link or (one.endswith(("\\", "`")) and two.startswith(("`", "\\`")))

    if len(texts := [*filter(None, texts)]) == 1:
        return texts[0]
    return "".join(" " * clash(one, two) + two for one, two in pairwise(["", *texts]))


def marked(text: str, mark: str) -> str:
    """Each line between marks. White space stays outside, or the marks would not count."""
    lines = ((line, line.strip()) for line in text.split("\n"))
    return "\n".join(line.replace(words, mark + words + mark[::-1], 1) if words else line for line, words in lines)


def bold(text: str) -> str:
    return text if "**" in text or "```" in text else marked(text, "**")


def code(text: str) -> str:
    return marked(text, _more_ticks(text, 1) + " " * ("`" in text))


def fenced(text: str) -> str:
    fence = _more_ticks(text, 3)
    return "\n".join((fence, text.strip("\n"), fence))


def _more_ticks(text: str, least: int) -> str:
    """The web client counts up to eight."""
    return "`" * min(8, max([least, *(len(ticks) + 1 for ticks in _TICKS.findall(text))]))


def quoted(text: str) -> str:
    return "\n".join(f"> {line}".rstrip() for line in text.strip("\n").split("\n")) if text.strip() else ""


def shortened(text: str, size_max_bytes: int, *, is_cut: bool = False) -> str:
    """The beginning, and a note that says so. Half a URL would lead elsewhere, so no link is cut.

    `is_cut`: something was left out before.
    """
    note = _CUT if is_cut and text else ""
    if len((text + note).encode()) <= size_max_bytes:
        return text + note
    kept = text.encode()[: max(0, size_max_bytes - len(_CUT.encode()) - _CLOSING_MAX_BYTES)].decode(errors="ignore")
    line_end = kept.rfind("\n", max(1, len(kept) - _LINE_MAX))
    kept = kept[:line_end] if line_end > 0 else without_half_link(kept)
    opening = None
    for fence in _FENCE.finditer(kept):
        opening = fence if opening is None else None if fence[2].startswith(opening[2]) else opening
    closing = f"\n{opening[1]}{opening[2]}" if opening else ""
    return kept + closing[:_CLOSING_MAX_BYTES] + _CUT


def without_half_link(beginning: str) -> str:
    """The beginning of a longer text, without the URL or `[label](URL)` that may go on after it."""
    word = max(map(beginning.rfind, " \t\n")) + 1
    url = beginning.find("://", word)
    if url < 0:
        return beginning
    start = beginning.rfind("http", word, url)
    if beginning.endswith(("](", "](<"), 0, start):
        start = beginning.rfind("[", max(0, start - _LABEL_MAX - 4), start)
    return beginning[:start] if start > 0 else beginning
