"""Serves the libraries with which the web client reads files, from the archives of `scripts/vendor_readers.py`.

They are large and rarely needed. So they lie outside `web/`, which each worker reads and which browsers may keep.
"""

from __future__ import annotations

import asyncio
import gzip
from functools import cache
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

from starlette.requests import Request
from starlette.responses import Response

from raftchat.server.core.access.respond import text_headers
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.security import PAGE_HEADERS
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.static import accepts_gzip

_ARCHIVES = Path(__file__).parents[1] / "web_bundle" / "libraries"
_HEADERS = text_headers(PAGE_HEADERS) | {
    "Cache-Control": "public, max-age=31536000, immutable",  # The path has the version.
    # A web worker has its script's policy. So the one that parses a PDF can neither evaluate text nor connect.
    "Content-Security-Policy": "default-src 'none'; script-src 'self'",
    "Vary": "Accept-Encoding",
}


@cache
def _archives() -> dict[str, ZipFile]:
    return {path.stem: ZipFile(BytesIO(path.read_bytes())) for path in _ARCHIVES.glob("*.zip")}


@cache
def _read(path: str, gzipped: bool) -> bytes:
    """Return a file by its archive's name and its own. Raises KeyError."""
    library, _, name = path.partition("/")
    body = _archives()[library].read(name)
    return gzip.compress(body, 6, mtime=0) if gzipped else body


@api.Route("GET /web/libraries/{path:path}", access=api.Access.STATELESS, extra_slashes=True)
async def _get_library(services: Services, request: Request) -> Response:
    """Serve a file of a library that the web client loads on demand."""
    path, gzipped = request.path_params["path"], accepts_gzip(request)
    try:
        body = await asyncio.to_thread(_read, path, gzipped)
    except KeyError:
        raise Problem("not_found", "There is no such file.") from None
    kind = "text/javascript" if path.endswith((".js", ".mjs")) else "application/octet-stream"
    return Response(body, headers=_HEADERS | ({"Content-Encoding": "gzip"} if gzipped else {}), media_type=kind)
