"""The elements of a message's `Files`: their names, media types and limits."""

from __future__ import annotations

import mimetypes
import os
import re
from functools import cache
from typing import Any

from raftchat.chat.errors import Refused

ATTACHMENTS_MAX = 10
"""Files of one message, without their previews and thumbnails."""
RENDITIONS = ("Preview", "Thumbnail")
"""The members that name a smaller picture of a file. Its size is in `PreviewSize` or `ThumbnailSize`."""
DIGESTS_MAX = ATTACHMENTS_MAX * (1 + len(RENDITIONS))
"""The most files of one message, counting their previews and thumbnails."""
EXPORTED_PATHS = {"Hash": "Path"} | {name: f"{name}Path" for name in RENDITIONS}
"""For each member with a digest, the member in which an export names the copy."""
NAME_MAX_BYTES = 255
ALT_MAX_BYTES = 1000
PIXELS_MAX = 1_000_000
"""Width or height."""
SIZE_LIMIT_BYTES = 1 << 53
DIGEST_PATTERN = "[0-9a-f]{64}"
UNNAMED = "file"
BINARY = "application/octet-stream"
SIGNATURE_BYTES = 12

Attachment = dict[str, Any]

_DIGEST = re.compile(DIGEST_PATTERN)
_ENDING = re.compile(rb"(\.tar)?\.\w{1,16}\Z")
_MEDIA_TYPE = re.compile(r"[a-z]{1,20}/[a-z0-9][a-z0-9.+_-]{0,99}")
_CLIENT_DEFAULTS = (BINARY, "application/x-www-form-urlencoded")
_NEWER_TYPES = {
    ".flac": "audio/flac",
    ".log": "text/plain",
    ".m4a": "audio/mp4",
    ".md": "text/markdown",
    ".ogg": "audio/ogg",
    ".webp": "image/webp",
}
_SIGNATURES = {
    "image/png": rb"\x89PNG\r\n\x1a\n",
    "image/jpeg": rb"\xff\xd8\xff",
    "image/gif": rb"GIF8[79]a",
    "image/webp": rb"(?s)RIFF....WEBP",
}


def is_digest(value: Any) -> bool:
    return type(value) is str and _DIGEST.fullmatch(value) is not None


def is_size(value: Any) -> bool:
    return type(value) is int and 0 <= value < SIZE_LIMIT_BYTES


def checked_name(name: Any) -> str:
    """A name never becomes a path here, so almost any is kept, and a long one is shortened. Raises Refused."""
    if type(name) is not str or name in ("", ".", "..") or "\0" in name:
        raise Refused("file_name_invalid", "A file's name must be a string without NUL, and not empty, . or ..")
    return shortened_name(name)


def shortened_name(name: str) -> str:
    """At most `NAME_MAX_BYTES`: the beginning, and the ending that tells the type. No character is cut in two."""
    encoded = name.encode(errors="replace")
    if len(encoded) <= NAME_MAX_BYTES:
        return encoded.decode()
    ending = found[0] if (found := _ENDING.search(encoded[-NAME_MAX_BYTES:])) else b""
    return encoded[: NAME_MAX_BYTES - len(ending)].decode(errors="ignore") + ending.decode()


def picture_type(head: bytes) -> str | None:
    """The media type of a PNG, JPEG, GIF or WebP, by its first `SIGNATURE_BYTES`."""
    return next((name for name, signature in _SIGNATURES.items() if re.match(signature, head)), None)


def media_type(name: str, declared: str, head: bytes = b"") -> str:
    """What the client declared. Without that, what the first bytes or the name suggest."""
    declared = declared.partition(";")[0].strip().lower()
    if _MEDIA_TYPE.fullmatch(declared) and declared not in _CLIENT_DEFAULTS:
        return declared
    return picture_type(head) or _types_by_ending().get(os.path.splitext(name)[1].lower(), BINARY)


@cache
def _types_by_ending() -> dict[str, str]:
    # Python's own table. The system's may differ between nodes.
    return mimetypes.MimeTypes().types_map[True] | _NEWER_TYPES


def attachment(digest: str, name: str, size_bytes: int, declared_type: str = "") -> Attachment:
    """An element of `Files`. A name that `checked_name` would refuse is corrected."""
    name = shortened_name(name.replace("\0", ""))
    name = UNNAMED if name in ("", ".", "..") else name
    return {"Hash": digest, "Name": name, "Type": media_type(name, declared_type), "Size": size_bytes}


def chosen_by_client(given: Any) -> Attachment:
    """The members that a client decides, from a digest or an element of `Files`. Raises Refused."""
    if type(given) is not dict:
        given = {"Hash": given}
    names = ("Hash", "Name", "Alt", "Width", "Height", "Preview")
    chosen = {name: given[name] for name in names if given.get(name) not in (None, "")}
    if not is_digest(chosen.get("Hash")) or not is_digest(chosen.get("Preview", chosen["Hash"])):
        raise Refused("files_invalid", "Hash and Preview must be a SHA-256 in 64 lower-case hexadecimal digits.")
    if is_digest(given.get("Thumbnail")):  # Anything else is a program's own member, which version 0.4 ignored.
        chosen["Thumbnail"] = given["Thumbnail"]
    if "Name" in chosen:
        chosen["Name"] = checked_name(chosen["Name"])
    if type(alt := chosen.get("Alt", "")) is not str or len(alt.encode()) > ALT_MAX_BYTES:
        raise Refused("files_invalid", f"Alt must be a string of at most {ALT_MAX_BYTES} bytes.")
    for name in ("Width", "Height"):
        if type(pixels := chosen.get(name, 1)) is not int or not 1 <= pixels <= PIXELS_MAX:
            raise Refused("files_invalid", f"{name} must be a whole number from 1 to {PIXELS_MAX}.")
    return chosen


def sizes_of(attachments: list[Any]) -> dict[str, int]:
    """Digest → size of a message's files and their renditions. Raises ValueError for a malformed element."""
    sizes = {}
    for each in attachments:
        if type(each) is not dict:
            raise ValueError("each file must be a JSON object")
        for digest, size in [("Hash", "Size"), *((name, f"{name}Size") for name in RENDITIONS if name in each)]:
            if not is_digest(each.get(digest)) or not is_size(each.get(size)):
                raise ValueError(f"each file must have a valid {digest} and {size}")
            sizes[each[digest]] = each[size]
    return sizes
