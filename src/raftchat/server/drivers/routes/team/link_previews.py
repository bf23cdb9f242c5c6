"""`/team/link-previews`: administrators decide whether nodes fetch previews of links, and from which internal sites."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.addresses import ALLOWED_MAX
from raftchat.chat.links.state import SetLinkPreviews
from raftchat.server.core.access.administration import cluster_manager, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.allow_lists import Allow, Deny, allow_list_rule, audit_allow_list, list_change
from raftchat.server.drivers.routes.request import query_of

_On = Annotated[bool, Rule("Whether links get previews. False at first, and after a restore or an import.")]
_Allowed = Annotated[
    list[str],
    Meta(max_length=ALLOWED_MAX),
    allow_list_rule(
        "Origins of the intranet (`https://wiki.example.org`), and the networks that their names lead to (10.0.0.0/24)."
        " Every member can read the titles, descriptions and pictures there. The list of hooks does not count.",
    ),
]


class LinkPreviewSettings(Shape):
    on: _On
    allowed: _Allowed


class LinkPreviewSettingsChange(Shape):
    on: _On | UnsetType = UNSET
    allowed: _Allowed | UnsetType = UNSET
    allow: Allow | UnsetType = UNSET
    deny: Deny | UnsetType = UNSET


def _settings_response(services: Services) -> Response:
    settings = services.replica.state.link_previews
    return json_response(services, LinkPreviewSettings(settings.is_on, settings.allowed))


@api.Route(
    "GET /team/link-previews",
    "getLinkPreviewSettings",
    "Whether links get previews, and which internal ones",
    answers=api.answer(LinkPreviewSettings),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=api.CONSISTENCY,
)
async def _get_settings(services: Services, request: Request) -> Response:
    await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    return _settings_response(services)


@api.Route(
    "PUT /team/link-previews",
    "putLinkPreviewSettings",
    "Turn previews of links on or off, or allow internal sites",
    answers=api.answer(LinkPreviewSettings, "Committed"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Fields that are left out keep their values. Messages keep their previews, but those that"
        " were only fetched so far can no longer be posted."
    ),
    body=api.json_body(LinkPreviewSettingsChange),
)
async def _put_settings(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    change = await read_shape(request, services.config, LinkPreviewSettingsChange)
    on = given(change.on)
    await services.wait_current()
    settings = services.replica.state.link_previews
    allowed, edit = list_change(services, old := settings.allowed, change.allowed, change.allow, change.deny)
    if on not in (None, settings.is_on):
        await manager.audit(services, "turn link previews", "on" if on else "off", {"On": on})
    await audit_allow_list(services, manager, "allow link previews", old, allowed)
    command = SetLinkPreviews(manager.by.account, services.random_bytes(32).hex(), on, *edit).command()
    await commit_account_change(services, manager.session, command)
    return _settings_response(services)
