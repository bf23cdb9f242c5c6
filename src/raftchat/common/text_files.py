"""Reads and writes the user's text files: passwords, tokens, keys, certificates and settings.

A file is UTF-8, or UTF-16 if a byte order mark says so, with the line ends of any system. Errors never quote a file's
content.
"""

from __future__ import annotations

import contextlib
import errno
import os
import shutil
import sys
import tempfile
from itertools import count, filterfalse
from typing import BinaryIO

import webencodings

from raftchat.common import permissions

SIZE_MAX_BYTES = 16 << 20
"""Bundles of certificate authorities are the largest such files, at under 1 MiB."""
_LINE_MAX_BYTES = 64 << 10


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
    data, decoder = bytearray(), webencodings.IncrementalDecoder("utf-8")
    while byte := file.read(1):
        data += byte
        if len(data) > _LINE_MAX_BYTES:
            raise Unreadable(f"{name} has a line of more than {_LINE_MAX_BYTES >> 10} KiB: is it the right file?")
        if "\n" in decoder.decode(byte):
            break
    return decode(bytes(data), name).partition("\n")[0]


def decode(data: bytes, name: str, *, any_comments: bool = False) -> str:
    """Decode to text with `\\n` line ends. Raises Unreadable, whose message uses `name`.

    `any_comments`: only the ASCII content matters, so undecodable characters are replaced.
    """
    if len(data) > SIZE_MAX_BYTES:
        raise Unreadable(f"{name} is larger than {SIZE_MAX_BYTES >> 20} MiB: is it the right file?")
    refusal = f"{name} is not plain text in UTF-8: save it as UTF-8"
    try:
        text, _ = webencodings.decode(data, "utf-8", "replace" if any_comments else "strict")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise Unreadable(f"{refusal} (line {line} has a character of another encoding)") from None
    # UTF-16 without a mark and TextEdit's rich text are valid UTF-8, and would pass for a password.
    if "\0" in text or text.startswith("{\\rtf"):
        raise Unreadable(refusal)
    lines = text.replace("\r\n", "\n").replace("\r", "\n").split("\n")
    # Concatenated files have a byte order mark at the start of each part.
    return "\n".join(line.lstrip("\ufeff") for line in lines)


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
