"""Finds the language in which a browser is answered."""

from __future__ import annotations

import re

from starlette.requests import Request

from raftchat.languages.choice import closest, negotiate

LANGUAGE_COOKIE = "raft-chat-language"
"""The page sets it when a person chooses a language, because the page is served without looking at the login.
What follows a dot in its value is only for the page (`web/language/cookie.js`)."""


def language_of(request: Request) -> str:
    """Return the language that was chosen in this browser, or else the best for the browser's own."""
    # Where clusters share a host, the cookie with the longest path comes first.
    chosen = re.search(rf"(?:^|;) *{LANGUAGE_COOKIE}=([\w-]*)", ";".join(request.headers.getlist("cookie")))
    return (chosen and closest(chosen[1])) or negotiate(request.headers.get("accept-language", ""))
