"""Turns a mail's HTML into the plain text that its writer's program would have sent beside it."""

from __future__ import annotations

import re
from html.parser import HTMLParser
from typing import NamedTuple

from raftchat.mail_text.decoding import cleaned
from raftchat.mail_text.result import SHORTENED

_DEPTH_MAX = 200
"""Elements that are open at once. Mails leave many unclosed."""
_STEP = 256 * 1024
_PIECES_MAX = 40_000
"""Far more text than a message holds."""
_UNSHOWN = frozenset(("script", "style", "title", "template", "xml"))
_VOID = frozenset(("area", "base", "br", "col", "embed", "hr", "img", "input", "link", "meta", "source", "wbr"))
_PARAGRAPHS = frozenset(("p", "h1", "h2", "h3", "h4", "h5", "h6", "blockquote", "pre", "ul", "ol", "dl"))
_LINES = frozenset(("div", "li", "tr", "table", "dt", "dd", "section", "article", "header", "footer", "center"))
_CLOSED_BY_NEXT = frozenset(("p", "li", "td", "th", "a"))
_HIDING = re.compile(r"(?<![\w-])display\s*:\s*none", re.IGNORECASE)
_SPACES = re.compile(r"[ \t\n]+")
_TARGET = re.compile(r"(https?://\S.*)|(?:mailto|tel):([^?]+).*", re.IGNORECASE)


class _Element(NamedTuple):
    tag: str
    is_hidden: bool
    quotes: int
    """The number of quotes around its content."""
    is_preformatted: bool
    gap: int = 0
    """The line ends before and after it: 1 for a line, 2 for a paragraph."""
    target: str = ""
    """Where a link leads."""
    words_at: int = 0
    """The number of pieces of text before it."""


def _is_decoration(picture: dict[str, str]) -> bool:
    """Whether a picture is a spacer or a tracking pixel. One within the mail is none, also without a description."""
    is_remote = picture.get("src", "").startswith("http")
    return bool({picture.get("width"), picture.get("height")} & {"0", "1"}) or (is_remote and picture.get("alt") == "")


class _Writer(HTMLParser):
    def __init__(self) -> None:
        super().__init__()
        self.pieces: list[str] = []
        self._open = [_Element("", False, 0, False)]
        self._numbers: dict[int, int] = {}
        """The last item's number, by the depth of each numbered list."""
        self._gap, self._quotes, self._before = 0, 0, ""
        """What the next words begin with: line ends, and a list's marker or a cell's separator."""

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        given = {name: value or "" for name, value in attrs}
        if tag in _CLOSED_BY_NEXT and self._open[-1].tag == tag:
            self.handle_endtag(tag)
        outer = self._open[-1]
        is_hidden = outer.is_hidden or tag in _UNSHOWN or _HIDING.search(given.get("style", "")) is not None
        # Outlook writes each line as a paragraph without margins.
        is_line = tag in _LINES or given.get("class", "").startswith("Mso")
        gap = 0 if is_hidden else 1 if is_line else 2 if tag in _PARAGRAPHS else 0
        self._gap = max(self._gap, gap)
        if not is_hidden:
            self._begin(tag, given)
        if tag not in _VOID and len(self._open) < _DEPTH_MAX:
            link = _TARGET.fullmatch(given.get("href", "").strip()) if tag == "a" else None
            target = (link[1] or link[2]).replace(" ", "%20") if link else ""
            quotes, is_preformatted = outer.quotes + (tag == "blockquote"), outer.is_preformatted or tag == "pre"
            self._open.append(_Element(tag, is_hidden, quotes, is_preformatted, gap, target, len(self.pieces)))

    def _begin(self, tag: str, given: dict[str, str]) -> None:
        """Write what a start tag shows by itself."""
        depth = len(self._open)
        if tag == "br":
            self._gap = min(2, self._gap + 1)
        elif tag == "hr":
            self._gap = 2
            self._write("---")
            self._gap = 2
        elif tag == "ol":
            self._numbers[depth + 1] = 0
        elif tag == "li" and self._open[-1].tag == "ol":
            self._numbers[depth] += 1
            self._before = f"{self._numbers[depth]}. "
        elif tag == "li":
            self._before = "- "
        elif tag in ("td", "th") and not self._gap:
            self._before = " | "
        elif tag == "img" and not _is_decoration(given):
            description = " ".join(given.get("alt", "").split())
            self._write(f"[picture: {description}]" if description else "[picture]")

    def handle_endtag(self, tag: str) -> None:
        at = next((at for at in range(len(self._open) - 1, 0, -1) if self._open[at].tag == tag), None)
        while at is not None and len(self._open) > at:
            element = self._open[-1]
            if element.target and not element.is_hidden:
                self._write_target(element)
            self._gap = max(self._gap, element.gap)
            self._open.pop()

    def _write_target(self, link: _Element) -> None:
        """Write where a link leads after its label, because a stranger's label can lie."""
        label = "".join(self.pieces[link.words_at :]).strip()
        if label and not label.rstrip("/").endswith(link.target.rstrip("/")):
            self.pieces.append(f" ({link.target})")

    def handle_data(self, data: str) -> None:
        if self._open[-1].is_hidden:
            return
        if not self._open[-1].is_preformatted:
            self._write(_SPACES.sub(" ", data))
            return
        for number, line in enumerate(data.split("\n")):
            self._gap = min(2, self._gap + bool(number))
            self._write(line)

    def _write(self, words: str) -> None:
        element = self._open[-1]
        begins_line = self._gap > 0 or not self.pieces
        if not element.is_preformatted and (begins_line or self._before or self.pieces[-1].endswith(" ")):
            words = words.lstrip(" ")
        if not words:
            return
        if begins_line:
            blank = "\n" + ">" * min(self._quotes, element.quotes) if self._gap > 1 else ""
            self.pieces.append(f"{blank}\n{'> ' * element.quotes}")
            self._before, self._quotes = self._before.removeprefix(" | "), element.quotes
        self.pieces.append(self._before + words)
        self._gap, self._before = 0, ""


def text_of_html(html: str) -> str:
    """Return what a reader of the HTML sees. Links are written out, and pictures are named but never fetched."""
    writer = _Writer()
    for start in range(0, len(html), _STEP):
        if len(writer.pieces) > _PIECES_MAX:
            writer.pieces.append(f"\n\n{SHORTENED}")
            break
        writer.feed(html[start : start + _STEP])
    else:
        writer.close()
    return cleaned("".join(writer.pieces)).replace("\xa0", " ")
