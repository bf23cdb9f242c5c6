"""Calls: the team's meeting service, and the message that invites a room to a meeting there."""

from __future__ import annotations

from hashlib import sha256
from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.logins import login_of
from raftchat.chat.errors import Refused
from raftchat.chat.team.calls import LEVEL, PLACEHOLDER, TEMPLATE_MAX_CHARACTERS, set_calls
from raftchat.server.core.access.administration import cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions import posting
from raftchat.server.core.actions.writing import admit
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.idempotency import idempotency_key, key_parameter
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import destination_of, own_session, query_of
from raftchat.slack_text.markdown import finished, link

declare("calls_off", Kind(409, False, "No administrator has chosen a meeting service."))
declare("call_url_invalid", Kind(422, False, f"The URL of a meeting service is `https` and has `{PLACEHOLDER}`."))

_NAME_BYTES = 16


class CallService(Shape):
    url: Annotated[
        str,
        Rule(
            f"Such as `https://meet.example.org/{PLACEHOLDER}`. Each call puts 128 random bits there. Empty: no calls.",
            schema={"maxLength": TEMPLATE_MAX_CHARACTERS},
        ),
    ]


class StartedCall(Shape):
    id: Annotated[int, Rule("Of its message.")]
    url: str


@api.Route(
    "GET /team/calls",
    "getCallService",
    "The team's meeting service",
    answers=api.answer(CallService),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_service(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, CallService(services.replica.state.calls.template))


@api.Route(
    "PUT /team/calls",
    "putCallService",
    "Choose the team's meeting service",
    answers=api.answer(CallService, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} The service must open a meeting for any new name, as Jitsi Meet does.",
    body=api.json_body(CallService),
)
async def _put_service(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    template = (await read_shape(request, services.config, CallService)).url.strip()
    try:
        command = set_calls(template).command()
    except Refused as refused:
        raise Problem(refused.code, refused.detail) from None
    await services.require_level(LEVEL)
    await manager.audit(services, "set calls", template[:200], {"URL": template})
    await commit_account_change(services, manager.session, command, principal=manager.principal(services))
    return json_response(services, CallService(template))


@api.Route(
    "POST /rooms/{room}/calls",
    "startCall",
    "Start a call",
    answers=api.answer(StartedCall, "Committed", status=201),
    errors=(400, 401, 403, 409, 422, 429, 503, 507),
    description="For accounts. It posts a message whose `Call` is a new meeting's URL. In a direct room, that rings.",
    parameters=lambda config: [key_parameter(config)],
)
async def _start_call(services: Services, request: Request) -> Response:
    session, writer = own_session(request), admit(services, caller_of(request.scope))
    key, room = (
        idempotency_key(request.scope["headers"], services.config.key_size_max_bytes),
        await destination_of(services, request),
    )
    await services.wait_current()
    require_current(services, session)
    if not (template := services.replica.state.calls.template):
        raise Problem("calls_off")
    # A repeated request must make the same message. The login's digest keeps a weak key from giving a weak name.
    secret = (login_of(session) or session).digest
    name = services.random_bytes(_NAME_BYTES) if key is None else sha256(secret + key).digest()
    url = template.replace(PLACEHOLDER, name[:_NAME_BYTES].hex())
    value = posting.check(services, writer, room, {"Message": f"📞 Call: {finished(link(url, ''))}"}, {"Call": url})
    posted = await posting.commit(services, session, room, value, key)
    return json_response(services, StartedCall(posted.id, url), status=201)
