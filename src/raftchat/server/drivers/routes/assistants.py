"""Assistants that log in by OAuth: the team's switch, and the consent page's requests. See `server/drivers/oauth/`."""

from __future__ import annotations

from typing import Annotated

from msgspec import field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.server.core.access.administration import cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.room_addresses import rooms_called
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.oauth.authorization import Authorization, parse_authorization
from raftchat.server.drivers.oauth.protocol import OAuthError, Parameters, issuer_of
from raftchat.server.drivers.oauth.tokens import issue_code
from raftchat.server.drivers.routes.request import own_session, query_of
from raftchat.server.drivers.routes.sessions import TokenLifetime, TokenRooms

declare("oauth_off", Kind(409, False, "No administrator has allowed assistants to log in by OAuth."))
declare("oauth_request_invalid", Kind(422, False, "The assistant's authorization request is invalid."))

_FOR_THE_PAGE = "For the consent page. It needs a login, not an API token."


class AssistantSwitch(Shape):
    is_on: Annotated[bool, Rule("Whether assistants can log in by OAuth.", code="oauth_{}")] = field(name="OAuth")


class AssistantSettings(AssistantSwitch):
    url: Annotated[str, Rule("What people give their assistant, by the address of this request.")]
    connected: Annotated[int, Rule("How many assistants people have connected by OAuth.")]


class ConsentQuestion(Shape):
    request: Annotated[str, Rule("The query of the assistant's authorization request.")]


class AskingAssistant(Shape):
    name: Annotated[str, Rule("What the assistant calls itself. Nobody has verified it.")]
    host: Annotated[str, Rule("The redirect URI's host, which would get the access. It includes a private scheme.")]
    local: Annotated[bool, Rule("The redirect URI leads to a program on the person's own computer.")]
    deny_url: Annotated[str, Rule("Where to send the browser if the person refuses.")]


class ConsentWish(ConsentQuestion):
    lifetime_ms: TokenLifetime = field(default=None, name="ExpiresIn")
    rooms: TokenRooms = None
    read_only: Annotated[bool, Rule("The assistant can neither post nor react.")] = False


class GivenConsent(Shape):
    url: Annotated[str, Rule("Where to send the browser. It has the code.")]


def _settings(services: Services, request: Request) -> Response:
    state, url = services.replica.state, f"{issuer_of(services, request.scope)}/mcp"
    connected = sum(1 for _ in state.assistants.sessions(state, services.replica.log_time_ms))
    return json_response(services, AssistantSettings(state.assistants.is_on, url, connected))


@api.Route(
    "GET /team/assistants",
    "getAssistantSettings",
    "Whether assistants can log in by OAuth",
    answers=api.answer(AssistantSettings),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_settings(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return _settings(services, request)


@api.Route(
    "PUT /team/assistants",
    "putAssistantSettings",
    "Turn OAuth for assistants on or off",
    answers=api.answer(AssistantSettings, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} While it is on, `/.well-known/oauth-authorization-server` lists OAuth's endpoints."
        " Turning it off disconnects all assistants that have logged in that way."
    ),
    body=api.json_body(AssistantSwitch),
)
async def _put_settings(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    is_on = (await read_shape(request, services.config, AssistantSwitch)).is_on
    await manager.audit(services, "turn oauth", "on" if is_on else "off", {"OAuth": is_on})
    await commit_account_change(services, manager.session, SetOAuth(manager.by.account, is_on).command())
    return _settings(services, request)


async def _authorization(services: Services, request: Request, question: ConsentQuestion) -> Authorization:
    await services.wait_current()
    if not services.replica.state.assistants.is_on:
        raise Problem("oauth_off")
    try:
        return parse_authorization(services, request.scope, Parameters(question.request))
    except OAuthError as error:
        raise Problem("oauth_request_invalid", error.description) from None


@api.Route(
    "POST /me/assistants/check",
    "checkAssistant",
    "Which assistant asks to connect",
    call=None,
    answers=api.answer(AskingAssistant),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503),
    description=_FOR_THE_PAGE,
    body=api.json_body(ConsentQuestion),
)
async def _check(services: Services, request: Request) -> Response:
    own_session(request, login=True)
    asked = await _authorization(services, request, await read_shape(request, services.config, ConsentQuestion))
    redirect, deny_url = asked.redirect, asked.answer_url(error="access_denied")
    return json_response(services, AskingAssistant(asked.client.name, redirect.host, redirect.is_local, deny_url))


@api.Route(
    "POST /me/assistants",
    "connectAssistant",
    "Let an assistant use one's own account",
    call=None,
    answers=api.answer(GivenConsent, "Committed", status=201),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{_FOR_THE_PAGE} The assistant is then one of the account's API tokens, but can use only `/mcp`.",
    body=api.json_body(ConsentWish),
)
async def _connect(services: Services, request: Request) -> Response:
    login, wish = own_session(request, login=True), await read_shape(request, services.config, ConsentWish)
    asked, age_ms = await _authorization(services, request, wish), wish.lifetime_ms or services.config.token_age_ms
    code = await issue_code(
        services, login, asked, await rooms_called(services, login, wish.rooms), wish.read_only, age_ms
    )
    return json_response(services, GivenConsent(asked.answer_url(code=code)), 201)
