"""`/hooks/outgoing`: administrators decide whether outgoing hooks send, and where to."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.addresses import ALLOWED_MAX
from raftchat.chat.hooks.commands import OFF, AllowTargets, switch_outgoing
from raftchat.server.core.access.administration import cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.allow_lists import Allow, Deny, allow_list_rule, audit_allow_list, list_change
from raftchat.server.drivers.routes.request import query_of

_Allowed = Annotated[
    list[str],
    Meta(max_length=ALLOWED_MAX),
    allow_list_rule(
        "Origins of receivers (`https://bot.example.org`), at first none. A name that leads to an internal"
        " address also needs that address or its network (10.0.0.0/24).",
    ),
]
_Enabled = Annotated[
    bool,
    Rule("False after a restore. Turning it on skips unsent messages, and resumes incoming hooks."),
]


class HookPolicy(Shape):
    allowed: _Allowed
    enabled: _Enabled


class HookPolicyChange(Shape):
    enabled: _Enabled | UnsetType = UNSET
    allowed: _Allowed | UnsetType = UNSET
    allow: Allow | UnsetType = UNSET
    deny: Deny | UnsetType = UNSET


@api.Route(
    "GET /hooks/outgoing",
    "getHookPolicy",
    "Whether outgoing hooks send, and where they may",
    answers=api.answer(HookPolicy),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_hook_policy(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return _policy_response(services)


def _policy_response(services: Services) -> Response:
    hooks = services.replica.state.hooks
    return json_response(services, HookPolicy(hooks.allowed, hooks.epoch in (None, services.replica.epoch)))


@api.Route(
    "PUT /hooks/outgoing",
    "putHookPolicy",
    "Change the allow list, or turn outgoing hooks on or off",
    answers=api.answer(HookPolicy, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(HookPolicyChange),
)
async def _put_hook_policy(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    change = await read_shape(request, services.config, HookPolicyChange)
    enabled = change.enabled is not False
    await services.wait_current()
    # If nothing changes, no entry checks the right again.
    require_current(services, manager.session)
    cluster_manager(services, caller_of(request.scope))
    hooks, by = services.replica.state.hooks, manager.by.account
    epoch = services.replica.epoch if enabled else OFF
    allowed, edit = list_change(services, old := hooks.allowed, change.allowed, change.allow, change.deny)
    # The first change ties the hooks to this epoch.
    if (change.enabled is not UNSET or hooks.epoch is None) and epoch != hooks.epoch:
        if change.enabled is not UNSET:
            await manager.audit(services, "turn outgoing hooks", "on" if enabled else "off", {"Enabled": enabled})
        await commit_account_change(services, manager.session, switch_outgoing(by, epoch))
    if allowed != old:
        await audit_allow_list(services, manager, "allow hook receivers", old, allowed)
        await commit_account_change(services, manager.session, AllowTargets(by, *edit).command())
    return _policy_response(services)
