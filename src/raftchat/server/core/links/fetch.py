"""Fetches a link's page and picture, bounded in time and bytes.

Every address that a site names, in a redirect, a refresh, for oEmbed or for a picture, is checked like the link itself.
"""

from __future__ import annotations

import asyncio
import re
import socket
import time
import zlib
from collections.abc import Container, Sequence
from concurrent.futures import Executor
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple
from urllib.parse import unquote, urljoin

import h11

from raftchat.chat.addresses import Target, is_allowed, is_public, may_connect
from raftchat.chat.files.dimensions import dimensions
from raftchat.chat.links.preview import PICTURE_MAX_BYTES, PICTURE_MAX_PIXELS, TITLE_MAX_CHARACTERS
from raftchat.config import Config
from raftchat.net import dialling
from raftchat.server.core.http_client import USER_AGENT, Connection, Failed, InternalAddress, calling, connect
from raftchat.server.core.links import oembed
from raftchat.server.core.links.page import VALUE_MAX_CHARACTERS, Page, read_page, shown_text
from raftchat.server.core.links.urls import NoPreview, link_target
from raftchat.server.core.links.walls import is_wall
from raftchat.server.core.services.time_slices import TimeSlices

PAGE_TIMEOUT_S = 5.0
PICTURE_TIMEOUT_S = 2.5
"""The time for a page's oEmbed answer and picture. Added to the page's, it must stay below the clients' timeout."""
_OEMBED_TIMEOUT_S = 2.0
PAGE_MAX_BYTES = 2 << 20
"""The most bytes that are read of a page, after decompression."""
REDIRECTS_MAX = 5
_PIECES_MAX = 5000
"""The most chunks that are read of one body. Each costs CPU time, however short it is."""
_PICTURES_TRIED = 2
_PICTURE_MIN_PIXELS = 16
"""A picture's least width and height. Smaller ones are trackers or placeholders."""
_WEB_PORTS = (80, 443)
"""The only ports of public sites that are fetched from. A firewall may open others to the nodes alone."""
_HTML_TYPES = ("text/html", "application/xhtml+xml")
_ACCEPT_PAGE = "text/html,application/xhtml+xml,*/*;q=0.5"
_ACCEPT_PICTURE = "image/webp,image/jpeg,image/png,image/gif"
_ACCEPT_OEMBED = "application/json"
_MAX_BYTES = {_ACCEPT_PAGE: PAGE_MAX_BYTES, _ACCEPT_PICTURE: PICTURE_MAX_BYTES, _ACCEPT_OEMBED: oembed.MAX_BYTES}
_REFRESH = re.compile(r"""0*[0-5](?:\.[0-9]*)?\s*[;,]\s*(?:url\s*=\s*)?(["']?)(.+?)\1""", re.IGNORECASE)
"""A refresh that leads elsewhere within five seconds. A later one is for a reader who has left the page open."""
_COOKIE = re.compile(rb"([\w.-]{1,100})=([!-:<-~]{0,400})(?:;|$)")
_COOKIES_MAX = 10
_NOT_PUBLIC = "The link leads or redirects to no public website. An administrator can allow sites of the intranet."
"""The refusal of an internal address. An unknown name gets it too, so nobody learns the intranet's names."""


class Fetched(NamedTuple):
    host: str
    title: str
    description: str
    picture: bytes
    """The picture's file. Empty if the page has none that can be shown."""


class _Answer(NamedTuple):
    location: str
    """Where a redirect leads, or empty."""
    content_type: str = ""
    body: bytes = b""
    refresh: str = ""


class Fetch:
    """Makes the requests for one link's preview: the page, its redirects, its oEmbed answer and its picture."""

    def __init__(
        self, config: Config, lookups: Executor, allowed: Sequence[str], own_hosts: Container[str], language: str = ""
    ) -> None:
        """`lookups` runs the DNS lookups. `allowed` has the intranet's origins and networks that may be fetched.
        `own_hosts` has the chat's own hosts, which are never fetched. `language`: the tag of the preferred one."""
        self._config, self._lookups, self._allowed, self._own_hosts = config, lookups, allowed, own_hosts
        self._headers = [("Accept-Encoding", "gzip"), ("Connection", "close")]
        self._headers += [("Accept-Language", f"{language}, *;q=0.5")] if language else []
        self._cookies: dict[tuple[str, str], str] = {}
        """By origin and name. Some sites redirect until they get their cookie back."""

    async def preview(self, url: str) -> Fetched:
        """Fetch the page and its picture. An oEmbed answer or a picture that fails is left out. Raises NoPreview."""
        link = link_target(url)
        try:
            async with calling("site", PAGE_TIMEOUT_S):
                target, page = await self._follow(link)
        except Failed as failure:
            raise NoPreview(str(failure)) from None
        if isinstance(page, bytes):
            if not _can_be_shown(page):
                raise NoPreview("The picture is too large, or is no PNG, JPEG, GIF or WebP.", cause="nothing_to_show")
            name = shown_text(unquote(target.path.partition("?")[0].rpartition("/")[2]), TITLE_MAX_CHARACTERS)
            return Fetched(target.authority, name or "Picture", "", page)
        if is_wall(link, target, page):
            raise NoPreview("The site shows the page only after a login or a check.", cause="login_wall")
        base, until_s = _base_of(target, page), time.monotonic() + PICTURE_TIMEOUT_S
        if page.oembed and not page.has_own_title:
            page = oembed.merged(page, await self._oembed(page.oembed, base))
        if not page.title:
            raise NoPreview("The page has no title.", cause="nothing_to_show")
        return Fetched(target.authority, page.title, page.description, await self._picture(page, base, until_s))

    async def _follow(self, target: Target) -> tuple[Target, Page | bytes]:
        """Follow redirects and refreshes. Return where they end, and the page or the picture there."""
        for _ in range(REDIRECTS_MAX + 1):
            if (endpoint := oembed.known_endpoint(target)) and (page := await self._oembed(endpoint)).title:
                return target, page
            answer = await self._ask(target, _ACCEPT_PAGE)
            if answer.location:
                target = link_target(answer.location, target.origin + target.path)
                continue
            if answer.content_type.startswith("image/"):
                return target, answer.body
            page = await read_page(answer.body, answer.content_type)
            refresh = None if page.has_own_title else _REFRESH.fullmatch(answer.refresh or page.refresh)
            if refresh is None or (following := link_target(refresh[2], _base_of(target, page))) == target:
                return target, page
            target = following
        raise NoPreview("The site redirects more than {max} times.", cause="too_many_redirects", max=REDIRECTS_MAX)

    async def _oembed(self, url: str, base: str = "") -> Page:
        return oembed.read_oembed(await self._optional(url, base, _ACCEPT_OEMBED, _OEMBED_TIMEOUT_S))

    async def _picture(self, page: Page, base: str, until_s: float) -> bytes:
        for url in page.pictures[:_PICTURES_TRIED]:
            if _can_be_shown(picture := await self._optional(url, base, _ACCEPT_PICTURE, until_s - time.monotonic())):
                return picture
        return b""

    async def _optional(self, url: str, base: str, accept: str, timeout_s: float) -> bytes:
        """Return the body at the end of the URL's redirects. It is empty after any failure."""
        with suppress(NoPreview, Failed):
            async with calling("site", timeout_s):
                for _ in range(REDIRECTS_MAX + 1):
                    answer = await self._ask(target := link_target(url, base), accept)
                    if not answer.location:
                        return answer.body
                    url, base = answer.location, target.origin + target.path
        return b""

    async def _ask(self, target: Target, accept: str) -> _Answer:
        cookies = "; ".join(pair for (origin, _), pair in self._cookies.items() if origin == target.origin)
        asked = [("Accept", accept), *self._headers, *([("Cookie", cookies)] if cookies else [])]
        with closing(await self._connect(target)) as connection:
            response = await connection.ask("GET", target, asked, agent=_user_agent(self._config))
            headers = {name: value.decode(errors="replace") for name, value in response.headers}
            for found in filter(
                None, (_COOKIE.match(value) for name, value in response.headers if name == b"set-cookie")
            ):
                if len(self._cookies) < _COOKIES_MAX:
                    self._cookies[target.origin, found[1].decode()] = (b"%b=%b" % found.groups()).decode()
            if response.status_code in (301, 302, 303, 307, 308) and headers.get(b"location"):
                return _Answer(headers[b"location"])
            if response.status_code != 200:
                raise NoPreview(
                    "The site answered with status {status}.", cause="site_refused", status=response.status_code
                )
            content_type = headers.get(b"content-type", "text/html").lower()
            if accept == _ACCEPT_PAGE and content_type.startswith("image/"):
                accept = _ACCEPT_PICTURE
            if accept == _ACCEPT_PAGE and not content_type.startswith(_HTML_TYPES):
                raise NoPreview("The link leads to neither a page nor a picture.", cause="nothing_to_show")
            body = await _body(connection, headers.get(b"content-encoding", "").lower(), accept)
            return _Answer("", content_type, body, headers.get(b"refresh", "")[:VALUE_MAX_CHARACTERS])

    async def _connect(self, target: Target) -> Connection:
        if target.authority in self._own_hosts:
            raise NoPreview("Links to this chat are not fetched.", cause="own_chat")
        if not is_allowed(self._allowed, target):
            self._allowed = ()  # A public site must not choose what is requested from the intranet.
            if target.port not in _WEB_PORTS:
                raise NoPreview(_NOT_PUBLIC, cause="not_public")
        may_use = partial(may_connect, self._allowed, target) if self._allowed else is_public
        try:
            connection = await connect(self._config, target, may_use, self._resolve)
        except InternalAddress, socket.gaierror:
            raise NoPreview(_NOT_PUBLIC, cause="not_public") from None
        connection.answer_max_bytes = 2 * PAGE_MAX_BYTES
        return connection

    async def _resolve(self, host: str, port: int) -> list[str]:
        # The loop's resolver has few threads. A name whose servers hang would hold up hooks, pushes and sign-on there.
        return await asyncio.get_running_loop().run_in_executor(self._lookups, dialling.resolve_blocking, host, port)


def _user_agent(config: Config) -> str:
    """Large sites give their tags only to a client that calls itself a bot, and some want to know whose it is."""
    contact = f"https://{config.domain}" if config.domain else next(iter(config.public_urls), "")
    return f"{USER_AGENT} (link preview bot{contact and f'; +{contact}'})"


def _base_of(target: Target, page: Page) -> str:
    with suppress(ValueError):
        return urljoin(target.origin + target.path, page.base)
    return target.origin + target.path


async def _body(connection: Connection, encoding: str, accept: str) -> bytes:
    """Read and decompress a body. Of a page that is too long or breaks off, return the start; of others, nothing."""
    max_bytes = _MAX_BYTES[accept]
    inflater = zlib.decompressobj(zlib.MAX_WBITS | 32) if encoding in ("gzip", "x-gzip", "deflate") else None
    body, slices = bytearray(), TimeSlices(time.monotonic)
    with suppress(zlib.error, h11.RemoteProtocolError):
        for _ in range(_PIECES_MAX):
            if (inflater and inflater.eof) or not (piece := await connection.read()):
                return bytes(body)
            body += inflater.decompress(piece, max_bytes + 1 - len(body)) if inflater else piece
            if len(body) > max_bytes:
                break
            await slices.pause_if_due()
    return bytes(body[:max_bytes]) if accept == _ACCEPT_PAGE else b""


def _can_be_shown(picture: bytes) -> bool:
    sides = dimensions(picture).values()
    return bool(sides) and all(_PICTURE_MIN_PIXELS <= side <= PICTURE_MAX_PIXELS for side in sides)
