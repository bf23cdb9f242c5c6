"""`/me/downloads`: a person downloads their own data (`personal_data/`).

Asking and fetching are two requests. So the page can show a refusal before it hands the download to the browser, and a
link on another site can neither start a download nor write an audit record.
"""

from __future__ import annotations

import logging
import math
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from typing import Annotated, Any

from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Receive, Scope, Send

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.audit.downloads import RecordDownload
from raftchat.chat.rate_limit import RateLimit
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import api_headers, json_response
from raftchat.server.core.access.rights import auth_open
from raftchat.server.core.files.reading import FileReader
from raftchat.server.core.http import api, problems
from raftchat.server.core.http.body import TRANSPORT, ClientGone
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.drivers.routes.request import own_session

log = logging.getLogger(__name__)

PER_HOUR = 5
"""How many downloads one account gets from one worker."""
RUNNING_MAX = 4
"""How many downloads one worker sends at a time."""
VALID_MS = 10 * 60_000
_BUSY_S = 60
_CONTENT = {
    f"application/{name}": {"schema": {"type": "string", "format": "binary"}} for name in ("octet-stream", "zip")
}
"""The archive's media types. Their order matters: openapi-python-client handles only the first."""
_HEADERS = (
    (b"content-type", b"application/zip"),
    (b"content-disposition", b'attachment; filename="my-data.zip"'),
    (b"cache-control", b"no-store"),
    (b"x-accel-buffering", b"no"),  # Or nginx would keep the archive on its disk.
)
_LOGIN_ONLY = (
    "It needs a login. An API token gets 403 `api_token`, because the archive has messages from rooms that the account"
    " may no longer read."
)

problems.declare("download_not_found", problems.Kind(404, False, "The account has no such download, or it expired."))
problems.declare(
    "too_many_downloads", problems.Kind(429, True, "Too many downloads of people's own data are recent or running.")
)


class DataDownload(Shape):
    id: Annotated[int, Rule("For `GET /me/downloads/{id}`. It is also the ID of the audit record.")]
    expires_at: Annotated[api.Time, Rule("The download must begin before this time.")]


def _login(services: Services, request: Request) -> Session:
    """Return the client's login or page token. An administrator can create neither for somebody else."""
    session = own_session(request)
    if session.kind is not SessionKind.LOGIN:
        raise Problem("api_token", "This needs a login: an API token cannot download its account's data.")
    if services.auth == "open":  # Anybody may have written under the account's name.
        raise auth_open()
    return session


def _too_many(detail: str, wait_s: float) -> Problem:
    seconds = math.ceil(wait_s)
    return Problem(
        "too_many_downloads", f"{detail} Try again in {seconds} s.", headers=[(b"retry-after", b"%d" % seconds)]
    )


class _Downloads:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._asked, self._fetched = (RateLimit(PER_HOUR / 3600, PER_HOUR) for _ in range(2))
        self._running: set[int] = set()
        """The accounts whose archives are being sent."""

    def _admit(self, account: int, limit: RateLimit) -> None:
        """Count a request against `limit`. Raises Problem `too_many_downloads`."""
        if account in self._running:
            raise _too_many("Your last download is still running.", _BUSY_S)
        if len(self._running) >= RUNNING_MAX:
            raise _too_many("This node is busy with other people's downloads.", _BUSY_S)
        if wait_s := limit.take(account, self._services.clock_s()):
            raise _too_many(f"An account gets {PER_HOUR} downloads an hour.", wait_s)

    @api.Route(
        "POST /me/downloads",
        "askForMyData",
        "Ask for a download of one's own data",
        call=api.Call("ask_for_own_data()", only="javascript"),
        answers=api.answer(DataDownload, "Recorded in the audit log", status=201),
        errors=(400, 401, 403, 409, 429, 503, 507),
        description=f"{_LOGIN_ONLY} Each worker gives an account {PER_HOUR} downloads an hour, and one at a time.",
    )
    async def ask(self, request: Request) -> Response:
        services, session = self._services, _login(self._services, request)
        self._admit(session.account.id, self._asked)
        try:
            id = await commit_account_change(services, session, RecordDownload(caller_of(request.scope).host).command())
        except Problem:
            self._asked.refund(session.account.id, services.clock_s())
            raise
        state = services.replica.state
        expires_ms = (state.downloads.asked_ms(state, session.account, id) or 0) + VALID_MS
        return json_response(services, DataDownload(id, rfc3339(expires_ms).decode()), status=201)

    @api.Route(
        "GET /me/downloads/{id}",
        "getMyData",
        "One's own data, as a ZIP file",
        answers={"200": {"description": "The archive", "content": _CONTENT, "headers": api.INDEX_HEADER}},
        errors=(400, 401, 403, 404, 429, 503),
        description=(
            f"{_LOGIN_ONLY} `index.html` is for people. In the folder `json`, the index has the `Account`,"
            " the `Counts` of the lists beside it, and the names of any `MissingFiles`. Each file of a message has its"
            " `Path` in the archive. If anything fails meanwhile, the connection breaks, and the part is no ZIP file."
        ),
        parameters=[api.path("id", api.ID, "From `POST /me/downloads`.")],
    )
    async def fetch(self, request: Request) -> Response:
        services, session = self._services, _login(self._services, request)
        await services.wait_current()
        state, account = services.replica.state, session.account
        words = await load_catalog_for(state, account.id)
        asked_ms = state.downloads.asked_ms(state, account, whole_number(request.path_params["id"]) or 0)
        if asked_ms is None or asked_ms + VALID_MS <= services.replica.log_time_ms:
            raise Problem("download_not_found")
        return _Sending(services, session, words, self)

    @contextmanager
    def sending(self, account: int) -> Iterator[None]:
        """Count a running download. Raises Problem `too_many_downloads`."""
        self._admit(account, self._fetched)
        self._running.add(account)
        try:
            yield
        finally:
            self._running.remove(account)


class _Sending(Response):
    """Streams the archive, and is its `Host`. A failure, or the end of the login, breaks the connection."""

    def __init__(self, services: Services, session: Session, words: Catalog, downloads: _Downloads) -> None:
        super().__init__()
        self._services, self._session, self._words, self._downloads = services, session, words, downloads
        self._slices = TimeSlices(services.clock_s)

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        start = {"type": "http.response.start", "status": 200, "headers": [*api_headers(self._services), *_HEADERS]}
        self._send, self._transport = send, scope[TRANSPORT]
        if scope["method"] == "HEAD":
            await send(start)
        else:
            with self._downloads.sending(self._session.account.id):
                await send(start)
                is_whole = await self._send_archive()
            if not is_whole:
                self._transport.abort()
                while (await receive())["type"] != "http.disconnect":
                    pass  # Else uvicorn reports an unfinished response.
                return
        await send({"type": "http.response.body"})

    async def _send_archive(self) -> bool:
        # Late, so that a worker loads these only when somebody asks.
        from raftchat.personal_data.archive import Archive
        from raftchat.personal_data.subject import Subject

        services, replica, account = self._services, self._services.replica, self._session.account
        archive = Archive(Subject(replica.state, replica.reader, account), self, self._words, services.time_ms())
        try:
            await archive.write()
        except ClientGone:
            return False
        except Exception as error:
            problem = services.faults.problem_of("sending a person's data", error)
            log.warning("A download of a person's data broke off: %s", problem.code, extra={"of": account.name})
            return False
        return True

    async def pause(self) -> None:
        await self._slices.pause_if_due()
        if self._transport.is_closing():
            raise ClientGone

    async def write(self, data: bytes) -> None:
        await self.pause()
        require_current(self._services, self._session)
        if self._services.replica.failed:
            raise problems.unreadable()
        self._services.counters.download_bytes += len(data)
        await self._send({"type": "http.response.body", "body": data, "more_body": True})

    async def read(self, file: dict[str, Any]) -> AsyncIterator[bytes]:
        from raftchat.personal_data.archive import Unreadable

        reader, wanted = FileReader(self._services, file), range(file["Size"])
        try:
            piece = await reader.read(wanted)
        except Problem as problem:
            raise Unreadable from problem
        yield piece
        while wanted := wanted[len(piece) :]:
            yield (piece := await reader.read(wanted))
