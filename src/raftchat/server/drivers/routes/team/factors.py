"""What administrators do about second factors: require them, and remove those of somebody who has lost a device."""

from __future__ import annotations

from typing import Annotated

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.factor_commands import RemoveFactors, Required, RequireFactor
from raftchat.server.core.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.drivers.routes.user_admin import admin_and_account

declare("own_factor_first", Kind(409, False, "Set up your own second factor before you require one."))
declare("own_factors", Kind(403, False, "Remove your own factors under your account, with your password."))


class FactorRule(Shape):
    required: Annotated[Required, Rule("Who needs a second factor beside a password.")]


class FactorRuleStatus(FactorRule):
    missing: Annotated[list[str], Rule("The enabled accounts that need one and have none, in order of name.")]


def _status(services: Services) -> FactorRuleStatus:
    factors, accounts = services.replica.state.factors, services.replica.state.accounts.by_id.values()
    missing = (each for each in accounts if factors.is_required(each) and not (each.disabled or factors.is_on(each.id)))
    return FactorRuleStatus(factors.required, sorted(each.name for each in missing))


@api.Route(
    "GET /team/factors",
    "getFactorRule",
    "Of whom the team requires a second factor",
    answers=api.answer(FactorRuleStatus),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_rule(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return json_response(services, _status(services))


@api.Route(
    "PUT /team/factors",
    "setFactorRule",
    "Require a second factor of administrators, of everybody, or of nobody",
    call=api.Call("require_factor(required)"),
    answers=api.answer(FactorRuleStatus, "Committed"),
    errors=(400, 401, 403, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. It holds at once: until such an account has a factor, its"
        " logins by password can only set one up (403 `factor_required`). API tokens, bots and logins by single sign-on"
        " go on working."
    ),
    body=api.json_body(FactorRule),
)
async def _set_rule(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    require_password_login(by := administrator(services, caller), caller)
    required = (await read_shape(request, services.config, FactorRule)).required
    await services.wait_current()
    state, session = services.replica.state, caller.session
    needs_one = (
        session and state.factors.is_required(session.account, required) and not state.sign_on.has_login(session)
    )
    if needs_one and not state.factors.is_on(by.account):
        raise Problem("own_factor_first")
    await commit_account_change(services, session, RequireFactor(required, *by).command())
    return json_response(services, _status(services))


@api.Route(
    "DELETE /users/{user}/factors",
    "removeUsersFactors",
    "Remove all second factors of somebody who has lost their device",
    call=api.Call("remove_factors(user)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. The account's logins end, and its password alone lets it"
        " in again. It gets a direct message about it."
    ),
)
async def _remove_factors(services: Services, request: Request) -> Response:
    caller = caller_of(request.scope)
    by, account = await admin_and_account(services, request)
    require_password_login(by, caller)
    if account.id == by.account:
        raise Problem("own_factors")
    if not services.replica.state.factors.is_on(account.id):
        return no_content(services)
    await commit_account_change(services, caller.session, RemoveFactors(account.id, by.address, by.account).command())
    return no_content(services)
