"""Streams an archive (`common/archives.py`) as a ZIP file, and limits how many a worker sends."""

from __future__ import annotations

import logging
import math
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING, Any

from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rate_limit import RateLimit
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.respond import api_headers
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.http import api, problems
from raftchat.server.core.http.body import TRANSPORT, ClientGone
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices

if TYPE_CHECKING:
    from raftchat.common.archives import Target

log = logging.getLogger(__name__)

RUNNING_MAX = 4
"""How many archives one worker sends at a time."""
_BUSY_S = 60
_CONTENT = {
    f"application/{name}": {"schema": {"type": "string", "format": "binary"}} for name in ("octet-stream", "zip")
}
"""The archive's media types. Their order matters: openapi-python-client handles only the first."""
ANSWERS: api.Json = {"200": {"description": "The archive", "content": _CONTENT, "headers": api.INDEX_HEADER}}
_HEADERS = (
    (b"content-type", b"application/zip"),
    (b"cache-control", b"no-store"),
    (b"x-accel-buffering", b"no"),  # Or nginx would keep the archive on its disk.
)

problems.declare(
    "too_many_downloads", problems.Kind(429, True, "Too many downloads of ZIP files are recent or running.")
)


class Allowance(RateLimit):
    """How many archives of one kind an account gets from one worker."""

    def __init__(self, per_hour: int) -> None:
        super().__init__(per_hour / 3600, per_hour)
        self.per_hour = per_hour


def _too_many(detail: str, wait_s: float) -> Problem:
    seconds = math.ceil(wait_s)
    return Problem(
        "too_many_downloads", f"{detail} Try again in {seconds} s.", headers=[(b"retry-after", b"%d" % seconds)]
    )


class Downloads(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._running: set[int] = set()
        """The accounts whose archives are being sent."""

    def admit(self, account: int, allowance: Allowance) -> None:
        """Count a request against the allowance. Raises Problem `too_many_downloads`."""
        if account in self._running:
            raise _too_many("Your last download is still running.", _BUSY_S)
        if len(self._running) >= RUNNING_MAX:
            raise _too_many("This node is busy with other people's downloads.", _BUSY_S)
        if wait_s := allowance.take(account, self._services.clock_s()):
            raise _too_many(f"An account gets {allowance.per_hour} downloads an hour.", wait_s)

    @contextmanager
    def sending(self, account: int, allowance: Allowance) -> Iterator[None]:
        """Count a running download. Raises Problem `too_many_downloads`."""
        self.admit(account, allowance)
        self._running.add(account)
        try:
            yield
        finally:
            self._running.remove(account)


class ArchiveResponse(Response):
    """Streams an archive, and is its `Host`. A failure, or the end of the login, breaks the connection.

    Subclasses import their archive late, so that a worker loads it only when somebody asks.
    """

    what = ""
    """What it sends, for the server's log."""

    def __init__(self, services: Services, session: Session, allowance: Allowance, name: str) -> None:
        """`name` is the download's file name, in ASCII."""
        super().__init__()
        self.services, self.session, self._allowance, self._name = services, session, allowance, name
        self._slices = TimeSlices(services.clock_s)

    async def prepare(self) -> None:
        """Prepare the archive before the response begins. This is the last chance to refuse it with a Problem."""

    async def fill(self, target: Target) -> None:
        raise NotImplementedError

    def require_right(self) -> None:
        """Raise Problem if the client may no longer get the archive. It is asked before each piece."""
        require_current(self.services, self.session)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        name = (b"content-disposition", b'attachment; filename="%b"' % self._name.encode())
        headers = [*api_headers(self.services), *_HEADERS, name]
        start = {"type": "http.response.start", "status": 200, "headers": headers}
        self._send, self._transport = send, scope[TRANSPORT]
        if scope["method"] == "HEAD":
            await send(start)
        else:
            with Downloads.of(self.services).sending(self.session.account.id, self._allowance):
                await self.prepare()
                await send(start)
                is_whole = await self._send_archive()
            if not is_whole:
                self._transport.abort()
                while (await receive())["type"] != "http.disconnect":
                    pass  # Else uvicorn reports an unfinished response.
                return
        await send({"type": "http.response.body"})

    async def _send_archive(self) -> bool:
        from raftchat.common.archives import ZipStream

        try:
            await self.fill(ZipStream(self._write, self.services.time_ms()))
        except ClientGone:
            return False
        except Exception as error:
            code = self.services.faults.problem_of(f"sending {self.what}", error).code
            log.warning("A download of %s broke off: %s", self.what, code, extra={"of": self.session.account.name})
            return False
        return True

    async def pause(self) -> None:
        await self._slices.pause_if_due()
        if self._transport.is_closing():
            raise ClientGone

    async def _write(self, data: bytes) -> None:
        await self.pause()
        self.require_right()
        if self.services.replica.failed:
            raise problems.unreadable()
        self.services.counters.download_bytes += len(data)
        await self._send({"type": "http.response.body", "body": data, "more_body": True})

    async def read(self, file: dict[str, Any]) -> AsyncIterator[bytes]:
        from raftchat.common.archives import Unreadable

        reader, wanted = FileReader(self.services, file), range(file["Size"])
        try:
            piece = await reader.read(wanted)
        except Problem as problem:
            raise Unreadable from problem
        yield piece
        while wanted := wanted[len(piece) :]:
            yield (piece := await reader.read(wanted))
