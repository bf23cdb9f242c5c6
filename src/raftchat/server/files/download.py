"""Sends a file piece by piece: from this node's disk, or from a peer while this node lacks it."""

from __future__ import annotations

import asyncio
import hashlib
import os
from contextlib import suppress

from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat.files.attachments import BINARY, Attachment, picture_type
from raftchat.ipc.file_requests import PIECE_MAX_BYTES, Holding
from raftchat.server.access.identity import is_current, session_of
from raftchat.server.access.origins import header_of
from raftchat.server.access.respond import api_headers
from raftchat.server.files.headers import content_headers, has_tag, wanted_range
from raftchat.server.files.rights import readable_file
from raftchat.server.http.body import TRANSPORT
from raftchat.server.http.problems import Problem
from raftchat.server.services.services import Services

_IMMUTABLE = b"private, max-age=31536000, immutable"


class _Pieces:
    """Reads a range of a file. A whole file is hashed on the way, and its last piece is withheld if it is damaged."""

    def __init__(self, services: Services, file: Attachment, wanted: range) -> None:
        self._services = services
        self._digest: str = file["Hash"]
        self._left = wanted
        self._hash = hashlib.sha256() if len(wanted) == file["Size"] else None

    def __bool__(self) -> bool:
        return bool(self._left)

    async def next(self) -> bytes:
        """Raises Problem `file_unavailable`."""
        part, self._left = self._left[:PIECE_MAX_BYTES], self._left[PIECE_MAX_BYTES:]
        with suppress(FileNotFoundError):
            if (data := await asyncio.to_thread(self._read, part)) is not None:
                return data
            await self._services.link.files({"Want": "check", "Hash": self._digest})
        request = {"Want": "piece", "Hash": self._digest, "Offset": part.start, "Size": len(part)}
        holding, data = await self._services.link.files(request)
        if holding is not Holding.STORED or not self._accepts(data, part):
            raise Problem("file_unavailable")
        return data

    def _read(self, part: range) -> bytes | None:
        """None: the file is damaged. It is not held open, because a slow client would keep it on the disk."""
        try:
            with open(self._services.files.store.path(self._digest), "rb", buffering=0) as file:
                data = os.pread(file.fileno(), len(part), part.start)
        except FileNotFoundError:
            raise
        except OSError:
            return None
        return data if self._accepts(data, part) else None

    def _accepts(self, data: bytes, part: range) -> bool:
        if len(data) != len(part):
            return False
        if self._hash is not None:
            longer = self._hash.copy()
            longer.update(data)
            if not self._left and longer.hexdigest() != self._digest:
                return False
            self._hash = longer
        return True


class Download(Response):
    """Raises Problem before the first byte. After that, a failure or a lost right breaks the connection."""

    def __init__(
        self, services: Services, file: Attachment, *, as_attachment: bool, caching: bytes = _IMMUTABLE
    ) -> None:
        super().__init__()
        self._services = services
        self._file = file
        self._as_attachment = as_attachment
        self._caching = caching

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        services, file = self._services, self._file
        tag = b'"%b"' % file["Hash"].encode()
        # Vary: the next person who logs in at this browser must ask again.
        headers = [(b"etag", tag), (b"cache-control", self._caching), (b"vary", b"Authorization, Cookie")]
        headers += api_headers(services)
        if has_tag(header_of(scope, b"if-none-match"), tag):
            await send({"type": "http.response.start", "status": 304, "headers": headers})
            await send({"type": "http.response.body"})
            return
        is_same = header_of(scope, b"if-range") in (None, tag)
        part = wanted_range(header_of(scope, b"range"), file["Size"]) if is_same else None
        wanted = part or range(file["Size"])
        pieces = _Pieces(services, file, wanted)
        if wanted.start and wanted.stop == file["Size"]:
            # Ranges cannot be hashed on the way, and some clients never ask for a whole file.
            await services.link.files({"Want": "scrub", "Hash": file["Hash"]})
        data = await self._next(scope, pieces)
        kind = file["Type"]
        if kind == BINARY and not wanted.start:
            kind = picture_type(data) or kind  # Previews and avatars have no stored type.
        headers += content_headers(file["Name"], kind, as_attachment=self._as_attachment)
        headers.append((b"content-length", b"%d" % len(wanted)))
        if part:
            headers.append((b"content-range", b"bytes %d-%d/%d" % (part[0], part[-1], file["Size"])))
        await send({"type": "http.response.start", "status": 206 if part else 200, "headers": headers})
        if scope["method"] == "HEAD":
            await send({"type": "http.response.body"})
            return
        with suppress(Problem):
            while not scope[TRANSPORT].is_closing():
                services.counters.download_bytes += len(data)
                await send({"type": "http.response.body", "body": data, "more_body": bool(pieces)})
                if not pieces:
                    return
                data = await self._next(scope, pieces)
        scope[TRANSPORT].abort()
        while (await receive())["type"] != "http.disconnect":
            pass  # Else uvicorn reports an unfinished response.

    async def _next(self, scope: Scope, pieces: _Pieces) -> bytes:
        data, session = await pieces.next(), session_of(scope)
        if (
            not is_current(self._services, session)
            or readable_file(self._services, session, self._file["Hash"]) is None
        ):
            raise Problem("file_not_found")
        return data
