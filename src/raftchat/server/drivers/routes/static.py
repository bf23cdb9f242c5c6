"""Serves the web client from memory: the page at `/`, its assets at `/web/assets/…`, and each source file at `/web/…`.

Adds `web/settings.json`, which tells the client the other nodes and the ways to log in. `server/drivers/web_bundle/`
makes the page and its assets at first use. The client's URLs are relative, so it also works behind a proxy with a path
prefix.
"""

from __future__ import annotations

import asyncio
import importlib.resources
import logging
import mimetypes
import os
import re
import time
from collections.abc import Callable, Iterator
from hashlib import sha256
from importlib.resources.abc import Traversable
from pathlib import Path

import deflate
import orjson
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.conversation.emoji_names import all_names
from raftchat.languages.choice import closest, offered
from raftchat.languages.po_file import load
from raftchat.server.core.access.respond import text_headers
from raftchat.server.core.http import api
from raftchat.server.core.http.language import language_of
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import PAGE_HEADERS, POPUP_QUERY, content_security_policy
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.web_bundle import brotli_process
from raftchat.server.drivers.web_bundle.bundle import ASSETS, PAGE, SERVICE_WORKER, bundle
from raftchat.server.drivers.web_bundle.emoji_labels import labels_path, read_labels
from raftchat.server.drivers.web_bundle.linker import LinkError
from raftchat.server.drivers.web_bundle.translated import CATALOG, translated

log = logging.getLogger(__name__)

_TYPES = {
    ".css": "text/css",
    ".html": "text/html",
    ".js": "text/javascript",
    ".json": "application/json",
    ".md": "text/markdown",
    ".svg": "image/svg+xml",
    ".webmanifest": "application/manifest+json",
}
"""Types for which `mimetypes` depends on the machine's tables. Browsers refuse modules of a wrong type."""

_GUIDE = "guide/"
"""The users' guide. An installed package has it there (`setup.py`), and a checkout in `docs/users`."""
_EMOJI_NAMES = "emoji-names.json"
"""The codes that hooks convert, so that the composer converts the same."""
_EMOJI_LABELS = r"emoji-labels/(\w+)\.json"
_IMMUTABLE = "public, max-age=31536000, immutable"
_BROTLI_MIN_BYTES = 25_000
"""The smallest asset that is compressed with Brotli. A smaller one would save less than a packet."""


class _File:
    def __init__(self, name: str, body: bytes, *, compress: bool = False) -> None:
        kind = _TYPES.get(Path(name).suffix) or mimetypes.guess_type(name)[0] or "application/octet-stream"
        self.content_type = f"{kind}; charset=utf-8" if kind.startswith("text/") else kind
        # Browsers must revalidate a name without a version: a page must not mix files of two versions.
        self.cache_control = _IMMUTABLE if name.startswith(ASSETS) else "no-cache"
        self.digest = sha256(body).hexdigest()[:32]
        self.body = body
        self.is_large_asset = name.startswith(ASSETS) and len(body) >= _BROTLI_MIN_BYTES
        # libdeflate's level 10 makes 4 % less than zlib's best, and takes three times as long as its level 9.
        self.gzipped = bytes(deflate.gzip_compress(body, 10 if self.is_large_asset else 9)) if compress else None
        self.brotli: bytes | None = None


def web_directory() -> Traversable:
    """The web client's directory: inside the installed package, or `web/` at the top of a checkout."""
    package = importlib.resources.files("raftchat")
    installed = package / "web"
    return installed if installed.is_dir() else Path(str(package)).parents[1] / "web"


def _read(directory: str, prefix: str = "") -> Iterator[tuple[str, bytes]]:
    """Without `pathlib`, which would double this part of a worker's start."""
    for entry in list(os.scandir(directory)):
        if entry.name.startswith((".", "__")):
            continue
        if entry.is_dir():
            yield from _read(entry.path, f"{prefix}{entry.name}/")
        else:
            with open(entry, "rb", buffering=0) as file:
                yield prefix + entry.name, file.readall()


def _encoding_weights(request: Request) -> dict[str, float]:
    weights = {}
    for item in ",".join(request.headers.getlist("accept-encoding")).lower().split(","):
        if found := re.fullmatch(r"(?:x-)?([\w*]+)(?:\s*;\s*q=([01](?:\.[0-9]*)?))?", item.strip()):
            weights[found[1]] = float(found[2] or 1)
    return weights


def _prefers_brotli(request: Request) -> bool:
    weights = _encoding_weights(request)
    return 0 < weights.get("br", 0) == max(weights.values())


def accepts_gzip(request: Request) -> bool:
    """Whether `Accept-Encoding` allows gzip and does not prefer `identity` (RFC 9110, 12.5.3)."""
    weights = _encoding_weights(request)
    weight = weights.get("gzip", weights.get("*", 0))
    return weight > 0 and weight >= weights.get("identity", 0)


class WebClient:
    def __init__(self, directory: Traversable, services: Services) -> None:
        self._replica, config = services.replica, services.config
        # Read at start: an upgrade may replace the directory while this process runs.
        self._sources = dict(_read(str(directory)))
        if os.path.isdir(guide := os.path.join(str(directory), os.pardir, "docs", "users")):
            self._sources.update(_read(guide, _GUIDE))
        settings: dict[str, object] = {"Nodes": list(config.public_urls), "Auth": config.auth}
        if config.oidc_issuer:
            settings["SignOn"] = {"Label": config.oidc_label, "Only": config.oidc_only}
        self._sources["settings.json"] = orjson.dumps(settings)
        self._sources["languages.json"] = orjson.dumps(offered())
        self._bundling: asyncio.Future[dict[str, _File]] | None = None
        self._translating: dict[str, asyncio.Future[dict[str, _File]]] = {}
        self._tables: dict[str, asyncio.Future[_File]] = {}
        self._compressing: dict[_File, asyncio.Task[None]] = {}
        self._compressor = asyncio.Lock()
        self._brotli_from_s = time.monotonic() + config.brotli_delay_ms / 1000
        self._headers = text_headers(PAGE_HEADERS)
        self._headers["Content-Security-Policy"] = content_security_policy(config.public_urls, config.domain)

    @api.Route(
        "GET /",
        "index",
        "The web client",
        answers=api.answer({"type": "string"}, "OK", headers={}, media_type="text/html"),
        access=api.Access.STATELESS,
        extra_slashes=True,
    )
    async def index(self, request: Request) -> Response:
        # After a 304, Chrome takes the page to come from the address of its cached copy. If that was public and the
        # name now leads to a private one (split DNS), it blocks the page's WebSocket. Browsers ask for HTML by name.
        is_navigation = "text/html" in request.headers.get("accept", "")
        response = await self._serve_translated(request, PAGE, always_whole=is_navigation)
        if b"?" + request.scope["query_string"] == POPUP_QUERY.encode() and self._replica.state.assistants.is_on:
            response.headers["Cross-Origin-Opener-Policy"] = "unsafe-none"
        return response

    @api.Route("GET /web/{path:path}", access=api.Access.STATELESS, extra_slashes=True)
    async def file(self, request: Request) -> Response:
        """Serve a file of the web client."""
        # Looked up among known names: nothing from outside but a language code reaches the file system.
        name = request.path_params["path"]
        if name == SERVICE_WORKER:
            response = await self._serve_translated(request, name)
            # Its scope is the page's folder, wherever a proxy has put that.
            response.headers["Service-Worker-Allowed"] = "../"
            return response
        if name in self._sources:
            return self._serve(request, _File(name, self._sources[name]))
        language = name.startswith(CATALOG) and closest(name.removeprefix(CATALOG).partition(".")[0])
        if language and (catalog := (await self._translated(language)).get(name)):
            return self._serve(request, catalog)
        if name == _EMOJI_NAMES:
            return self._serve(request, await self._table(name, all_names))
        if (labels := re.fullmatch(_EMOJI_LABELS, name)) and (path := labels_path(labels[1])):
            return self._serve(request, await self._table(name, lambda: read_labels(path)))
        if name.startswith(ASSETS) and (asset := (await self._bundled()).get(name)):
            return self._serve(request, asset)
        # Behind a load balancer, a node of another version may have it. Problems are never cached.
        raise Problem("not_found", "There is no such file.")

    async def _table(self, name: str, read: Callable[[], dict[str, str]]) -> _File:
        """Return a JSON file that is made at first use. Only its bytes are kept."""
        if name not in self._tables:
            self._tables[name] = asyncio.get_running_loop().run_in_executor(
                None, lambda: _File(name, orjson.dumps(read()), compress=True)
            )
        return await asyncio.shield(self._tables[name])

    async def _bundled(self) -> dict[str, _File]:
        if self._bundling is None:
            self._bundling = asyncio.get_running_loop().run_in_executor(None, self._bundle)
        try:
            return await asyncio.shield(self._bundling)
        except LinkError as error:
            self._bundling = None  # An exception that is raised again keeps the frames of every request.
            raise Problem("internal_error", f"The web client cannot be linked: {error}") from None

    def _bundle(self) -> dict[str, _File]:
        return {name: _File(name, body, compress=True) for name, body in bundle(self._sources).items()}

    async def _translated(self, language: str) -> dict[str, _File]:
        """Return the files of one language. They are made at first use."""
        bundled = {name: file.body for name, file in (await self._bundled()).items()}

        def translate() -> dict[str, _File]:
            files = translated(bundled, self._sources[SERVICE_WORKER], load(language))
            return {name: _File(name, body, compress=True) for name, body in files.items()}

        if language not in self._translating:
            self._translating[language] = asyncio.get_running_loop().run_in_executor(None, translate)
        return await asyncio.shield(self._translating[language])

    async def _serve_translated(self, request: Request, name: str, *, always_whole: bool = False) -> Response:
        response = self._serve(request, (await self._translated(language_of(request)))[name], always_whole=always_whole)
        response.headers.add_vary_header("Accept-Language, Cookie")
        return response

    async def _add_brotli(self, file: _File) -> None:
        await asyncio.sleep(self._brotli_from_s - time.monotonic())
        try:
            async with self._compressor:
                file.brotli = await brotli_process.compress(file.body)
        except OSError as error:
            log.warning("cannot compress a file of the web client with Brotli, so gzip is served: %s", error)

    def _encoded(self, request: Request, file: _File) -> tuple[str, bytes]:
        """Return the best available encoding and the encoded body. The first request for Brotli starts compressing."""
        if file.is_large_asset and _prefers_brotli(request):
            if file.brotli:
                return "br", file.brotli
            if file not in self._compressing:
                self._compressing[file] = asyncio.create_task(self._add_brotli(file))
        return ("gzip", file.gzipped) if file.gzipped and accepts_gzip(request) else ("", file.body)

    def _serve(self, request: Request, file: _File, *, always_whole: bool = False) -> Response:
        encoding, body = self._encoded(request, file)
        etag = f'"{file.digest}-{encoding[:2]}"' if encoding else f'"{file.digest}"'
        headers = {**self._headers, "ETag": etag, "Cache-Control": file.cache_control}
        if file.gzipped:
            headers["Vary"] = "Accept-Encoding"
        given = {tag.strip().removeprefix("W/") for tag in request.headers.get("if-none-match", "").split(",")}
        if not always_whole and (etag in given or "*" in given):
            return Response(status_code=304, headers=headers)
        headers["Content-Type"] = file.content_type
        if encoding:
            headers["Content-Encoding"] = encoding
        return Response(body, headers=headers)
