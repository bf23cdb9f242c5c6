"""`/me/writing`: which marks an account types in the web client."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.markup import SetMarkup
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.feeds.markup import WritingChoices
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import account_session, admit_to_account, settle_read


@api.Route(
    "GET /me/writing",
    "getMyWriting",
    "Which marks the account types in the web client",
    call=api.Call("writing_marks() -> Marks"),
    answers=api.answer(WritingChoices),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
)
async def _get_writing(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    return json_response(services, WritingChoices(services.replica.state.markup.marks_of(session.account.id)))


@api.Route(
    "PUT /me/writing",
    "putMyWriting",
    "Choose Markdown's or Slack's marks for the web client",
    call=api.Call("set_writing_marks(marks) -> None"),
    answers=api.answer(WritingChoices, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description="Texts in the API are Markdown with either choice.",
    body=api.json_body(WritingChoices),
)
async def _put_writing(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request)
    chosen = await read_shape(request, services.config, WritingChoices)
    await commit_account_change(services, session, SetMarkup(session.account.id, chosen.marks).command())
    return json_response(services, chosen)
