"""Distinguishes a segment with a corrupt version byte from a segment of a newer format."""

from __future__ import annotations

import xxhash

REASON = "the checksum of the segment header does not match"
_CHECKSUM_OFFSETS = ((1, 56), (2, 96), (3, 96))
"""Version → where the header's checksum lies (docs/log-format.md)."""


def has_corrupt_version(path: str) -> bool:
    """Whether the header would be right with a version that this program knows. Raises OSError."""
    with open(path, "rb") as file:
        header = file.read(128)
    return any(
        header[offset : offset + 8]
        == xxhash.xxh3_64_intdigest(bytes([version]) + header[1:offset]).to_bytes(8, "little")
        for version, offset in _CHECKSUM_OFFSETS
    )
