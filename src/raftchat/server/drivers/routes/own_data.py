"""`/me/downloads`: a person downloads their own data (`personal_data/`).

Asking and fetching are two requests. So the page can show a refusal before it hands the download to the browser, and a
link on another site can neither start a download nor write an audit record.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.audit.downloads import RecordDownload
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.access.rights import auth_open
from raftchat.server.core.files.archives import ANSWERS, Allowance, ArchiveResponse, Downloads
from raftchat.server.core.http import api, problems
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import load_catalog_for
from raftchat.server.drivers.routes.request import own_session

if TYPE_CHECKING:
    from raftchat.common.archives import Target

PER_HOUR = 5
"""How many downloads one account gets from one worker."""
VALID_MS = 10 * 60_000
_LOGIN_ONLY = (
    "It needs a login. An API token gets 403 `api_token`, because the archive has messages from rooms that the account"
    " may no longer read."
)

problems.declare("download_not_found", problems.Kind(404, False, "The account has no such download, or it expired."))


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


class _Downloads:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._asked, self._fetched = Allowance(PER_HOUR), Allowance(PER_HOUR)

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
        Downloads.of(services).admit(session.account.id, self._asked)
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
        answers=ANSWERS,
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
        return _Sending(services, session, self._fetched, words)


class _Sending(ArchiveResponse):
    what = "a person's data"

    def __init__(self, services: Services, session: Session, allowance: Allowance, words: Catalog) -> None:
        super().__init__(services, session, allowance, "my-data.zip")
        self._words = words

    async def fill(self, target: Target) -> None:
        from raftchat.personal_data.archive import Archive
        from raftchat.personal_data.subject import Subject

        replica = self.services.replica
        subject = Subject(replica.state, replica.reader, self.session.account)
        await Archive(subject, self, target, self._words, self.services.time_ms()).write()
