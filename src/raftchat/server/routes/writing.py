"""`/me/writing`: which marks an account types in the web client."""

from __future__ import annotations

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.writing import SetWriting
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.actions.writing import admit
from raftchat.server.feeds.writing import WritingChoices
from raftchat.server.http import api
from raftchat.server.http.body import read_shape
from raftchat.server.routes.request import own_session, settle_read
from raftchat.server.services.services import Services


@api.Route(
    "GET /me/writing",
    "getMyWriting",
    "Which marks the account types in the web client",
    answers=api.answer(WritingChoices),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
)
async def _get_writing(services: Services, request: Request) -> Response:
    require_all_rooms(session := own_session(request))
    await settle_read(services, request)
    return json_response(services, WritingChoices(services.replica.state.writing.marks_of(session.account.id)))


@api.Route(
    "PUT /me/writing",
    "putMyWriting",
    "Choose Markdown's or Slack's marks for the web client",
    answers=api.answer(WritingChoices, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description="Texts in the API are Markdown with either choice.",
    body=api.json_body(WritingChoices),
)
async def _put_writing(services: Services, request: Request) -> Response:
    require_all_rooms(session := own_session(request))
    admit(services, caller_of(request.scope))
    chosen = await read_shape(request, services.config, WritingChoices)
    await commit_account_change(services, session, SetWriting(session.account.id, chosen.marks).command())
    return json_response(services, chosen)
