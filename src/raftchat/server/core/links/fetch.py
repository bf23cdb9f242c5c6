"""Fetches a link's page and picture, bounded in time and bytes. Each redirect is checked like the link itself."""

from __future__ import annotations

import asyncio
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
from raftchat.server.core.http_client import Connection, Failed, InternalAddress, calling, connect
from raftchat.server.core.links.page import read_page, shown_text
from raftchat.server.core.links.urls import NoPreview, link_target
from raftchat.server.core.services.time_slices import TimeSlices

PAGE_TIMEOUT_S = 5.0
PICTURE_TIMEOUT_S = 2.5
"""The time for fetching a picture. Added to the page's, it must stay below the clients' timeout."""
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
_NOT_PUBLIC = "The link leads or redirects to no public website. An administrator can allow sites of the intranet."
"""The refusal of an internal address. An unknown name gets it too, so nobody learns the intranet's names."""


class Fetched(NamedTuple):
    host: str
    title: str
    description: str
    picture: bytes
    """The picture's file. Empty if the page has none that can be shown."""


class _Answer(NamedTuple):
    target: Target
    content_type: str
    body: bytes


class Fetch:
    """Makes the requests for one link's preview: the page, its redirects and its picture."""

    def __init__(self, config: Config, lookups: Executor, allowed: Sequence[str], own_hosts: Container[str]) -> None:
        """`lookups` runs the DNS lookups. `allowed` has the intranet's origins and networks that may be fetched.
        `own_hosts` has the chat's own hosts, which are never fetched."""
        self._config, self._lookups, self._allowed, self._own_hosts = config, lookups, allowed, own_hosts

    async def preview(self, url: str) -> Fetched:
        """Fetch the page and its picture. A picture that fails is left out. Raises NoPreview."""
        try:
            async with calling("site", PAGE_TIMEOUT_S):
                target, content_type, body = await self._get(link_target(url), _ACCEPT_PAGE)
        except Failed as failure:
            raise NoPreview(str(failure)) from None
        if content_type.startswith("image/"):
            if not _can_be_shown(body):
                raise NoPreview("The picture is too large, or is no PNG, JPEG, GIF or WebP.")
            name = shown_text(unquote(target.path.partition("?")[0].rpartition("/")[2]), TITLE_MAX_CHARACTERS)
            return Fetched(target.authority, name or "Picture", "", body)
        page = await read_page(body, content_type)
        if not page.title:
            raise NoPreview("The page has no title.")
        base = target.origin + target.path
        with suppress(ValueError):
            base = urljoin(base, page.base)
        return Fetched(target.authority, page.title, page.description, await self._picture(page.pictures, base))

    async def _picture(self, urls: list[str], base: str) -> bytes:
        until_s = time.monotonic() + PICTURE_TIMEOUT_S
        for url in urls[:_PICTURES_TRIED]:
            with suppress(NoPreview, Failed):
                async with calling("site", until_s - time.monotonic()):
                    answer = await self._get(link_target(url, base), _ACCEPT_PICTURE)
                if _can_be_shown(answer.body):
                    return answer.body
        return b""

    async def _get(self, target: Target, accept: str) -> _Answer:
        asked = [("Accept", accept), ("Accept-Encoding", "gzip"), ("Connection", "close")]
        for _ in range(REDIRECTS_MAX + 1):
            with closing(await self._connect(target)) as connection:
                response = await connection.ask("GET", target, asked)
                headers = {name: value.decode(errors="replace") for name, value in response.headers}
                if response.status_code in (301, 302, 303, 307, 308) and b"location" in headers:
                    target = link_target(headers[b"location"], target.origin + target.path)
                    continue
                if response.status_code != 200:
                    raise NoPreview(f"The site answered with status {response.status_code}.")
                content_type = headers.get(b"content-type", "text/html").lower()
                is_picture = accept == _ACCEPT_PICTURE or content_type.startswith("image/")
                if not is_picture and not content_type.startswith(_HTML_TYPES):
                    raise NoPreview("The link leads to neither a page nor a picture.")
                encoding = headers.get(b"content-encoding", "").lower()
                return _Answer(target, content_type, await _body(connection, encoding, is_picture=is_picture))
        raise NoPreview(f"The site redirects more than {REDIRECTS_MAX} times.")

    async def _connect(self, target: Target) -> Connection:
        if target.authority in self._own_hosts:
            raise NoPreview("Links to this chat are not fetched.")
        if not is_allowed(self._allowed, target):
            self._allowed = ()  # A public site must not choose what is requested from the intranet.
            if target.port not in _WEB_PORTS:
                raise NoPreview(_NOT_PUBLIC)
        may_use = partial(may_connect, self._allowed, target) if self._allowed else is_public
        try:
            connection = await connect(self._config, target, may_use, self._resolve)
        except (InternalAddress, socket.gaierror):
            raise NoPreview(_NOT_PUBLIC) from None
        connection.answer_max_bytes = 2 * PAGE_MAX_BYTES
        return connection

    async def _resolve(self, host: str, port: int) -> list[str]:
        # The loop's resolver has few threads. A name whose servers hang would hold up hooks, pushes and sign-on there.
        return await asyncio.get_running_loop().run_in_executor(self._lookups, dialling.resolve_blocking, host, port)


async def _body(connection: Connection, encoding: str, *, is_picture: bool) -> bytes:
    """Read and decompress a body. Of a page that is too long or breaks off, return the start; of a picture, nothing."""
    max_bytes = PICTURE_MAX_BYTES if is_picture else PAGE_MAX_BYTES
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
    return b"" if is_picture else bytes(body[:max_bytes])


def _can_be_shown(picture: bytes) -> bool:
    sides = dimensions(picture).values()
    return bool(sides) and all(_PICTURE_MIN_PIXELS <= side <= PICTURE_MAX_PIXELS for side in sides)
