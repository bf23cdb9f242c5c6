"""Recognises the answers by which a monitor says, with status 200, that it has not counted a ping.

The reasons never quote the answer, because it may contain the URL, which is a secret.
"""

from __future__ import annotations

import re
from contextlib import suppress

import orjson

RATE_LIMITED = "The monitor has ignored the ping, because it gets too many. Give each node a check of its own."
_UNKNOWN = "The monitor knows no check with this URL."
_REFUSED = "The monitor has not counted the ping. Its check may be unknown or paused."
_PAGE = "The URL leads to a web page, such as a login or a dashboard, and not to the address for pings."


def why_ignored(body: bytes) -> str:
    """Return why the ping did not count, or an empty string if the body does not say so."""
    text = body.strip().lower()
    # The hosted Healthchecks.
    if found := re.fullmatch(rb"ok \((.*)\)", text):
        return {b"not found": _UNKNOWN, b"rate limited": RATE_LIMITED}.get(found[1], "")
    # Uptime Kuma answers each unknown path with its page, and so does many a proxy that asks for a login.
    if text.startswith((b"<!doctype html", b"<html")) and re.search(rb"uptime kuma|type=.?password", text):
        return _PAGE
    with suppress(orjson.JSONDecodeError):
        if isinstance(answer := orjson.loads(body), dict) and answer.get("ok") is False:  # Uptime Kuma.
            return _REFUSED
    return ""
