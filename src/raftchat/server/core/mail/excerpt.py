"""Renders the beginning of a message for a mail, as text and as HTML, with its lines, quotes, lists, code and links.

The message is read by the web client's rules. Its characters stay text, and a link shows where it leads, because people
trust a mail that comes from their team.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from typing import NamedTuple

from raftchat.chat.conversation import markdown
from raftchat.chat.conversation.markdown_inline import AFTER_URL, Edge, Verbatim, host_of, label_of, spans_of
from raftchat.server.core.mail.document import BLUE, CONTROLS, GREY, Excerpt, unlinked

CHARACTERS_MAX = 1000
LINES_MAX = 30
_WORD_MAX = 40
_URL_MAX = 2000
"""A URL that crosses the limit is kept whole, or else left out: a part of it would lead elsewhere."""
_READ_MAX = 4000
"""Characters whose blocks are found. Twenty of the longest messages would stall the worker."""
_TAGS = {"**": "b", "__": "b", "*": "i", "_": "i", "~~": "s"}
_CODE_STYLE = "font:14px/1.4 monospace;background:#f3f4f6;border-radius:4px"


class _Block(NamedTuple):
    content: Excerpt
    kind: str = "text"
    """`text`, `quote`, `item` or `code`."""


def excerpt(message: str, files: Sequence[str], side: str) -> Excerpt:
    """Render a message and the names of its files. `side`: where the reader's lines begin, `left` or `right`."""
    reader = _Reader(message, side)
    blocks = reader.blocks()
    for line in [*["…"] * reader.is_cut, *(f"📎 {unlinked(name)}" for name in files)]:
        blocks.append(_paragraph(_literal(line)))
    return _joined(blocks)


class _Reader:
    """Reads a message until its characters or lines are used up."""

    def __init__(self, message: str, side: str) -> None:
        self._side, self._characters, self._lines = side, CHARACTERS_MAX, LINES_MAX
        self._parts = markdown.parts_of(read := _beginning(message, _READ_MAX))
        self.is_cut = len(read) < len(message)

    def blocks(self) -> list[_Block]:
        """Return the blocks up to the end of the present quote or item."""
        blocks, cells = list[_Block](), list[Excerpt]()
        for part in self._parts:
            if part is markdown.CLOSING or part is markdown.NEW_LINE:
                blocks += self._row(cells)
                cells = []
                if part is markdown.CLOSING:
                    break
            elif isinstance(part, markdown.Opening):
                blocks += self._container(part.strip())
            elif isinstance(part, markdown.Code):
                blocks += self._code(self._taken(part))
            elif part is not markdown.NEXT_CELL:
                text = _inline(self._taken("———" if part is markdown.RULE else part))
                cells.append(text._replace(html=f"<b>{text.html}</b>") if isinstance(part, markdown.Heading) else text)
        return blocks + self._row(cells)

    def _taken(self, part: str) -> str:
        """Return as much of a part as the limits allow. The caller counts its last line, which cells share."""
        if not (whole := part.strip("\n").rstrip()):
            return ""
        text = _beginning("\n".join(whole.split("\n")[: max(self._lines, 0)]), self._characters)
        self._characters, self._lines = max(self._characters - len(text), 0), self._lines - text.count("\n")
        if len(text) < len(whole):
            self.is_cut = True
            self._parts.close()
        return text

    def _row(self, cells: list[Excerpt]) -> list[_Block]:
        """Return a paragraph, or a row of a table."""
        if not any(cell.text for cell in cells):
            return []
        self._lines -= 1
        return [_paragraph(Excerpt(*map(" | ".join, zip(*cells, strict=True))))]

    def _code(self, code: str) -> list[_Block]:
        if not code:
            return []
        self._lines -= 1
        text, html = _literal(code)
        style = f"margin:4px 0;padding:6px 8px;white-space:pre-wrap;{_CODE_STYLE}"
        return [_Block(Excerpt(_prefixed(text, "    "), f'<pre dir="ltr" style="{style}">{html}</pre>'), "code")]

    def _container(self, label: str) -> list[_Block]:
        """Return a quote, or the item that has this label."""
        text, html = _joined(self.blocks())
        if not text:
            return []
        if not label:
            style = f"margin:4px 0;padding:0 10px;border-{self._side}:3px solid #e1e5ec;color:{GREY}"
            return [_Block(Excerpt(_prefixed(text, "> "), f'<blockquote style="{style}">{html}</blockquote>'), "quote")]
        indent = " " * (len(label) + 1)
        text = f"{label} {_prefixed(text, indent).removeprefix(indent)}"
        # Mail programs give real lists their own bullets, and have no boxes for them.
        cells = f'<td valign="top" style="white-space:nowrap">{label}&nbsp;</td><td>{html}</td>'
        table = '<table role="presentation" cellspacing="0" style="font:inherit;color:inherit">'
        return [_Block(Excerpt(text, f"{table}<tr>{cells}</tr></table>"), "item")]


def _beginning(text: str, length_max: int) -> str:
    """Cut a text after a whole word, if its script has spaces, and never within a URL."""
    if len(text) <= length_max:
        return text
    for url in re.finditer(rf"https?://[^\s{AFTER_URL}]*", text[: (end_max := length_max + _URL_MAX)]):
        if url.start() < length_max < url.end():
            return text[: url.end() if url.end() < end_max else url.start()]
    space = max(text.rfind(" ", 0, length_max + 1), text.rfind("\n", 0, length_max + 1), 0)
    return text[: space if length_max - space < _WORD_MAX else length_max]


def _paragraph(content: Excerpt) -> _Block:
    return _Block(content._replace(html=f'<div dir="auto">{content.html}</div>'))


def _joined(blocks: list[_Block]) -> Excerpt:
    """Join blocks. In plain text, an empty line ends a quote, a list or code, to keep it apart from what follows."""
    lines = list[str]()
    for before, block in zip([None, *blocks], blocks, strict=False):
        is_apart = before and before.kind != "text" and not before.kind == block.kind == "item"
        lines.append("\n" * bool(is_apart) + block.content.text)
    return Excerpt("\n".join(lines), "".join(block.content.html for block in blocks))


def _prefixed(text: str, prefix: str) -> str:
    return "\n".join((prefix + line).rstrip() for line in text.split("\n"))


def _literal(text: str) -> Excerpt:
    lines = [re.sub(CONTROLS, " ", line.expandtabs(4)) for line in text.split("\n")]
    return Excerpt("\n".join(lines), "<br>".join(map(escape, lines)))


def _inline(source: str, *, in_link: bool = False) -> Excerpt:
    """Render a paragraph. In the text, struck words keep their `~~`, and code its backticks."""
    done = list[Excerpt]()
    for span in spans_of(source):
        if isinstance(span, Edge):
            done.append(Excerpt(span.mark * (span.mark == "~~"), f"<{'/' * span.closes}{_TAGS[span.mark]}>"))
        else:
            done.append(_literal(span) if isinstance(span, str) else _verbatim(span, in_link=in_link))
    return Excerpt(*map("".join, zip(*done, strict=True)))


def _verbatim(span: Verbatim, *, in_link: bool) -> Excerpt:
    """Render code, a link or an escaped `@`."""
    token, typed = span
    if span.code:
        text, html = _literal(span.code)
        return Excerpt(f"`{text}`", f'<code dir="ltr" style="{_CODE_STYLE}">{html}</code>')
    if token["silent"] or in_link:
        return _literal(token["silent"] or typed)
    url = _literal(span.url)
    anchor = f'<a href="{url.html}" style="color:{BLUE}"'
    if not token["href"] or (label := _inline(label_of(token), in_link=True)).text == url.text:
        return Excerpt(f"<{url.text}>" if token["bracketed"] else url.text, f'{anchor} dir="ltr">{url.html}</a>')
    host = f'<span dir="ltr" style="color:{GREY};font-size:13px">({escape(host_of(url.text))})</span>'
    return Excerpt(f"{label.text} <{url.text}>", f'{anchor} dir="auto">{label.html}</a> {host}')
