"""Reset links: an administrator creates one, and its holder chooses a password with it. A link is shown once."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType, field
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.reset_links import create_link, link_url
from raftchat.chat.team.commands import code_digest, new_code
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.login import account_of_link, log_in_by_link
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.passwords import ChosenPassword
from raftchat.server.core.http.paths import proxy_prefix
from raftchat.server.core.http.shape import Rule, Shape, parse
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.own_account import Login, logged_in
from raftchat.server.drivers.routes.second_factor import FactorCode, OptionalPasskey, second_factor
from raftchat.server.drivers.routes.sessions import LifetimeMs
from raftchat.server.drivers.routes.team.invites import WebAddress, own_address
from raftchat.server.drivers.routes.user_admin import admin_and_account

_LIFETIME_DAYS = 7
_Code = Annotated[str, Rule("The end of the reset link.")]


class NewResetLink(Shape):
    address: WebAddress = UNSET
    lifetime_ms: Annotated[LifetimeMs, Rule(f"Missing: {_LIFETIME_DAYS}d.")] = field(default=None, name="ExpiresIn")


class ResetLink(Shape):
    url: Annotated[str, Rule("The reset link, which ends with its secret code.")]
    expires_at: api.Time


class ResetCode(Shape):
    code: _Code


class Reset(ResetCode):
    password: ChosenPassword
    factor_code: FactorCode = None
    passkey: OptionalPasskey = None


class ResetFacts(Shape):
    user: str
    display_name: str
    may_use_password: Annotated[bool, Rule("False: the account logs in only through single sign-on.")]
    second_factor: Annotated[bool | UnsetType, Rule("Only if using the link needs `FactorCode` or `Passkey`.")] = UNSET
    mailed: Annotated[bool | UnsetType, Rule("Only if the chat has mailed the link.")] = UNSET


@api.Route(
    "POST /users/{user}/reset-link",
    "createResetLink",
    "Create a password reset link",
    call=api.Call(is_repeatable=True),
    answers=api.answer(ResetLink, status=201),
    errors=(400, 401, 403, 404, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. The link is shown only once, and begins as that of an"
        " invite. The old password works until it is used. It ends with the account's next link or password, when the"
        " account is disabled, when its creator is reset or stops being an administrator, and at a restore."
    ),
    body=api.json_body(NewResetLink) | {"required": False},
)
async def _create(services: Services, request: Request) -> Response:
    config, scope = services.config, request.scope
    require_password_login(administrator(services, caller_of(scope)), caller_of(scope))
    address = own_address(request, config) + proxy_prefix(scope["headers"]).decode()
    wish = parse(NewResetLink, {"Address": address} | await read_object(request, config, is_optional=True), config)
    by, account = await admin_and_account(services, request)
    code = new_code(services.random_bytes)
    expires_ms = int(services.replica.log_time_ms) + (wish.lifetime_ms or _LIFETIME_DAYS * 86_400_000)
    await commit_account_change(services, session_of(scope), create_link(account.id, code, expires_ms, by))
    return json_response(services, ResetLink(link_url(str(wish.address), code), rfc3339(expires_ms).decode()), 201)


@api.Route(
    "POST /login/reset/check",
    "checkResetLink",
    "Check a reset link without using it",
    call=None,
    answers=api.answer(ResetFacts, "The link is valid"),
    errors=(400, 403, 413, 415, 422, 503),
    body=api.json_body(ResetCode),
    access=api.Access.LOGIN,
)
async def _check(services: Services, request: Request) -> Response:
    code = (await read_shape(request, services.config, ResetCode)).code
    account = await account_of_link(services, code)
    display_name = services.replica.state.profiles.of(account.id).display_name
    facts = ResetFacts(account.name, display_name, may_use_password(services, account))
    facts.second_factor = services.replica.state.factors.is_on(account.id) or UNSET
    facts.mailed = bool(services.replica.state.reset_links.links[code_digest(code)].mailed_to) or UNSET
    return json_response(services, facts)


@api.Route(
    "POST /login/reset",
    "useResetLink",
    "Choose a password with a reset link, and log in",
    call=None,
    answers=api.answer(Login),
    errors=(400, 401, 403, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "It works once, and answers as `POST /login`. All earlier logins and API tokens of the account end, and its"
        " other grants are suspended (`GET /me/grants`). A second factor stays, and is needed here too (401"
        " `code_required`)."
    ),
    body=api.json_body(Reset),
    access=api.Access.LOGIN,
)
async def _use(services: Services, request: Request) -> Response:
    reset, agent = await read_shape(request, services.config, Reset), request.headers.get("user-agent", "")
    factor = second_factor(services, request, reset.factor_code, reset.passkey)
    login = await log_in_by_link(services, caller_of(request.scope), reset.code, reset.password, agent, factor)
    return logged_in(services, request, login)
