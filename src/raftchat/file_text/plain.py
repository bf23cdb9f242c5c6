"""Decodes a text file. Its encoding is guessed, because spreadsheets still save CSV in their country's code page."""

from __future__ import annotations

import io
from collections.abc import Iterator
from typing import BinaryIO

import chardet

_SAMPLE_BYTES = 200_000
_STEP_CHARACTERS = 16 * 1024


def pieces(file: BinaryIO) -> Iterator[str]:
    """Return the text in pieces that end with a line, unless that is very long. A binary file has none.

    This is no generator: the detector and the codec are loaded at the call, while files can still be opened.
    """
    found = chardet.detect(file.read(_SAMPLE_BYTES), encoding_era=chardet.EncodingEra.MODERN_WEB, prefer_superset=True)
    if found["encoding"] is None:
        return iter(())
    file.seek(0)
    text = io.TextIOWrapper(file, found["encoding"], errors="replace")
    return iter(lambda: text.read(_STEP_CHARACTERS) + text.readline(_STEP_CHARACTERS), "")
