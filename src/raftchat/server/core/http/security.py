"""Security headers for browsers: CORS for the API, and the web client's Content Security Policy.

The API answers any origin as long as no login is involved (see `server/core/access/origins.py`). The web client may
only load its own files and connect to its own cluster, so injected markup cannot run.
"""

from __future__ import annotations

from collections.abc import Sequence

Headers = list[tuple[bytes, bytes]]

EXPOSED = b"Link, Location, Retry-After, X-Raft-Index, X-Layout, X-Link-Preview"

API_HEADERS: Headers = [
    (b"access-control-allow-origin", b"*"),
    (b"access-control-expose-headers", EXPOSED),
    (b"x-content-type-options", b"nosniff"),
]


_DIRECTIVES = [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data: blob:",
    "media-src 'self' blob:",
    "manifest-src 'self'",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
]


def content_security_policy(public_urls: Sequence[str], domain: str = "") -> str:
    """The web client's policy. It may also connect to the nodes at `public_urls`, and use those below `domain`."""
    # A wildcard, because an open page must also reach the nodes that join later.
    below = [f"https://*.{domain}"] if domain else []
    directives = [" ".join([each, *below]) if each.startswith(("img-", "media-")) else each for each in _DIRECTIVES]
    # A source of http does not stand for ws (CSP level 3, 6.7.2.8).
    others = [source for url in (*public_urls, *below) for source in (url, f"ws{url.removeprefix('http')}")]
    return "; ".join([*directives, " ".join(["connect-src 'self'", *others])])


PAGE_HEADERS: Headers = [
    (b"cross-origin-opener-policy", b"same-origin"),
    (b"cross-origin-resource-policy", b"same-origin"),
    (b"permissions-policy", b"camera=(self), geolocation=(), microphone=(self)"),
    (b"referrer-policy", b"no-referrer"),
    (b"x-content-type-options", b"nosniff"),
    (b"x-frame-options", b"DENY"),
]

POPUP_QUERY = "?connect"
"""While OAuth is on, the page with this query has no opener policy: an assistant that opens its login in a popup must
keep its handle on that window. Such a page shows only the login and the consent, and loads the usual one for anything
else (`web/assistants/index.js`)."""
