"""Reads the text of a PDF with PDFium. A scan has none, and one that needs a password cannot be read."""

from __future__ import annotations

import encodings.utf_16_le  # noqa: F401 - PDFium returns UTF-16, and nothing can be imported later.
from collections.abc import Iterator
from contextlib import closing, suppress
from typing import BinaryIO

import pypdfium2

_HYPHEN_AT_LINE_END = "\ufffe"


def pieces(file: BinaryIO) -> Iterator[str]:
    """Yield the text of each page that is not damaged."""
    document = pypdfium2.PdfDocument(file)
    for number in range(len(document)):
        with suppress(pypdfium2.PdfiumError), closing(document[number]) as page:
            yield page.get_textpage().get_text_range().replace(_HYPHEN_AT_LINE_END, "")
