"""Parses a request body as JSON, and explains common mistakes when that fails.

Content-Type is ignored, because curl labels every body as a form.
"""

from __future__ import annotations

import re
from codecs import BOM_UTF8, BOM_UTF16_BE, BOM_UTF16_LE
from typing import Any

import orjson

from raftchat.server.core.http.problems import Problem

_NAME = rb"[\w.\[\]-]{1,40}"
_FIELD = re.compile(rb"(?:^|&)(%b)=" % _NAME)
_PART = re.compile(rb'form-data; name="?(%b)' % _NAME, re.IGNORECASE)
_FIELDS_SHOWN_MAX = 5
_UNQUOTED = re.compile(rb"'|\{\s*[\w'\\]")
"""The start of JSON whose quotes a shell removed or changed, or of a printed Python dict."""


def json_of(body: bytes) -> Any:
    """Raises Problem `invalid_json`."""
    try:
        return orjson.loads(body)
    except orjson.JSONDecodeError:
        # Editors on Windows write a byte order mark, which a parser may ignore (RFC 8259 section 8.1).
        body = without_bom(body)
    try:
        return orjson.loads(body)
    except orjson.JSONDecodeError as error:
        raise Problem("invalid_json", f"{_what_is_wrong(body, error)}.") from None


def without_bom(body: bytes) -> bytes:
    return body[len(BOM_UTF8) :] if body.startswith(BOM_UTF8) else body


def why_not_utf8(body: bytes) -> str | None:
    """Explain to the client why its body is not UTF-8. Return None if it is."""
    if b"\0" in body[:2] or body.startswith((BOM_UTF16_LE, BOM_UTF16_BE)):
        return "The body is UTF-16; save it, or send it, as UTF-8"
    if body.startswith(b"\x1f\x8b"):
        return "The body is compressed by gzip; send it uncompressed, in UTF-8"
    try:
        body.decode()
    except UnicodeDecodeError as error:
        return (
            f"The body is not UTF-8: its byte {error.start} suggests another encoding, like Latin-1 or Windows-1252; "
            "send it as UTF-8"
        )
    return None


def _what_is_wrong(body: bytes, error: orjson.JSONDecodeError) -> str:
    if not body.strip():
        return "The body is empty; send JSON"
    foreign = why_not_utf8(body)
    if foreign is not None:
        return foreign
    fields = _PART.findall(body) if body.startswith(b"--") else _FIELD.findall(body) if _FIELD.match(body) else []
    if fields:
        # Without the values: one may be a password, and errors are written into logs.
        members = ",".join(f'"{name.decode()}":"…"' for name in dict.fromkeys(fields[:_FIELDS_SHOWN_MAX]))
        return f"The body is a form; send JSON, as {{{members}}}"
    if body[:3].lower() in (b"%7b", b"%5b"):
        return "The body is form-encoded JSON; send it as it is, as curl does with --data-binary"
    if body.startswith(b"[object "):
        return "The body is a JavaScript object converted to a string; send JSON.stringify(…) instead"
    if _UNQUOTED.match(body):
        return (
            f"The body is not JSON: {error}. Names and strings must be in double quotes. If a shell removed them, as "
            "Windows shells do, send a file: curl --data-binary @body.json"
        )
    return f"The body is not JSON: {error}"
