"""Reads one file in a process of its own, which the system ends when it takes too much time or memory.

The arguments are three limits: bytes of text, seconds of CPU time and bytes of memory. Standard input is the file.
Its first bytes tell its format. The text is written as it is found (`output.py`), so what came before a failure counts.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Callable, Iterable
from typing import BinaryIO

from raftchat.common.confinement import confine
from raftchat.file_text._system_calls import cut_off
from raftchat.file_text.output import BEGUN, capped

_MEMORY_MIN_BYTES = 64 * 2**20
"""With less free memory, a sound file could fail, so the child refuses to start and the file is read later."""
_HEAD_BYTES = 1024
_PDF = re.compile(rb"\A\s*%PDF-|%PDF-\d\.\d\s+(%|\d+ \d+ obj)")
"""Matches a PDF's signature. Other bytes may precede it, but then PDF syntax must follow, as a text may quote it."""


def _reader_of(file: BinaryIO) -> Callable[[BinaryIO], Iterable[str]]:
    """Import only the reader that this file needs: the libraries take longer to load than most files to read."""
    head = file.read(_HEAD_BYTES)
    file.seek(0)
    if head.startswith(b"PK\3\4"):
        from raftchat.file_text.office import pieces
    elif _PDF.search(head):
        from raftchat.file_text.pdf import pieces
    else:
        from raftchat.file_text.plain import pieces
    return pieces


def _main(text_max_bytes: int, cpu_max_s: int, memory_max_bytes: int) -> None:
    file, output = sys.stdin.buffer, sys.stdout.buffer
    try:
        if confine(cpu_max_s, memory_max_bytes) < min(memory_max_bytes, _MEMORY_MIN_BYTES):
            raise MemoryError("the server has too little free memory")
        pieces = _reader_of(file)(file)  # The readers of PDF and ZIP files are generators, and parse nothing yet.
        cut_off()
    except (ImportError, MemoryError, OSError) as error:
        output.write(repr(error).encode())
        return
    output.write(BEGUN)
    output.flush()
    for data in capped(pieces, text_max_bytes):
        output.write(data)
        output.flush()


if __name__ == "__main__":
    _main(*map(int, sys.argv[1:]))
