"""`/team/push`: the key with which browsers subscribe. Administrators also see failures, and set where pushes go."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.addresses import ALLOWED_MAX, is_allowed, target_of
from raftchat.chat.attention.push import Device, SetKey, SetPolicy
from raftchat.chat.errors import Refused
from raftchat.config import Config
from raftchat.server.core.access.administration import administrator, cluster_manager
from raftchat.server.core.access.commits import commit_account_change, commit_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.link.pending import rfc3339
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.allow_lists import allow_list_rule, audit_allow_list
from raftchat.server.drivers.routes.request import settle_read
from raftchat.server.jobs.push import protocol

_CONTACT = r"^(mailto:[!-?A-~]{1,64}@|https://)[A-Za-z0-9.-]{1,200}\.[A-Za-z]{2,24}(/[!-~]{0,200})?$|^$"


def _checked_contact(contact: str, config: Config) -> None:
    if not re.fullmatch(_CONTACT, contact):
        raise Refused(
            "contact_invalid",
            "Contact must be like {example} or https://example.org, or empty.",
            example="mailto:it@example.org",
        )


_On = Annotated[bool, Rule("False after a restore. Turning it on skips unsent messages.")]
_Contact = Annotated[
    str,
    Rule(
        "The operator's address, for push services. Empty: the domain of the device's page.",
        check=_checked_contact,
        schema={"pattern": _CONTACT},
    ),
]
_Allowed = Annotated[
    list[str],
    Meta(max_length=ALLOWED_MAX),
    allow_list_rule(
        "Origins of push services, as for outgoing hooks; a host may begin with `*.`. At first those of Apple, Google,"
        " Microsoft and Mozilla.",
        wildcards=True,
    ),
]


class PushService(Shape):
    origin: str
    devices: int
    failing: Annotated[int, Rule("The devices whose last push failed.")]
    error: Annotated[str, Rule("The reason of the latest of these failures.")]
    failed_at: str | None


class TeamPush(Shape):
    key: Annotated[str, Rule("The public VAPID key, for `applicationServerKey`. It never changes.")]
    on: _On
    contact: _Contact | UnsetType = UNSET
    allowed: _Allowed | UnsetType = UNSET
    services: Sequence[PushService] | UnsetType = UNSET


class PushChange(Shape):
    on: _On | UnsetType = UNSET
    contact: _Contact | UnsetType = UNSET
    allowed: _Allowed | UnsetType = UNSET


async def ensure_key(services: Services) -> None:
    """Raises Problem as `commit_change`."""
    if not services.replica.state.push.key:
        await commit_change(services, SetKey(protocol.new_key(services.random_bytes)).command())


def _service(services: Services, origin: str, devices: list[Device]) -> PushService:
    if not is_allowed(services.replica.state.push.allowed, target_of(origin)):
        return PushService(origin, len(devices), len(devices), "This service is no longer allowed.", None)
    failing = [device for device in devices if device.error]
    if (last := max(failing, key=lambda device: device.tried_ms, default=None)) is None:
        return PushService(origin, len(devices), 0, "", None)
    return PushService(origin, len(devices), len(failing), last.error, rfc3339(last.tried_ms).decode())


def _response(services: Services, *, administers: bool) -> Response:
    state = services.replica.state
    push, key = state.push, protocol.public_key(state.push.key)
    if not administers:
        return json_response(services, TeamPush(key, push.is_on))
    by_origin: dict[str, list[Device]] = {}
    for device in push.devices.values():
        if push.is_live(state, device, services.replica.log_time_ms):
            by_origin.setdefault(target_of(device.url).origin, []).append(device)
    listed = [_service(services, origin, by_origin[origin]) for origin in sorted(by_origin)]
    return json_response(services, TeamPush(key, push.is_on, push.contact, list(push.allowed), listed))


@api.Route(
    "GET /team/push",
    "getTeamPush",
    "The key with which a browser subscribes to pushes",
    call=api.Call("push_settings()"),
    answers=api.answer(TeamPush),
    errors=(400, 401, 403, 409, 503, 507),
    description="For accounts. Only administrators get `Contact`, `Allowed` and `Services`.",
    parameters=api.CONSISTENCY,
)
async def _get_push(services: Services, request: Request) -> Response:
    await settle_read(services, request)
    try:
        administers = bool(administrator(services, caller_of(request.scope)))
    except Problem:
        if session_of(request.scope) is None:
            raise
        administers = False
    await ensure_key(services)
    return _response(services, administers=administers)


@api.Route(
    "PUT /team/push",
    "putTeamPush",
    "Turn pushes on or off, or set their contact and the allowed services",
    call=api.Call("set_push_settings()"),
    answers=api.answer(TeamPush, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=f"{api.ADMINISTRATORS} Fields that are left out keep their values.",
    body=api.json_body(PushChange),
)
async def _put_push(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    change = await read_shape(request, services.config, PushChange)
    on, contact, allowed = given(change.on), given(change.contact), given(change.allowed)
    await services.wait_current()
    await ensure_key(services)
    push = services.replica.state.push
    if on not in (None, push.is_on):
        await manager.audit(services, "turn pushes", "on" if on else "off", {"On": on})
    if allowed is not None:
        await audit_allow_list(services, manager, "allow push services", push.allowed, allowed)
    if contact not in (None, push.contact):
        await manager.audit(services, "set push contact", "", {"Contact": contact})
    await commit_account_change(
        services, manager.session, SetPolicy(manager.by.account, on, contact, allowed).command()
    )
    return _response(services, administers=True)
