"""Removes from a PNG, JPEG, GIF or WebP where it was taken. Its pixels and its orientation stay.

Exif and XMP are found by their signatures and blanked in place, so no offset moves. The page does the same for the
files of a message, in `web/files/location.js`.
"""

from __future__ import annotations

import re
import struct
import zlib
from collections.abc import Iterator
from contextlib import suppress
from itertools import islice

from raftchat.chat.files.attachments import picture_type

_TIFF = re.compile(rb"(?:Exif\0\0|eXIf|EXIF.{4})(?=II\*\0|MM\0\*)", re.DOTALL)
_XMP = re.compile(rb"""[\s<][\w-]{1,20}:(?:GPS|Gps)\w{1,30}(?:=["']|>)([^"'<>]{1,100})""")
_CLIP = re.compile(rb"\xa9xyz.{4}([+-][\d.+-]{5,40})", re.DOTALL)
"""Of a motion photo."""
_UNREADABLE_CHUNK = re.compile(
    rb"\w{4}Raw profile type (?:exif|APP1|xmp)|\w{2}Xtexif:GPS|iTXtXML:com\.adobe\.xmp\0\x01|zTXtXML:com\.adobe\.xmp"
)
"""PNG's texts that have a position in another form: compressed, in hexadecimal, or one tag each."""
_EXIFS_MAX, _FIELDS_MAX, _VALUE_MAX_BYTES = 16, 1000, 4096
"""They bound the work for a crafted file."""
_GPS_TAG, _GPS_TAG_MAX, _PADDING_TAG = 0x8825, 0x1F, 0xEA1C
_FIELD_BYTES = 12
_TYPE_BYTES = dict(enumerate((1, 1, 2, 4, 8, 1, 1, 2, 4, 8, 4, 8), start=1))


def without_location(picture: bytes) -> bytes:
    """A picture that names no place comes back as it is."""
    blanked = _blanked(picture)
    return picture[:8] + b"".join(_chunks(picture, blanked)) if picture_type(picture) == "image/png" else blanked


def _chunks(png: bytes, blanked: bytes) -> Iterator[bytes]:
    """The chunks of `blanked` that stay. One that has changed gets a new checksum."""
    end = 8
    while (start := end) < len(png):
        end = start + 12 + int.from_bytes(png[start : start + 4])
        if not _UNREADABLE_CHUNK.match(chunk := blanked[start:end], 4):
            yield chunk if chunk == png[start:end] else chunk[:-4] + zlib.crc32(chunk[4:-4]).to_bytes(4)


def _blanked(picture: bytes) -> bytes:
    data = bytearray(picture)
    for found in islice(_TIFF.finditer(picture), _EXIFS_MAX):
        at, end = found.start(), len(picture)
        if at >= 4 and picture.startswith(b"\xff\xe1", at - 4):
            end = at - 2 + int.from_bytes(picture[at - 2 : at])
        with suppress(struct.error):  # It is cut off, so no program reads it.
            _blank_exif(memoryview(data)[found.end() : end])
    for found in (*_XMP.finditer(picture), *_CLIP.finditer(picture)):
        data[found.start(1) : found.end(1)] = b" " * len(found[1])
    return bytes(data)


def _blank_exif(tiff: memoryview) -> None:
    order = "<" if bytes(tiff[:1]) == b"I" else ">"

    def fields_at(at: int) -> list[tuple[int, ...]]:
        """Each is a tag, a type, a count, and a value or its offset."""
        count = min(struct.unpack_from(f"{order}H", tiff, at)[0], _FIELDS_MAX)
        return [struct.unpack_from(f"{order}HHII", tiff, at + 2 + n * _FIELD_BYTES) for n in range(count)]

    first = struct.unpack_from(f"{order}I", tiff, 4)[0]
    directory = next((offset for tag, _, _, offset in fields_at(first) if tag == _GPS_TAG), 0)
    fields = fields_at(directory) if directory else []
    spans = [(offset, count * _TYPE_BYTES.get(kind, 0)) for _, kind, count, offset in fields]
    # An editor can leave a pointer that leads into the picture. Tag 0 is only the format's version.
    is_gps = all((tag <= _GPS_TAG_MAX or tag == _PADDING_TAG) and kind in _TYPE_BYTES for tag, kind, _, _ in fields)
    if is_gps and any(tag for tag, *_ in fields) and all(size <= _VALUE_MAX_BYTES for _, size in spans):
        for start, size in (*(span for span in spans if span[1] > 4), (directory, 2 + len(fields) * _FIELD_BYTES)):
            part = tiff[start : start + size]
            part[:] = bytes(len(part))
