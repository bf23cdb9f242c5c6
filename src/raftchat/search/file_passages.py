"""Quotes the places where the files of a message have the words of a query."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain, islice
from typing import Any

import orjson

from raftchat._log import pack
from raftchat.chat.commands import KIND_FILE_TEXT
from raftchat.chat.files.texts import NoteFileText
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher
from raftchat.search._terms import words_of
from raftchat.search.in_files import wanted_words
from raftchat.search.index_file import Reader
from raftchat.search.query import Clause, marks

PASSAGE_CHARACTERS = 240
_BEFORE_CHARACTERS = 60
_PIECE_CHARACTERS = 4000
"""A text is divided into pieces of this size. Only the best is searched for the words' places, which is slow."""
_DECIDING_MAX = 3
"""How many words of a query decide where a passage lies. Each takes a pass over the text."""
_CUT = "…"


def in_files(reader: Reader, state: ChatState, id: int, clauses: Sequence[Clause]) -> list[dict[str, Any]]:
    """Return a row's `InFiles`: each file of a message whose text has a wanted word. Raises the log's read errors."""
    found: list[dict[str, Any]] = []
    words = wanted_words(clauses)
    for text in state.files.texts.of_message(id) if words else ():
        for entry in reader.entries(text.entry, text.entry):
            file = NoteFileText.parse(entry)
            if passage := _passage(f" {_CUT} ".join([file.text, *file.words]), words):
                found.append({"Hash": file.hash, "Name": file.name, "Passage": passage, "Marks": marks(passage, words)})
    return found


def _passage(text: str, words: Sequence[Clause]) -> str:
    """Return a line of the text around the rarest of these words, or an empty one if the text has none of them."""
    rarest, reach = _rarest(text, words), PASSAGE_CHARACTERS - _BEFORE_CHARACTERS
    # Among places with the same words, one that has the rarest as it was typed wins over one with another form of it.
    deciding = rarest + [word._replace(variants=()) for word in rarest[:1] if word.variants]
    piece = _best_piece(text, deciding)
    places = [marks(piece, [word]) for word in deciding]

    def words_from(first: list[int]) -> list[bool]:
        return [any(first[0] <= start < first[0] + reach for start, _ in of_word) for of_word in places]

    if (best := max(sorted(chain(*places)), key=words_from, default=None)) is None:
        return ""
    start, end = best
    return " ".join(_excerpt(piece, start - _BEFORE_CHARACTERS, max(end + _BEFORE_CHARACTERS, start + reach)).split())


def _rarest(text: str, words: Sequence[Clause]) -> list[Clause]:
    """Return the few words that a text has least often, the rarest first. A question's other words are everywhere."""
    folded, record = words_of(text), _record(text)
    ordered = sorted(words, key=lambda word: folded.count(word.patterns[0]))
    return list(islice((word for word in ordered if Matcher([word], 0, 0).matches(record)), _DECIDING_MAX))


def _best_piece(text: str, words: Sequence[Clause]) -> str:
    """Return the first piece of a text that has all of these words, or else the best. Earlier words weigh more."""
    matchers = [Matcher([word], 0, 0) for word in words]
    best, most = "", [False] * len(words)
    for piece in _pieces(text):
        if all(most):
            break
        record = _record(piece)
        if (has := [matcher.matches(record) for matcher in matchers]) > most:
            best, most = piece, has
    return best


def _pieces(text: str) -> Iterator[str]:
    """Yield pieces of whole words. They overlap, so that each passage lies within one."""
    for start in range(0, len(text), _PIECE_CHARACTERS):
        yield _excerpt(text, start - PASSAGE_CHARACTERS, start + _PIECE_CHARACTERS + PASSAGE_CHARACTERS)


def _record(text: str) -> bytes:
    return pack(KIND_FILE_TEXT, b"", orjson.dumps({"Text": text}))


def _excerpt(text: str, start: int, end: int) -> str:
    """Return about this part of a text, with an ellipsis where it is cut, at a space if one is near."""
    start, end, near = max(0, start), min(end, len(text)), _BEFORE_CHARACTERS // 2
    if start:
        start = next((at for at in range(start, min(start + near, end)) if text[at - 1].isspace()), start)
    if end < len(text):
        end = next((at for at in range(end, max(start, end - near), -1) if text[at].isspace()), end)
    return _CUT * (start > 0) + text[start:end] + _CUT * (end < len(text))
