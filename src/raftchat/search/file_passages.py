"""Quotes the places where the files of a message have the words of a query."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

import orjson

from raftchat._log import pack
from raftchat.chat.commands import KIND_FILE_TEXT
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher
from raftchat.search.in_files import wanted_words
from raftchat.search.index_file import Reader
from raftchat.search.query import Clause, marks

PASSAGE_CHARACTERS = 240
_BEFORE_CHARACTERS = 60
_PIECE_CHARACTERS = 4000
"""Marking is slow, so only one piece of a text is marked."""
_CUT = "…"


def in_files(reader: Reader, state: ChatState, id: int, clauses: Sequence[Clause]) -> list[dict[str, Any]]:
    """Return a row's `InFiles`: each file of a message whose text has a wanted word. Raises the log's read errors."""
    found: list[dict[str, Any]] = []
    words = wanted_words(clauses)
    for text in state.files.texts.of_message(id) if words else ():
        for entry in reader.entries(text.entry, text.entry):
            file = NoteFileText.parse(entry)
            if passage := _passage(_best_piece(f" {_CUT} ".join([file.text, *file.words]), words), words):
                found.append({"Hash": file.hash, "Name": file.name, "Passage": passage, "Marks": marks(passage, words)})
    return found


def _pieces(text: str) -> Iterator[str]:
    """Yield pieces of whole words. They overlap, so that each passage lies within one."""
    for start in range(0, len(text), _PIECE_CHARACTERS):
        yield _excerpt(text, start - PASSAGE_CHARACTERS, start + _PIECE_CHARACTERS + PASSAGE_CHARACTERS)


def _best_piece(text: str, words: Sequence[Clause]) -> str:
    """Return the first piece with most of the words, or an empty one if the text has none."""
    matchers = [Matcher([word], 0, 0) for word in words]
    whole = _record(text) if len(text) > _PIECE_CHARACTERS and len(words) > 1 else None
    matchers = [matcher for matcher in matchers if whole is None or matcher.matches(whole)]
    best, most = "", 0
    for piece in _pieces(text):
        if most == len(matchers):
            break
        record = _record(piece)
        if (count := sum(matcher.matches(record) for matcher in matchers)) > most:
            best, most = piece, count
    return best


def _record(text: str) -> bytes:
    return pack(KIND_FILE_TEXT, b"", orjson.dumps({"Text": text}))


def _passage(piece: str, words: Sequence[Clause]) -> str:
    """Return the first part of a piece that shows most of the words, on one line."""
    places, reach = marks(piece, words), PASSAGE_CHARACTERS - _BEFORE_CHARACTERS
    if not places:
        return ""

    def words_from(place: list[int]) -> int:
        return len(
            {piece[start:end].casefold() for start, end in places if place[0] <= start and end <= place[0] + reach}
        )

    start, end = max(places, key=words_from)
    return " ".join(_excerpt(piece, start - _BEFORE_CHARACTERS, max(end + _BEFORE_CHARACTERS, start + reach)).split())


def _excerpt(text: str, start: int, end: int) -> str:
    """Return about this part of a text, with an ellipsis where it is cut, at a space if one is near."""
    start, end, near = max(0, start), min(end, len(text)), _BEFORE_CHARACTERS // 2
    if start:
        start = next((at for at in range(start, min(start + near, end)) if text[at - 1].isspace()), start)
    if end < len(text):
        end = next((at for at in range(end, max(start, end - near), -1) if text[at].isspace()), end)
    return _CUT * (start > 0) + text[start:end] + _CUT * (end < len(text))
