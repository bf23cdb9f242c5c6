"""Streams a request's body into temporary files. A thread hashes and writes one step while the next one arrives."""

from __future__ import annotations

import asyncio
import logging
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from typing import Any

from starlette.types import Receive, Scope

from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import Attachment, checked_name, media_type
from raftchat.chat.files.dimensions import HEADER_BYTES, dimensions
from raftchat.common.units import format_size
from raftchat.datadir.errors import DISK_FULL
from raftchat.datadir.file_store import STEP_BYTES, NewFile
from raftchat.server.core.access.identity import session_of
from raftchat.server.core.access.origins import header_of
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.body import IS_UPLOAD, ClientGone, closing_headers, require_unencoded
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.rate_limits import address_key
from raftchat.server.core.services.job_failures import JobFailures, Work
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)


_JOINED_BELOW_BYTES = 16 * 1024
"""Smaller pieces are joined, so that a body that dribbles in takes no more memory."""


class IncomingFile:
    """One file of a request. `digest` and `path` are known after `finish`."""

    def __init__(self, services: Services, name: str, declared_type: str) -> None:
        self.name = name
        self.size_bytes = 0
        self._head = bytearray()
        self.digest = self.path = ""
        self._services = services
        self._declared_type = declared_type
        self._file: NewFile | None = None
        self._pieces: list[bytes] = []
        self._handed_bytes = 0
        self._writing: asyncio.Future[Any] | None = None

    @property
    def head(self) -> bytes:
        """The first bytes."""
        return bytes(self._head)

    def attachment(self) -> Attachment:
        kind = media_type(self.name, self._declared_type, self.head)
        file = {"Hash": self.digest, "Name": self.name, "Type": kind, "Size": self.size_bytes}
        return file | dimensions(self.head)

    async def add(self, data: bytes) -> None:
        self._head += data[: HEADER_BYTES - len(self._head)]
        self.size_bytes += len(data)
        if self._pieces and len(self._pieces[-1]) + len(data) < _JOINED_BELOW_BYTES:
            self._pieces[-1] += data
        else:
            self._pieces.append(data)
        if self.size_bytes - self._handed_bytes >= STEP_BYTES:
            await self._hand_over(is_last=False)

    async def finish(self) -> None:
        await self._hand_over(is_last=True)
        await self._written()

    async def close(self) -> None:
        with suppress(OSError):
            await self._written()
        if self._file is not None:
            await self._in_thread(self._file.close)

    async def _hand_over(self, *, is_last: bool) -> None:
        await self._written()
        pieces, self._pieces, self._handed_bytes = self._pieces, [], self.size_bytes
        self._writing = self._in_thread(self._write, pieces, is_last)

    async def _written(self) -> None:
        if self._writing is not None:
            await asyncio.shield(self._writing)  # The descriptor must stay open while the thread uses it.

    def _in_thread[T](self, function: Callable[..., T], *arguments: Any) -> asyncio.Future[T]:
        return asyncio.get_running_loop().run_in_executor(WorkerFiles.of(self._services).writers, function, *arguments)

    def _write(self, pieces: list[bytes], is_last: bool) -> None:
        if self._file is None:
            replica = self._services.replica
            self._file = NewFile(WorkerFiles.of(self._services).store, lambda: replica.committed_index)
        self._file.write(*pieces)
        if is_last:
            self.digest, self.path = self._file.finish(), self._file.path


class IncomingFiles:
    """The files of one request. Together they have at most `max_bytes`."""

    def __init__(self, services: Services, scope: Scope, receive: Receive, max_bytes: int) -> None:
        self.files: list[IncomingFile] = []
        self.content_type = (header_of(scope, b"content-type") or b"").decode("latin-1")
        self._services = services
        self._scope = scope
        self._receive = receive
        self._max_bytes = max_bytes

    async def body(self, extra_bytes: int = 0) -> AsyncIterator[bytes]:
        """The body as it arrives. `extra_bytes`: allowed besides the files."""
        scope, declared_bytes = self._scope, declared_size(self._scope)
        for name, value in scope["headers"]:
            require_unencoded(scope, name, value)
        self._require_fits(declared_bytes - extra_bytes)
        WorkerFiles.of(self._services).store.require_space(declared_bytes)
        scope[IS_UPLOAD] = more = True
        size_bytes = 0
        while more:
            message = await self._receive()
            if message["type"] == "http.disconnect":
                raise ClientGone
            size_bytes, more = size_bytes + len(message["body"]), message["more_body"]
            self._require_fits(size_bytes - extra_bytes)
            yield message["body"]
        self._require_fits(sum(file.size_bytes for file in self.files))
        self._services.counters.upload_bytes += size_bytes

    def begin_file(self, name: str, declared_type: str) -> IncomingFile:
        self.files.append(IncomingFile(self._services, checked_name(name), declared_type))
        return self.files[-1]

    async def whole_body(self, name: str) -> IncomingFile:
        file = self.begin_file(name, self.content_type)
        async for data in self.body():
            await file.add(data)
        await file.finish()
        return file

    def _require_fits(self, size_bytes: int) -> None:
        if size_bytes > self._max_bytes:
            detail = f"This upload may have at most {format_size(self._max_bytes)}."
            raise Problem("file_too_large", detail, headers=closing_headers(self._scope), max_bytes=self._max_bytes)


def declared_size(scope: Scope) -> int:
    """The request's Content-Length; 0 without one."""
    size_bytes = whole_number((header_of(scope, b"content-length") or b"0").strip())
    return 1 << 64 if size_bytes is None else size_bytes


@asynccontextmanager
async def receiving(services: Services, scope: Scope, receive: Receive, max_bytes: int) -> AsyncIterator[IncomingFiles]:
    """Removes the temporary files at the end, and turns the block's Refused and OSError into Problem."""
    session, upload = session_of(scope), IncomingFiles(services, scope, receive, max_bytes)
    client = address_key(str((scope.get("client") or [""])[0])) if session is None else session.account.id
    with WorkerFiles.of(services).uploading(client):
        try:
            yield upload
            if upload.files:
                JobFailures.of(services).succeeded(Work.UPLOADS)
        except Refused as refused:
            raise refused_body(refused) from None
        except OSError as error:
            if error.errno in DISK_FULL:
                detail = "The disk of this node has no space for this file. Tell an administrator."
                raise Problem("disk_full", detail, headers=closing_headers(scope)) from None
            log.error("An upload cannot be written: %s", error)
            JobFailures.of(services).failed(Work.UPLOADS, str(error))
            raise Problem("file_not_stored", "This node cannot write the file. Tell an administrator.") from None
        finally:
            for file in upload.files:
                await file.close()
