"""The headers of a download, and its `Range`. No file may run in the web client's origin, whatever it claims to be."""

from __future__ import annotations

import re
from urllib.parse import quote

from raftchat.chat.files.attachments import BINARY
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import Headers

_MEDIA = re.compile(r"image/(png|apng|jpeg|gif|webp|avif|bmp)|(audio|video)/[a-z0-9.-]+")
"""Without `+`: browsers render every `…+xml` as a document."""
_TEXT = frozenset(("text/plain", "text/markdown", "text/csv"))
_PDF = "application/pdf"
_KEPT_TYPES = frozenset((_PDF, "application/zip"))
"""Other attachments lose their type, or a page of this origin could load them as a script or a style sheet."""
_POLICY = b"sandbox; default-src 'none'; img-src 'self'; media-src 'self'; style-src 'unsafe-inline'"
_PLAYER_POLICY = _POLICY.replace(b"sandbox", b"sandbox allow-same-origin")
"""The browser's player requests the file again, which needs the origin and its cookie. Scripts stay forbidden."""
_PDF_POLICY = b"default-src 'none'; object-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'none'"
"""Safari shows no PDF in a sandbox. A PDF's own scripts run in the browser's viewer, never in this origin."""
_NOT_PLAIN = re.compile(r'[^ -~]|["\\%;/]')
_RANGE = re.compile(rb"(?i)bytes=([0-9]{0,30})-([0-9]{0,30})")


def content_headers(name: str, media_type: str, *, as_attachment: bool, is_utf8: bool, head: bytes) -> Headers:
    """`head`: the file's first bytes, or none if the answer does not begin with them."""
    policy = _POLICY
    if media_type == _PDF and head.startswith(b"%PDF-") and not as_attachment:
        policy = _PDF_POLICY
    elif media_type in _TEXT:
        # Without a charset, browsers go by the byte order mark, or guess.
        media_type = "text/plain; charset=utf-8" if is_utf8 else "text/plain"
    elif not _MEDIA.fullmatch(media_type):
        media_type, as_attachment = media_type if media_type in _KEPT_TYPES else BINARY, True
    elif not media_type.startswith("image/"):
        policy = _PLAYER_POLICY
    # RFC 6266: `filename*` has the exact name, `filename` is for programs that know only ASCII.
    names = f"filename=\"{_NOT_PLAIN.sub('_', name)}\"; filename*=UTF-8''{quote(name, safe='')}"
    return [
        (b"content-type", media_type.encode()),
        (b"content-disposition", f"{'attachment' if as_attachment else 'inline'}; {names}".encode()),
        (b"content-security-policy", policy),
        (b"accept-ranges", b"bytes"),
    ]


def has_tag(if_none_match: bytes | None, tag: bytes) -> bool:
    return any(each.strip().removeprefix(b"W/") in (tag, b"*") for each in (if_none_match or b"").split(b","))


def wanted_range(header: bytes | None, size_bytes: int) -> range | None:
    """Return the bytes that a `Range` header asks for. Raises Problem.

    None means the whole file, as for several ranges or a malformed one (RFC 9110, 14.2).
    """
    found = _RANGE.fullmatch((header or b"").strip())
    first, last = found.groups() if found else (b"", b"")
    if not (first or last) or (first and last and int(first) > int(last)):
        return None
    if first:
        wanted = range(int(first), min(int(last) + 1, size_bytes) if last else size_bytes)
    else:
        wanted = range(max(0, size_bytes - int(last)), size_bytes)
    if not wanted:
        headers = [(b"content-range", b"bytes */%d" % size_bytes)]
        raise Problem("range_not_satisfiable", f"The file has {size_bytes} bytes.", headers=headers)
    return wanted
