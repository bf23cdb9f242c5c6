"""Reads a picture's width and height from its header, so that clients can reserve its place. No pixel is decoded.

The library imagesize does not limit the segments of a JPEG, so a crafted one would hold up a worker.
"""

from __future__ import annotations

import struct
from contextlib import suppress

from raftchat.chat.files.attachments import PIXELS_MAX, picture_type

HEADER_BYTES = 256 * 1024
"""In a photo, thumbnails and colour profiles come before the dimensions."""

_SEGMENTS_MAX = 100
_FRAME_MARKERS = frozenset(range(0xC0, 0xD0)) - {0xC4, 0xC8, 0xCC}
_ORIENTATION_TAG = 0x0112
_SIDEWAYS = (5, 6, 7, 8)


def dimensions(head: bytes) -> dict[str, int]:
    """`Width` and `Height` of a PNG, JPEG, GIF or WebP, as it is shown. Empty if these first bytes do not tell."""
    read = _READERS.get(picture_type(head) or "")
    with suppress(struct.error):
        width, height = read(head) if read else (0, 0)
        if 0 < width <= PIXELS_MAX and 0 < height <= PIXELS_MAX:
            return {"Width": width, "Height": height}
    return {}


def _png(head: bytes) -> tuple[int, ...]:
    return struct.unpack_from(">II", head, 16) if head[12:16] == b"IHDR" else (0, 0)


def _gif(head: bytes) -> tuple[int, ...]:
    return struct.unpack_from("<HH", head, 6)


def _webp(head: bytes) -> tuple[int, ...]:
    kind = head[12:16]
    if kind == b"VP8X":
        return tuple(1 + int.from_bytes(side, "little") for side in struct.unpack_from("3s3s", head, 24))
    if kind == b"VP8L":
        (bits,) = struct.unpack_from("<I", head, 21)
        return 1 + (bits & 0x3FFF), 1 + (bits >> 14 & 0x3FFF)
    return tuple(side & 0x3FFF for side in struct.unpack_from("<HH", head, 26)) if kind == b"VP8 " else (0, 0)


def _jpeg(head: bytes) -> tuple[int, ...]:
    at, is_sideways = 2, False
    for _ in range(_SEGMENTS_MAX):
        sign, marker, size_bytes = struct.unpack_from(">BBH", head, at)
        if sign != 0xFF:
            break
        if marker in _FRAME_MARKERS:
            height, width = struct.unpack_from(">HH", head, at + 5)
            return (height, width) if is_sideways else (width, height)
        if marker == 0xE1 and head.startswith(b"Exif\0\0", at + 4):
            is_sideways = is_sideways or _orientation(head[at + 10 : at + 2 + size_bytes]) in _SIDEWAYS
        at += 2 + size_bytes
    return 0, 0


def _orientation(exif: bytes) -> int:
    order = "<" if exif.startswith(b"II") else ">"
    (start,) = struct.unpack_from(f"{order}I", exif, 4)
    (count,) = struct.unpack_from(f"{order}H", exif, start)
    tags = struct.iter_unpack(f"{order}H6xH2x", exif[start + 2 : start + 2 + 12 * count])
    return next((int(value) for tag, value in tags if tag == _ORIENTATION_TAG), 1)


_READERS = {"image/png": _png, "image/gif": _gif, "image/webp": _webp, "image/jpeg": _jpeg}
