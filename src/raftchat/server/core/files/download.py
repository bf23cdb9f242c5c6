"""Answers a request for a file or a range of it, piece by piece, as long as the client may read it."""

from __future__ import annotations

from contextlib import suppress

from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat.files.attachments import BINARY, Attachment, picture_type
from raftchat.server.core.access.identity import is_current, session_of
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.access.respond import api_headers
from raftchat.server.core.access.rights import require_login
from raftchat.server.core.files.headers import content_headers, has_tag, wanted_range
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.files.rights import readable_file
from raftchat.server.core.http.body import TRANSPORT
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.services import Services

_IMMUTABLE = b"private, max-age=31536000, immutable"


class Download(Response):
    """Raises Problem before the first byte. After that, a failure or a lost right breaks the connection."""

    def __init__(
        self, services: Services, file: Attachment, *, as_attachment: bool, caching: bytes = _IMMUTABLE
    ) -> None:
        """Prepare the response that sends `file`.

        The caller must get `file` from `readable_file` with no `await` in between, because the first piece relies on
        that check of rights.
        """
        super().__init__()
        self._checked_index: int | None = services.replica.applied_index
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
        reader = FileReader(services, file, at_once=True)
        data = await self._next(scope, reader, wanted)
        kind, head = file["Type"], b"" if wanted.start else data
        if kind == BINARY:
            kind = picture_type(head) or kind  # Previews and avatars have no stored type.
        headers += content_headers(
            file["Name"], kind, as_attachment=self._as_attachment, is_utf8=reader.is_utf8, head=head
        )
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
                wanted = wanted[len(data) :]
                await send({"type": "http.response.body", "body": data, "more_body": bool(wanted)})
                if not wanted:
                    return
                data = await self._next(scope, reader, wanted)
        scope[TRANSPORT].abort()
        while (await receive())["type"] != "http.disconnect":
            pass  # Else uvicorn reports an unfinished response.

    async def _next(self, scope: Scope, reader: FileReader, wanted: range) -> bytes:
        data, session = await reader.read(wanted), session_of(scope)
        # The first piece needs no new check of rights, unless the state has changed since the route's check.
        is_checked, self._checked_index = self._services.replica.applied_index == self._checked_index, None
        if not is_current(self._services, session) or not (
            is_checked or readable_file(self._services, session, self._file["Hash"])
        ):
            raise Problem("file_not_found")
        if self._file["Hash"] != self._services.replica.state.files.logo:
            require_login(self._services, session)
        return data
