"""Finds what the web client shows as ordinary text in a message: not code, not a link, and without Markdown's marks.

The web client's Markdown is not CommonMark, so no library reads it the same way. This follows web/text/markdown.js rule
by rule, and the reasons for the rules are given there. tests/unit/chat/test_mentions.py compares the two.
"""

from __future__ import annotations

import re
from collections.abc import Generator, Iterable, Iterator

from raftchat.chat.conversation.markdown_inline import links_of, pieces_of, without_marks
from raftchat.chat.patterns import lazy_pattern

_TRIES_MAX = 2000
"""After so many blocks and lines, the rest is one paragraph."""
_DEPTH_MAX = 6

_FENCE = lazy_pattern(r"([^`]*)(`{3,8})([^`]*)")
_TILDE_FENCE = lazy_pattern(r"( *)(~~~)([A-Za-z0-9_]*)")
_ONE_LINE_FENCE = lazy_pattern(r" *```(?!`)((?:(?!```).)+)``` *")
_LANGUAGE = lazy_pattern(r" ?[A-Za-z0-9_+#.-]*")
_COMMON_LANGUAGE = lazy_pattern(r"|c|cpp|css|diff|go|html|java|js|json|py|python|rust|sh|bash|sql|text|ts|xml|yaml")
HEADING = lazy_pattern(r" {0,3}(?!# of )#{1,6}[ \t]+(\S.*)")
_RULE = lazy_pattern(r" {0,3}([-*_])(?: *\1){2,} *")
QUOTE = lazy_pattern(r" {0,3}>(?![=:0-9]|[_.]?<) ?")
_ITEM = lazy_pattern(r"[ \t]*(?:([-*+•])|[0-9]{1,3}[.)])[ \t]+(?=\S)")
_EMPTY_ITEM = lazy_pattern(r" *(?:([-*•])|[0-9]{1,3}[.)]) *$")
_TASK = lazy_pattern(r"^\[[ xX]\] +(?=\S)")
_HAS_CONTENT = lazy_pattern(r"[^\s*+-]")
_OUTER_BAR = lazy_pattern(r"^\||(?<!\\)\|$")
_BAR = lazy_pattern(r"(?<!\\)\|")
_DASHES = lazy_pattern(r":?-+:?")
_LINE_END = lazy_pattern("\r\n?|[\n\u2028\u2029]")
_SPACE_ONLY_IN_PYTHON = lazy_pattern("[\x1c-\x1f\x85]")
_MAY_BE_MARKUP = lazy_pattern(r"[\\_*~`\[<>|#\r\x1c-\x1f\x85\u2028\u2029\ufeff]|://|^[^\S\n]*[-+•0-9]", re.MULTILINE)
"""A message without any of this is one run of ordinary text."""


class _Literal(str):
    """What a message shows beside its paragraphs: a block of code, an item's number, or what separates them."""


class Code(_Literal):
    """A block of code, without its fences."""


class Opening(_Literal):
    """Begins a quote, or a list's item with its bullet, number or box. It lasts until `CLOSING`."""


class Heading(str):
    """The Markdown of a heading."""

    level = 1


class Cell(str):
    """The Markdown of a table's cell. The first row is the head."""

    row = column = 0
    align = "start"
    """`start`, `center` or `end`."""


NEW_LINE, NEXT_CELL, CLOSING, RULE = _Literal("\n"), _Literal(", "), _Literal(), _Literal()
"""Separators between the parts of a message. Two have the same text, so compare them with `is`."""

_Read = tuple[int, list[str], Iterable[str] | None]
"""The first line that a reader did not use; the lines of ordinary text before its block; and the block's paragraphs,
or None if there is no block."""


def texts_with_at(message: str, *, quotes_too: bool) -> Iterator[str]:
    """The runs of ordinary text that have an `@`, in order. Takes linear time."""
    if "@" in message and _MAY_BE_MARKUP.search(message) is None:
        yield message
        return
    for paragraph in _Blocks(_lines_of(message), 0, quotes_too, "@").paragraphs():
        if "@" in paragraph and not isinstance(paragraph, _Literal):
            yield from (piece for piece in pieces_of(paragraph) if "@" in piece)


def has_link(message: str, url: str) -> bool:
    """Whether the web client shows a link to exactly this URL. It shows none in code. Takes linear time."""
    paragraphs = _Blocks(_lines_of(message), 0, True, url).paragraphs() if url in message else ()
    return any(url in each and not isinstance(each, _Literal) and url in links_of(each) for each in paragraphs)


def one_line(message: str) -> str:
    """The message without its marks and line breaks, as in the web client's excerpts. Takes linear time."""
    if _MAY_BE_MARKUP.search(message):
        message = "".join(part if isinstance(part, _Literal) else without_marks(part) for part in parts_of(message))
    return " ".join(message.split())


def parts_of(message: str) -> Generator[str]:
    """Yield the Markdown of a message's paragraphs and cells, and between them the types and constants above."""
    return _Blocks(_lines_of(message), 0, True).paragraphs()


def _lines_of(message: str) -> list[str]:
    # Python and JavaScript differ in what is white space.
    return _LINE_END.split(_SPACE_ONLY_IN_PYTHON.sub("\x01", message).replace("\ufeff", "\xa0"))


def code_and_lines(lines: list[str]) -> Iterator[tuple[str, bool]]:
    """Each line, but for a fenced block its whole code, and whether it is code. Does not look into quotes."""
    blocks, n = _Blocks(lines, 0, False), 0
    while n < len(lines):
        if (read := blocks.code(n)) is None:
            yield lines[n], False
            n += 1
            continue
        yield from ((line, False) for line in read[1] if line)
        yield "".join(read[2] or ()), True
        n = read[0]


def _code_in(block: list[str]) -> str:
    """Without the fences and the name of the language."""
    opening = _FENCE.fullmatch(block[0].rstrip()) or _TILDE_FENCE.fullmatch(block[0].rstrip())
    assert opening is not None
    first, last = opening[3], block[-1].rstrip().rstrip(opening[2][0]).strip()
    code = [*block[1:-1], *([block[-1].rstrip().rstrip(opening[2][0])] if last else ())]
    is_language = (_COMMON_LANGUAGE if last or not code else _LANGUAGE).fullmatch(first)
    return "\n".join(code if is_language else (first, *code))


def _indent_of(line: str) -> int:
    indent = line[: len(line) - len(line.lstrip(" \t"))]
    return len(indent) + 3 * indent.count("\t")


def _dedented(line: str, columns: int) -> str:
    n = 0
    while columns > 0 and line.startswith((" ", "\t"), n):
        columns -= 1 if line[n] == " " else 4
        n += 1
    return " " * -columns + line[n:]


def _item_at(line: str) -> re.Match[str] | None:
    return _ITEM.match(line) if _HAS_CONTENT.search(line) and not line.startswith("* * ") else None


def _cells_of(line: str) -> list[str]:
    return [cell.strip().replace("\\|", "|") for cell in _BAR.split(_OUTER_BAR.sub("", line.strip()))]


def _cells(rows: list[list[str]], dashes: list[str]) -> Iterator[str]:
    """Yield a table's cells, with commas and line breaks between them. Short rows are padded with empty cells."""
    width = max(map(len, rows))
    for number, row in enumerate(rows):
        for column in range(width):
            cell = Cell(row[column] if column < len(row) else "")
            cell.row, cell.column = number, column
            if column < len(dashes) and dashes[column].endswith(":"):
                cell.align = "center" if dashes[column].startswith(":") else "end"
            yield from (NEXT_CELL if column else NEW_LINE, cell)


def _closes(line: str, fence: str) -> bool:
    line = line.rstrip()
    code = line.rstrip(fence[0])
    return line.endswith(fence) and (not code.strip(" \t") or not (code[-1].isspace() or fence in code))


class _Blocks:
    """The lines of a message, of a quote or of a list's item."""

    def __init__(self, lines: list[str], depth: int, quotes_too: bool, wanted: str = "") -> None:
        """Quotes and items that lack the text `wanted` are not read."""
        self._lines, self._depth, self._quotes_too, self._wanted = lines, depth, quotes_too, wanted
        self._unclosed: set[str] = set()

    def paragraphs(self) -> Generator[str]:
        """The Markdown of paragraphs, headings and cells, and each `_Literal` between them."""
        lines, n, tries = self._lines, 0, _TRIES_MAX
        text: list[str] = []
        while n < len(lines):
            read = None
            if lines[n] and tries > 0:
                tries -= 1
                read = self.code(n) or self._line_block(n) or self._quote(n) or self._list(n) or self._table(n)
            n, before, block = read or (n + 1, [lines[n]], None)
            text += before
            if block is not None:
                yield from ("\n".join(text), NEW_LINE)
                yield from block
                yield NEW_LINE
                text = []
        yield "\n".join(text)

    def _inside(self, containers: Iterable[tuple[str, list[str]]]) -> Iterator[str]:
        """Yield the paragraphs in quotes or list items. Each is given as its label, such as a bullet, and its lines."""
        for label, lines in containers:
            if self._wanted in "".join(lines):
                yield Opening(f"\n{label} ")
                yield from _Blocks(lines, self._depth + 1, self._quotes_too, self._wanted).paragraphs()
                yield CLOSING

    def _skip_blank(self, n: int) -> int:
        while n < len(self._lines) and not self._lines[n].strip():
            n += 1
        return n

    def code(self, start: int) -> _Read | None:
        line = self._lines[start]
        if "```" not in line and "~~~" not in line:
            return None
        if (single := _ONE_LINE_FENCE.fullmatch(line)) and single[1].strip():
            return start + 1, [], [Code(single[1])]
        line = line.rstrip()
        opening = _FENCE.fullmatch(line) or _TILDE_FENCE.fullmatch(line)
        if opening is None or opening[2] in self._unclosed:
            return None
        before, fence, first = opening.groups()
        if before.strip() and (_ITEM.match(line) or QUOTE.match(line) or not _COMMON_LANGUAGE.fullmatch(first)):
            return None
        for n in range(start + 1, len(self._lines)):
            if _closes(self._lines[n], fence):
                return n + 1, [before.rstrip()], [Code(_code_in(self._lines[start : n + 1]))]
        self._unclosed.add(fence)
        return None

    def _line_block(self, start: int) -> _Read | None:
        """A heading or a rule."""
        if heading := HEADING.fullmatch(self._lines[start].rstrip()):
            found = Heading(re.sub(" #+$", "", heading[1]).rstrip())
            found.level = heading[0].count("#", 0, heading.start(1))
            return start + 1, [], [found]
        return (start + 1, [], [RULE]) if len(self._lines) > 1 and _RULE.fullmatch(self._lines[start]) else None

    def _quote(self, start: int) -> _Read | None:
        lines, end = self._lines, start
        inner: list[str] = []
        while self._depth < _DEPTH_MAX and end < len(lines) and (marker := QUOTE.match(lines[end])):
            inner.append(lines[end][marker.end() :])
            end += 1
        if not inner:
            return None
        if not "".join(inner).strip():
            return end, lines[start:end], None
        return end, [], self._inside([("", inner)] if self._quotes_too else [])

    def _item(self, start: int, marker: str) -> tuple[str, list[str]]:
        """The item's number, bullet or box as it is shown, and its lines without marker and indentation."""
        lines, end = self._lines, start + 1
        least, indents = _indent_of(marker) + 2, []
        while (n := self._skip_blank(end)) < len(lines) and (indent := _indent_of(lines[n])) >= least:
            indents.append(indent)
            end = n + 1
        columns = min(indents, default=0)
        rest = [_dedented(line, columns) for line in lines[start + 1 : end]]
        first, number = lines[start][len(marker) :], marker.strip().strip("-*+•")
        box = "" if not _TASK.match(first) else "☐" if first[1] == " " else "☑"
        return f"{number} {box}".strip() or "•", [_TASK.sub("", first), *rest]

    def _list(self, start: int) -> _Read | None:
        lines, end = self._lines, start
        if self._depth >= _DEPTH_MAX or (first := _item_at(lines[start])) is None:
            return None
        items, bullets = [], set()
        while (n := self._skip_blank(end)) < len(lines):
            marker = _item_at(lines[n]) or _EMPTY_ITEM.match(lines[n])
            if marker is None or bool(marker[1]) != bool(first[1]):
                break
            items.append(self._item(n, marker[0]))
            bullets.add(marker[1])
            end = n + len(items[-1][1])
        if "+" in bullets and ("-" in bullets or (not self._depth and end == start + 1)):
            return end, lines[start:end], None
        return end, [], self._inside(items)

    def _table(self, start: int) -> _Read | None:
        lines, end = self._lines, start + 2
        if end > len(lines) or "|" not in lines[start] or "|" not in lines[start + 1]:
            return None
        dashes = _cells_of(lines[start + 1])
        if not all(map(_DASHES.fullmatch, dashes)) or len(_cells_of(lines[start])) != len(dashes):
            return None
        while end < len(lines) and "|" in lines[end]:
            end += 1
        rows = [_cells_of(line) for line in (lines[start], *lines[start + 2 : end])]
        length_in_javascript = len("".join(lines[start:end]).encode("utf-16-le", "surrogatepass")) // 2
        if max(map(len, rows)) * len(rows) > length_in_javascript:
            return end, lines[start:end], None
        return end, [], _cells(rows, dashes)
