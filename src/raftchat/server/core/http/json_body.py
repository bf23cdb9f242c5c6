"""Parses a request body as JSON. Content-Type is ignored, because curl labels every body as a form."""

from __future__ import annotations

from codecs import BOM_UTF8
from typing import Any

import orjson

from raftchat.server.core.http.problems import Problem

_ADVICE = (
    "Send JSON with double quotes, not a form. If a shell changes the quotes, send a file in UTF-8: "
    "curl --data-binary @body.json"
)


def json_of(body: bytes) -> Any:
    """Raises Problem `invalid_json`."""
    try:
        # Editors on Windows write a byte order mark, which a parser may ignore (RFC 8259 section 8.1).
        return orjson.loads(body.removeprefix(BOM_UTF8))
    except orjson.JSONDecodeError as error:
        raise Problem("invalid_json", f"The body is not JSON in UTF-8 ({error}). {_ADVICE}") from None
