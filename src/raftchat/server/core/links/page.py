"""Reads a page's title, description and pictures from OpenGraph, Twitter's tags, JSON-LD and `<title>`.

The page may be hostile. libxml2 gets it in small pieces, between the worker's other requests, and builds no tree. At a
limit, reading ends with what was found until then. The libraries are imported late: they would delay every start.
"""

from __future__ import annotations

import html
import re
import time
from collections.abc import Mapping
from contextlib import suppress
from html.entities import html5
from typing import Any, NamedTuple

from raftchat.chat.addresses import URL_SIZE_MAX
from raftchat.chat.links.preview import DESCRIPTION_MAX_CHARACTERS, TITLE_MAX_CHARACTERS
from raftchat.chat.patterns import lazy_pattern
from raftchat.server.core.links.linked_data import subject_in
from raftchat.server.core.services.time_slices import TimeSlices

_PIECE_BYTES = 2048
_CPU_MAX_S = 0.3
_DEPTH_MAX = 256
"""The deepest nesting that is parsed, because libxml2 searches all open elements for each end tag."""
_TAG_MAX_BYTES = 256 * 1024
"""The longest tag that is parsed. Its attributes are parsed in one step, which blocks the worker."""
_TAGS_AFTER_LAST = 300
"""How many HTML tags of `<body>` are parsed after the last preview tag. Some sites put OpenGraph tags there."""
VALUE_MAX_CHARACTERS = URL_SIZE_MAX + 100
"""Longer values are cut. A URL is then still too long to be fetched, also behind the delay of a refresh."""
_SCRIPT_MAX_CHARACTERS = 128 * 1024
"""The longest JSON-LD that is read."""

_OWN_TITLES = ("og:title", "twitter:title", "<ld>title", "citation_title", "dc.title")
_TITLES = (*_OWN_TITLES, "<title>")
_DESCRIPTIONS = ("og:description", "twitter:description", "description", "<ld>description", "dc.description")
_PICTURES = (
    *("og:image:secure_url", "og:image", "og:image:url", "twitter:image", "twitter:image:src"),
    *("<ld>image", "<image_src>"),
)
_META_NAMES = {name for name in (*_TITLES, *_DESCRIPTIONS, *_PICTURES, "og:site_name") if name[0] != "<"}
_OEMBED_TYPES = ("application/json+oembed", "text/json+oembed")
_NOT_THE_PAGE = ("svg", "math", "template")
_LACKS_OWN_PART = lazy_pattern(r"[-–—|·] ")
"""A title such as "- Videos": a script would have put the page's own part before the site's name."""
_CHARSET = lazy_pattern(r"""charset\s*=[\s"']*([\w.:-]+)""", re.IGNORECASE | re.ASCII)
_UNSHOWN = lazy_pattern("[\x00-\x08\x0e-\x1b\x7f-\x9f\u200b\u202a-\u202e\u2060-\u2069\ufeff]")
"""Control characters, and those that reorder the text around them."""
_ENTITY = lazy_pattern(r"&(?:#[0-9]{1,7};|#[xX][0-9a-fA-F]{1,6};|(\w{2,31};))")


class Page(NamedTuple):
    title: str
    description: str
    pictures: list[str]
    """The URLs of the page's pictures, the best first. They may be relative."""
    base: str = ""
    """The URL in the page's `<base href>`, or empty."""
    has_own_title: bool = False
    """Whether the title is from a tag for previews, and is more than the site's name."""
    has_password: bool = False
    """Whether the page has a field for a password."""
    oembed: str = ""
    """The URL of the page's oEmbed answer, which may be relative, or empty."""
    refresh: str = ""
    """The content of its `<meta http-equiv="refresh">`, or empty."""


class _Tags:
    """Receives lxml's events, and keeps the first value of each tag that a preview needs."""

    def __init__(self) -> None:
        self.found: dict[str, str] = {}
        self.pending_bytes = 0
        """How many bytes the parser was fed since it last reported a tag or text."""
        self._depth = self._foreign_depth = self._tags_since_found = 0
        self._is_in_body = False
        self._is_in_noscript = False
        self._title: str | None = None
        self._script: str | None = None

    @property
    def is_done(self) -> bool:
        is_complete = "og:title" in self.found and self._tags_since_found > _TAGS_AFTER_LAST
        return is_complete or self._depth > _DEPTH_MAX or self.pending_bytes > _TAG_MAX_BYTES

    def start(self, tag: str, attributes: Mapping[str, str]) -> None:
        self.pending_bytes = 0
        self._depth += 1
        self._foreign_depth += tag in _NOT_THE_PAGE
        self._is_in_body |= tag == "body"
        self._tags_since_found += self._is_in_body
        if self._foreign_depth:
            return
        kind = attributes.get("type", "").lower()
        if tag == "title":
            self._title = ""
        elif tag == "base":
            self._keep("<base>", attributes.get("href", ""))
        elif tag == "noscript":
            self._is_in_noscript = True
        elif tag == "script" and kind == "application/ld+json" and "<ld>title" not in self.found:
            self._script = ""
        elif tag == "input" and kind == "password":
            self._keep("<password>", kind)
        elif tag == "link" and kind in _OEMBED_TYPES:
            self._keep("<oembed>", attributes.get("href", ""))
        elif tag == "link" and attributes.get("rel") == "image_src":
            self._keep("<image_src>", attributes.get("href", ""))
        elif tag == "meta":
            content = attributes.get("content", "")
            for name in f"{attributes.get('property', '')} {attributes.get('name', '')}"[:100].lower().split():
                if name in _META_NAMES:
                    self._keep(name, content)
            header = attributes.get("http-equiv", "").lower()
            if header == "refresh":
                self._keep("<noscript refresh>" if self._is_in_noscript else "<refresh>", content)
            is_type = header == "content-type"
            self._keep("<charset>", _charset_in(content) if is_type else attributes.get("charset", ""))

    def data(self, text: str) -> None:
        self.pending_bytes = 0
        if self._title is not None:
            self._title = (self._title + text).lstrip()[:VALUE_MAX_CHARACTERS]
        if self._script is not None:
            self._script = self._script + text if len(self._script) <= _SCRIPT_MAX_CHARACTERS else None

    def end(self, tag: str) -> None:
        self._depth -= 1
        self._foreign_depth -= tag in _NOT_THE_PAGE
        if self._title is not None:
            self._keep("<title>", self._title)
            self._title = None
        if self._script is not None:
            for name, value in subject_in(self._script).items():
                self._keep(f"<ld>{name}", value)
            self._script = None
        self._is_in_noscript &= tag != "noscript"

    def close(self) -> None:
        """lxml requires this method."""

    def _keep(self, name: str, value: str) -> None:
        if name not in self.found and (value := value.strip()):
            self.found[name], self._tags_since_found = value[:VALUE_MAX_CHARACTERS], 0


async def read_page(body: bytes, content_type: str) -> Page:
    """Return what a preview needs from a page, which may be cut off.

    As in browsers, the encoding comes from a byte order mark, else from `content_type`, else from a `<meta>`.
    """
    from webencodings import lookup

    of_header = lookup(_charset_in(content_type))
    found = await _parse(body, of_header or "utf-8")
    if of_header is None:
        declared = lookup(found.get("<charset>", ""))
        if declared is None and "\ufffd" in "".join(found.values()):
            declared = lookup("windows-1252")
        # A page whose tag could be read as UTF-8 is not in UTF-16, whatever the tag says.
        if declared is not None and not declared.name.startswith("utf-"):
            found = await _parse(body, declared)

    def first(names: tuple[str, ...], max_characters: int) -> str:
        return next(filter(None, (shown_text(found.get(name, ""), max_characters) for name in names)), "")

    own_title, site = first(_OWN_TITLES, TITLE_MAX_CHARACTERS), first(("og:site_name",), TITLE_MAX_CHARACTERS)
    has_own_title = own_title not in ("", site)
    title = own_title if has_own_title else first(("<title>",), TITLE_MAX_CHARACTERS) or own_title
    description = first(_DESCRIPTIONS, DESCRIPTION_MAX_CHARACTERS)
    # A shortener's page has no title, or the link as one. Other pages send a client without scripts to an apology.
    is_shortener = not title or title.startswith(("http://", "https://"))
    return Page(
        "" if _LACKS_OWN_PART.match(title) and not has_own_title else title,
        "" if description == title else description,
        list(dict.fromkeys(found[name].replace("&amp;", "&") for name in _PICTURES if name in found)),
        found.get("<base>", ""),
        has_own_title,
        "<password>" in found,
        found.get("<oembed>", ""),
        found.get("<refresh>") or (found.get("<noscript refresh>", "") if is_shortener else ""),
    )


async def _parse(body: bytes, encoding: Any) -> dict[str, str]:
    from lxml import etree
    from webencodings import IncrementalDecoder

    tags, decoder, slices, spent_s = _Tags(), IncrementalDecoder(encoding), TimeSlices(time.monotonic), 0.0
    parser = etree.HTMLParser(target=tags, encoding="utf-8")
    with suppress(etree.LxmlError, UnicodeError):
        for start in range(0, len(body), _PIECE_BYTES):
            began_s = time.thread_time()
            tags.pending_bytes += _PIECE_BYTES
            parser.feed(decoder.decode(body[start : start + _PIECE_BYTES]).encode())
            spent_s += time.thread_time() - began_s
            if tags.is_done or spent_s > _CPU_MAX_S:
                break
            await slices.pause_if_due()
        parser.close()
    return tags.found


def _charset_in(content_type: str) -> str:
    return found[1] if (found := _CHARSET.search(content_type[:200])) else ""


def unescaped(text: str) -> str:
    """Return the start of a text without the entities that some sites write into JSON, or escape twice in HTML.

    An entity needs its semicolon, so `&copy=1` stays. A text that has both `&` and `&amp;` means the latter as it is.
    """
    text = text[:VALUE_MAX_CHARACTERS]
    bare = set("&<>").intersection(_ENTITY.sub("", text))

    def decoded(entity: re.Match[str]) -> str:
        character = html5.get(entity[1], entity[0]) if entity[1] else html.unescape(entity[0])
        return entity[0] if character in bare else character

    return _ENTITY.sub(decoded, text)


def shown_text(text: str, max_characters: int) -> str:
    """Return the text as one line without entities and control characters. A longer one ends in an ellipsis."""
    line = " ".join(_UNSHOWN.sub("", unescaped(text)).split())
    return line if len(line) <= max_characters else f"{line[: max_characters - 1].rstrip()}…"
