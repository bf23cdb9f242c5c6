"""The text of a text file, such as CSV. Spreadsheets still save those in the code page of their country."""

from __future__ import annotations

import codecs
import io
from collections.abc import Iterator
from typing import BinaryIO

import charset_normalizer

_SAMPLE_BYTES = 256 * 1024
_STEP_CHARACTERS = 16 * 1024
_BY_MARK = {codecs.BOM_UTF8: "utf-8", codecs.BOM_UTF16_LE: "utf-16", codecs.BOM_UTF16_BE: "utf-16"}
_CODE_PAGES = ["cp1252", "cp1251", "cp1256", "cp932", "gb18030", "cp949", "cp950"]

# Nothing can be imported while a file is read.
for _encoding in (*_BY_MARK.values(), *_CODE_PAGES):
    codecs.lookup(_encoding)


def pieces(file: BinaryIO) -> Iterator[str]:
    """Yield the text in pieces that end with a line, unless that is very long. A binary file has none."""
    encoding = _encoding_of(file.read(_SAMPLE_BYTES))
    if encoding is not None:
        file.seek(0)
        text = io.TextIOWrapper(file, encoding, errors="replace")
        while piece := text.read(_STEP_CHARACTERS):
            yield piece + text.readline(_STEP_CHARACTERS)


def _encoding_of(sample: bytes) -> str | None:
    if marked := next((encoding for mark, encoding in _BY_MARK.items() if sample.startswith(mark)), None):
        return marked
    if b"\0" in sample:
        return None
    # A log in UTF-8 may have a few broken characters, and the sample may end inside one.
    text = codecs.getincrementaldecoder("utf-8")("replace").decode(sample)
    if 2 * text.count("\ufffd") <= len(text) - len(text.encode("ascii", "ignore")):
        return "utf-8"
    guess = charset_normalizer.from_bytes(sample, cp_isolation=_CODE_PAGES, preemptive_behaviour=False).best()
    return _CODE_PAGES[0] if guess is None else guess.encoding
