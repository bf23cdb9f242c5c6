"""Reads and writes the user's text files: passwords, tokens, keys, certificates and settings.

Byte order marks, UTF-16 and line ends of other systems all give the same text. For other formats, the error names the
format. Errors never quote a file's content.
"""

from __future__ import annotations

import codecs
import contextlib
import errno
import os
import shutil
import sys
import tempfile
from itertools import count, filterfalse
from typing import BinaryIO

from raftchat.common import permissions

SIZE_MAX_BYTES = 16 << 20
"""Bundles of certificate authorities are the largest such files, at under 1 MiB."""
# UTF-32 first: its mark begins with that of UTF-16.
_MARKS = {
    codecs.BOM_UTF32_LE: "utf-32-le",
    codecs.BOM_UTF32_BE: "utf-32-be",
    codecs.BOM_UTF8: "utf-8",
    codecs.BOM_UTF16_LE: "utf-16-le",
    codecs.BOM_UTF16_BE: "utf-16-be",
}
_MARK = "\ufeff"
_OTHERS = {
    b"{\\rtf1": "a rich text document",
    b"PK\x03\x04": "a zip archive or an office document",
    b"%PDF-1": "a PDF document",
}


class Unreadable(Exception):
    """The message names the file, what is wrong with it, and the remedy if there is one."""


def read(path: str) -> str:
    """All of a file, - for standard input. Raises Unreadable."""
    try:
        if path == "-":
            return decode(sys.stdin.buffer.read(SIZE_MAX_BYTES + 1), "standard input")
        with open(path, "rb") as file:
            data = file.read(SIZE_MAX_BYTES + 1)
    except OSError as error:
        raise Unreadable(explain(path, error)) from None
    return decode(data, path)


def read_line(file: BinaryIO, name: str) -> str:
    """Read one line, without its line end. Reads no further, as the file may be an open pipe. Raises Unreadable."""
    data = file.readline(SIZE_MAX_BYTES + 1)
    if data.endswith(b"\n") and _encoding(data[:-1]) == "utf-16-le":
        data += file.read(1)  # The second byte of the line's end.
    return decode(data, name).partition("\n")[0]


def decode(data: bytes, name: str, *, any_comments: bool = False) -> str:
    """Decode to text with `\\n` line ends. Raises Unreadable, whose message uses `name`.

    `any_comments`: only the ASCII content matters, so undecodable characters are replaced.
    """
    if len(data) > SIZE_MAX_BYTES:
        raise Unreadable(f"{name} is larger than {SIZE_MAX_BYTES >> 20} MiB: is it the right file?")
    for beginning, what in _OTHERS.items():
        if data.startswith(beginning):
            raise Unreadable(f"{name} is {what}: save it as plain text")
    encoding = _encoding(data)
    try:
        text = data.decode(encoding, "replace" if any_comments else "strict")
    except UnicodeDecodeError as error:
        if encoding != "utf-8" or b"\0" in data:
            raise Unreadable(f"{name} is no text") from None
        line = data.count(b"\n", 0, error.start) + 1
        raise Unreadable(
            f"{name} is not UTF-8: line {line} has a character of another encoding, such as Windows-1252; save the "
            "file as UTF-8"
        ) from None
    lines = text.replace("\r\n", "\n").replace("\r", "\n").split("\n")
    # Concatenated files have a byte order mark at the start of each part.
    return "\n".join(line.lstrip(_MARK) for line in lines)


def _encoding(data: bytes) -> str:
    for mark, encoding in _MARKS.items():
        if data.startswith(mark):
            return encoding
    if len(data) % 2 == 0:
        for encoding, high in (("utf-16-le", data[1::2]), ("utf-16-be", data[::2])):
            # The higher byte of most scripts is a control character in UTF-8, and UTF-8 has no NUL beside a line's end.
            controls = sum(byte < 0x20 and byte not in b"\t\n\r" for byte in high)
            if 2 * controls > len(high) or "\n" in data.decode(encoding, "replace"):
                return encoding
    return "utf-8"


def write_private(path: str, text: str) -> None:
    """Write a file in one step, for its owner alone. Of a symbolic link, the target is replaced. Raises OSError."""
    if os.path.exists(path) and not os.path.isfile(path):
        raise OSError(errno.EINVAL, "Not a regular file", path)
    folder, name = os.path.split(os.path.realpath(path))
    # A new file, because others may be able to read the existing one.
    with tempfile.NamedTemporaryFile(dir=folder, prefix=f"{name}.", suffix=".tmp", delete=False) as file:
        file.write(text.encode())
        file.flush()
        os.fsync(file)
    os.replace(file.name, os.path.join(folder, name))
    _flush_names(folder)


def keep_copy(path: str) -> str:
    """Copy a file to a free name beside it, for its owner alone, and return that name. Raises OSError."""
    name = next(filterfalse(os.path.lexists, (f"{path}.old-{number}" for number in count(1))))
    with open(path, "rb") as old, open(os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as copy:
        shutil.copyfileobj(old, copy)
        copy.flush()
        os.fsync(copy)
    _flush_names(os.path.dirname(name))
    return name


def _flush_names(folder: str) -> None:
    """Fsync the folder, so that its new file survives a power cut. Skipped if the user may not read the folder."""
    with contextlib.suppress(PermissionError):
        fd = os.open(folder or ".", os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(fd)
        finally:
            os.close(fd)


def explain(path: str, error: OSError) -> str:
    """Explain why a file cannot be opened. For a permission error, name its owner, its mode and the current user."""
    if not isinstance(error, PermissionError):
        return f"{path} cannot be read: {error.strerror}"
    return permissions.denied(path)
