"""Copies the intact pages of a damaged file of the table (docs/dev/log-format.md, "Table file").

A lost page may have removed or replaced rows of older files. So an entry that hides all keys between its neighbours
takes its place, and each row that the table still shows is right. `lost_rows.py` makes the state fit these rows.
"""

from __future__ import annotations

import contextlib
import os
from collections import Counter
from collections.abc import Iterator
from struct import Struct
from typing import NamedTuple

import xxhash

from raftchat.datadir import table_files
from raftchat.datadir.table_files import TableName
from raftchat.table.table import Table

_PAGE_BYTES = 4096
_CHECKED_BYTES = _PAGE_BYTES - 8
_HIDES = 0x8000
_WITNESSES = 64
"""So many pages are asked for the checksum of the header, which may be damaged itself."""
_LOWEST, _ABOVE_ALL = b"\0", b"\xff"
_ONE_ENTRY = Struct("<HHHH")


class LostKeys(NamedTuple):
    """Nothing is known about the keys from `start` to below `stop`, except what newer files say."""

    start: bytes
    stop: bytes


def repaired(path: str, named: TableName, directory: str) -> tuple[TableName, list[LostKeys]]:
    """Write a file into `directory` that can replace this one, which may also be missing. Raises OSError."""
    lost: list[LostKeys] = []
    header = next(Table().file(0, 0, named.last_index, 0))

    def pieces() -> Iterator[bytes]:
        yield header
        for number, page in enumerate(_mended(_intact_pages(path, named), lost), 1):
            checksum = xxhash.xxh3_64_intdigest(page) + _stored_checksum(header) + number
            yield page + (checksum % 2**64).to_bytes(8, "little")

    (made,) = table_files.names_of([table_files.write(directory, named.last_index, pieces())])
    return made, lost


def _mended(pages: Iterator[bytes | None], lost: list[LostKeys]) -> Iterator[bytes]:
    start, in_gap = _LOWEST, False
    for page in pages:
        if page is not None:
            if in_gap:
                lost.append(LostKeys(start, _bounds(page, 0)[0]))
                yield _hiding(lost[-1])
            start = _bounds(page, _number(page, 0) - 1)[1]
            yield page
        in_gap = page is None
    if in_gap:
        lost.append(LostKeys(start, _ABOVE_ALL))
        yield _hiding(lost[-1])


def _intact_pages(path: str, named: TableName) -> Iterator[bytes | None]:
    """The pages after the header, without their checksums. None for each that is lost."""
    count = named.size_bytes // _PAGE_BYTES
    try:
        fd = os.open(path, os.O_RDONLY | os.O_CLOEXEC)
    except FileNotFoundError:
        yield None
        return
    try:
        header = _read(fd, 0)
        votes = Counter(_salt(_read(fd, number), number) for number in range(1, min(count, _WITNESSES)))
        votes.update((xxhash.xxh3_64_intdigest(header[:_CHECKED_BYTES]), _stored_checksum(header)))
        salt, agreeing = votes.most_common(1)[0]
        is_foreign = not _salt(header, 0) and int.from_bytes(header[8:16], "little") != named.last_index
        for number in range(1, count):
            page = _read(fd, number)
            is_intact = agreeing > 1 and not is_foreign and _salt(page, number) == salt
            yield page[:_CHECKED_BYTES] if is_intact else None
    finally:
        os.close(fd)


def _read(fd: int, number: int) -> bytes:
    """Zeros for a bad sector, and beyond the end."""
    with contextlib.suppress(OSError):
        return os.pread(fd, _PAGE_BYTES, number * _PAGE_BYTES).ljust(_PAGE_BYTES, b"\0")
    return bytes(_PAGE_BYTES)


def _stored_checksum(page: bytes) -> int:
    return int.from_bytes(page[_CHECKED_BYTES:], "little")


def _salt(page: bytes, number: int) -> int:
    """The header's checksum, if this page is intact."""
    return (_stored_checksum(page) - xxhash.xxh3_64_intdigest(page[:_CHECKED_BYTES]) - number) % 2**64


def _number(page: bytes, offset: int) -> int:
    return int.from_bytes(page[offset : offset + 2], "little")


def _bounds(page: bytes, slot: int) -> tuple[bytes, bytes]:
    """An entry's key, and the lowest key above all that it concerns."""
    start, stop = _number(page, 2 + 2 * slot), _number(page, 4 + 2 * slot)
    head = _number(page, start)
    middle = start + 2 + (head & ~_HIDES)
    key, value = page[start + 2 : middle], page[middle:stop]
    return key, value if head & _HIDES and value else key + b"\0"


def _hiding(keys: LostKeys) -> bytes:
    body = keys.start + keys.stop
    head = _ONE_ENTRY.pack(1, _ONE_ENTRY.size - 2, _ONE_ENTRY.size + len(body), _HIDES | len(keys.start))
    return (head + body).ljust(_CHECKED_BYTES, b"\0")
