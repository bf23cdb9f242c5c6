"""oEmbed (https://oembed.com): a site's JSON about one of its pages. Its `html` is never used."""

from __future__ import annotations

import re
from urllib.parse import urlencode

import orjson

from raftchat.chat.addresses import Target
from raftchat.chat.links.preview import DESCRIPTION_MAX_CHARACTERS, TITLE_MAX_CHARACTERS
from raftchat.server.core.links.page import Page, shown_text

MAX_BYTES = 128 * 1024
_ENDPOINTS = {
    r"((www|m|music)\.)?youtube\.com/(watch\?|playlist\?|(shorts|live|embed|v)/)|youtu\.be/.": "www.youtube.com/oembed",
    r"((www|player)\.)?vimeo\.com/(.*/)?[0-9]+": "vimeo.com/api/oembed.json",
    r"(www\.)?dailymotion\.com/video/": "www.dailymotion.com/services/oembed",
    r"(www\.)?reddit\.com/r/[^/]+/comments/": "www.reddit.com/oembed",
    r"open\.spotify\.com/.": "open.spotify.com/oembed",
    r"soundcloud\.com/.": "soundcloud.com/oembed",
}
"""Large sites that are asked first, because a server may get a page without tags, and so without this address. The
endpoints are from the registry at https://github.com/iamcal/oembed."""


def known_endpoint(target: Target) -> str:
    """Return the URL of the oEmbed answer for a link to one of the large sites, or else an empty one."""
    for pattern, endpoint in _ENDPOINTS.items():
        if re.match(pattern, target.authority + target.path):
            return f"https://{endpoint}?{urlencode({'url': target.origin + target.path, 'format': 'json'})}"
    return ""


def read_oembed(body: bytes) -> Page:
    """Return what an answer says. Without a description, its author stands in. A malformed one has no title."""
    try:
        answer = orjson.loads(body)
    except ValueError:
        answer = None

    def text(name: str) -> str:
        value = answer.get(name) if type(answer) is dict else None
        return value if type(value) is str else ""

    title = shown_text(text("title"), TITLE_MAX_CHARACTERS)
    description = shown_text(text("description") or text("author_name"), DESCRIPTION_MAX_CHARACTERS)
    pictures = [text("thumbnail_url"), text("url") if text("type") == "photo" else ""]
    return Page(title, description, list(filter(None, pictures)), has_own_title=bool(title))


def merged(page: Page, answer: Page) -> Page:
    """Return a page with the title of its oEmbed answer. A page that lacks that title describes only its site."""
    if not answer.title:
        return page
    if answer.title in page.title:
        return answer._replace(
            description=page.description or answer.description, pictures=page.pictures + answer.pictures
        )
    return answer
