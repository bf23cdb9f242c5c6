"""Reads the text of Word, Excel, PowerPoint and OpenDocument files, which all are XML in a ZIP file.

The XML is streamed. The libraries for these formats build a whole document in memory, which takes up to a hundred times
the file's size.
"""

from __future__ import annotations

import encodings.cp437  # noqa: F401 - ZIP needs it for names, and nothing can be imported later.
import re
from collections.abc import Iterator
from typing import IO, BinaryIO
from xml.parsers import expat
from zipfile import ZipFile

_MEMBERS = [
    re.compile(pattern)
    for pattern in (
        r"word/document\d*\.xml",
        r"word/(footnotes|endnotes|comments|header\d*|footer\d*)\.xml",
        r"xl/sharedStrings\.xml",
        r"xl/(comments\d*|comments/\w+|drawings/drawing\d*)\.xml",
        r"xl/worksheets/[^/]+\.xml",
        r"ppt/slides/[^/]+\.xml",
        r"ppt/(notesSlides|comments)/[^/]+\.xml",
        r"(word|ppt)/diagrams/data\d*\.xml",
        r"content\.xml",
    )
]
"""The names of the ZIP members that hold text, the most important first."""
_STEP_BYTES = 64 * 1024

# The names of XML elements, without their prefixes.
_WITH_TEXT = frozenset(("t", "v", "text"))
_PARAGRAPHS = frozenset(("p", "h", "si", "row", "comment", "cm", "title", "desc"))
_SPACES = frozenset(("tab", "br", "cr", "s", "line-break", "c", "note-citation"))
_HIDDEN = frozenset(("rPh", "Fallback", "moveFrom", "tracked-changes", "binary-data"))
"""The skipped elements: readings of Japanese words, second copies for older programs, deleted text, and pictures."""


def pieces(file: BinaryIO) -> Iterator[str]:
    """Yield paragraphs and rows. A sheet's texts come first, each once, and then its numbers."""
    with ZipFile(file) as archive:
        for pattern in _MEMBERS:
            # By length first, so that slide 10 follows slide 9.
            for name in sorted(filter(pattern.fullmatch, archive.namelist()), key=lambda name: (len(name), name)):
                with archive.open(name) as member:
                    yield from _Paragraphs(is_open_document=name == "content.xml").read(member)


class _Paragraphs:
    """Collects the text of one XML member. A word may be spread over several elements."""

    def __init__(self, *, is_open_document: bool) -> None:
        self._is_open_document = is_open_document
        self._found: list[str] = []
        self._open: list[str] = []
        self._hidden = 0
        """How many of the open elements hide their content."""
        self._is_shared_string = False
        """Whether the current cell's value is no content, but the number of a text in `sharedStrings.xml`."""

    def read(self, member: IO[bytes]) -> Iterator[str]:
        parser = expat.ParserCreate()
        parser.StartElementHandler, parser.EndElementHandler = self._start, self._end
        parser.CharacterDataHandler, parser.buffer_text = self._characters, True
        while data := member.read(_STEP_BYTES):
            parser.Parse(data)
            text = "".join(self._found)
            *whole, rest = text.split("\n") if len(text) < _STEP_BYTES or "\n" in text else (text, "")
            self._found = [rest]
            yield from whole
        yield "".join(self._found)

    def _start(self, name: str, attributes: dict[str, str]) -> None:
        self._open.append(name := name.rpartition(":")[2])
        self._hidden += name in _HIDDEN
        if name == "c":
            self._is_shared_string = attributes.get("t") == "s"
        elif name == "noBreakHyphen":
            self._found.append("-")
        if name in _SPACES or name in _PARAGRAPHS:
            self._found.append(" ")

    def _end(self, _: str) -> None:
        name = self._open.pop()
        self._hidden -= name in _HIDDEN
        if name in _PARAGRAPHS:
            self._found.append("\n")

    def _characters(self, text: str) -> None:
        name = self._open[-1]
        is_text = self._is_open_document or (name in _WITH_TEXT and not (name == "v" and self._is_shared_string))
        is_author_or_date = self._open[-2:-1] == ["annotation"] and name not in _PARAGRAPHS
        if is_text and not is_author_or_date and not self._hidden:
            self._found.append(text)
