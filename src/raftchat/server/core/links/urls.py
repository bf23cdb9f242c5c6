"""Turns a link, as people and pages write it, into the target of a request."""

from __future__ import annotations

import re
from string import punctuation
from urllib.parse import quote, urljoin, urlsplit

from raftchat.chat.addresses import URL_SIZE_MAX, Target, target_of
from raftchat.chat.errors import ErrorValue, Refused

_KEPT_IN_PATH = re.sub('["<>`]', "", punctuation)
_AMBIGUOUS = re.compile(r"[\x00-\x1f\x7f\\]")
"""Characters that are refused in a URL, because browsers and Python would find different hosts in it."""


class NoPreview(Refused):
    """The link gets no preview. The detail says why, in sentences for the writer."""

    def __init__(self, detail: str = "", /, **values: ErrorValue) -> None:
        super().__init__("no_link_preview", detail, **values)


def link_target(url: str, base: str = "") -> Target:
    """Return where a browser would go, with the host in Punycode. `base` is for a relative URL. Raises NoPreview."""
    import idna  # Imported late: it would delay every start.

    try:
        if len(url) > URL_SIZE_MAX or _AMBIGUOUS.search(url):
            raise ValueError(url)
        parts = urlsplit(urljoin(base, url))
        if parts.fragment.startswith("//"):  # Such as #//invite/CODE, under whichever name the chat is reached.
            raise NoPreview("Links to this chat are not fetched.", cause="own_chat")
        authority = parts.netloc
        if not authority.isascii():
            host, colon, port = authority.partition(":")
            authority = idna.encode(host, uts46=True).decode() + colon + port
        path = quote(parts.path + (parts.query and f"?{parts.query}"), _KEPT_IN_PATH)
        return target_of(f"{parts.scheme}://{authority}{path}")
    except NoPreview:
        raise
    except ValueError:
        raise NoPreview(
            f"Only http and https links of at most {URL_SIZE_MAX} characters are fetched, and none with a password.",
            example="https://example.org",
        ) from None
