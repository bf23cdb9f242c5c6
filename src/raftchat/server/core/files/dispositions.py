"""Reads the `Content-Disposition` of a form's part. Senders have five ways to write a file's name in it.

| as sent | by |
|---|---|
| UTF-8 as it is, with `%22`, `%0D` and `%0A` | browsers, curl, requests, httpx, Node.js |
| `filename*=utf-8''%C3%9C` (RFC 2231), alone or beside `filename` | .NET, old versions of requests |
| `=?utf-8?B?w5w=?=` (RFC 2047) | .NET |
| percent-encoded throughout | aiohttp |
| the system's code page | scripts on Windows |
"""

from __future__ import annotations

import re
from contextlib import suppress
from email.errors import HeaderParseError
from email.header import decode_header
from email.message import Message
from typing import NamedTuple
from urllib.parse import quote, unquote

from python_multipart.multipart import parse_options_header

_ESCAPED = re.compile(r"%(22|0D|0A)")
"""How browsers and curl write quotation marks and line ends in a name (HTML standard, form submission)."""
_ENCODED_WORDS = re.compile(r"(?:=\?[\w-]+\?[BbQq]\?[!->@-~]*\?=\s*)+", re.ASCII)


class Disposition(NamedTuple):
    field: str
    file_name: str | None
    """None: the part has no such parameter."""


def disposition_of(header: bytes, user_agent: bytes) -> Disposition:
    options = parse_options_header(header)[1]
    name = _extended_name(header)
    if not name and b"filename" in options:
        name = _plain_name(_text(options[b"filename"]), user_agent)
    return Disposition(_text(options.get(b"name", b"")), name)


def _extended_name(header: bytes) -> str | None:
    """RFC 7578 forbids `filename*` in forms, so python-multipart skips it."""
    if b"filename*" not in header.lower():
        return None
    message = Message()
    message["content-disposition"] = header.decode("latin-1")
    with suppress(TypeError, ValueError):  # Continuations that are numbered wrongly.
        for key, value in message.get_params([], "content-disposition"):
            if key.lower() == "filename" and isinstance(value, tuple):
                charset, _, text = value
                return _text(text.encode("latin-1"), charset)
    return None


def _plain_name(name: str, user_agent: bytes) -> str:
    if _ENCODED_WORDS.fullmatch(name):
        with suppress(HeaderParseError):
            return "".join(_text(word, charset) for word, charset in decode_header(name))
    # Only the sender tells this from a file that is really called `a%20b`.
    if b"aiohttp/" in user_agent and quote(unquote(name), safe="") == name:
        return unquote(name)
    return _ESCAPED.sub(lambda found: chr(int(found[1], 16)), name)


def _text(data: bytes, charset: str | None = None) -> str:
    for each in (charset or "utf-8", "utf-8"):
        with suppress(LookupError, ValueError):
            return data.decode(each).encode().decode()  # Some codecs yield lone surrogates.
    return data.decode("cp1252", errors="replace")
