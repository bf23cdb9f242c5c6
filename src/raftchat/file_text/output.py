"""Caps a file's text, and writes and parses the child's output.

That output is `BEGUN`, the beginning of the text, a form feed, the new words of the rest, one on a line, and `_END`.
A child that cannot start writes its error instead.
A long document uses few new words, so listing those keeps all of it findable at a fraction of its size.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from itertools import chain
from typing import NamedTuple

BEGUN = b"+"
"""The first byte of the output. It says that the child has started, so a later failure is the file's fault."""
_WORDS_FOLLOW = b"\f"
_END = b"\0"
"""Says that the whole file was read."""
_WORD_BYTES = 3
"""The quotation marks and the comma that a word also takes in a JSON list."""
_WORD_MAX_CHARACTERS = 100
_PUNCTUATION = "\"'()[]{}<>,.;:!?“”„‘’«»"
_UNPRINTABLE = re.compile("[\0-\x1f\x7f-\x9f\ud800-\udfff\ufeff\ufffd-\uffff]")
_BETWEEN_WORDS = re.compile('[ ,;"|，。、]')


class Text(NamedTuple):
    beginning: str = ""
    words: tuple[str, ...] = ()
    """The words of the remaining text that the beginning lacks, each once."""
    is_cut: bool = False
    """Whether a limit or damage ended the reading before the file's end."""


def capped(pieces: Iterable[str], max_bytes: int) -> Iterator[bytes]:
    """Yield the child's output for the pieces of a text, which end between words. Stop at about `max_bytes`."""
    lines = filter(None, (" ".join(_UNPRINTABLE.sub(" ", piece).split()) for piece in pieces))
    seen, used_bytes, beginning_bytes = set[str](), 0, max_bytes * 2 // 3
    for line in lines:
        head, rest = _divided(line, beginning_bytes - used_bytes)
        seen.update(map(str.casefold, _words(head)))
        used_bytes += len(data := head.encode() + b"\n")
        yield data
        if rest:
            yield _WORDS_FOLLOW
            yield from _new_words(chain([rest], lines), seen, max_bytes - used_bytes)
            return
    yield _END


def _divided(line: str, size_bytes: int) -> tuple[str, str]:
    """Divide a line after at most so many bytes, at a space unless its script has none."""
    head = line[: max(0, size_bytes)].encode()[: max(0, size_bytes)].decode(errors="ignore")
    if head != line and (" " in head or len(head) < _WORD_MAX_CHARACTERS):
        head = head.rpartition(" ")[0]
    return head, line[len(head) :]


def _words(line: str) -> Iterator[str]:
    return filter(None, (word.strip(_PUNCTUATION) for word in _BETWEEN_WORDS.split(line)))


def _new_words(lines: Iterable[str], seen: set[str], left_bytes: int) -> Iterator[bytes]:
    for word in chain.from_iterable(map(_words, lines)):
        if (folded := word.casefold()) not in seen:
            seen.add(folded)
            data = word.encode()
            if (left_bytes := left_bytes - len(data) - _WORD_BYTES) < 0:
                return
            yield data + b"\n"
    yield _END


def parse(output: bytes) -> Text | None:
    """Return the text in a child's output, or None if the child has not started."""
    if not output.startswith(BEGUN):
        return None
    beginning, _, words = output.removeprefix(BEGUN).removesuffix(_END).partition(_WORDS_FOLLOW)
    further = tuple(words.decode(errors="ignore").splitlines())
    return Text(beginning.decode(errors="ignore").strip(), further, is_cut=not output.endswith(_END))
