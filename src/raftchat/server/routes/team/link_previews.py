"""`/team/link-previews`: administrators decide whether nodes fetch previews of links, and from which internal sites."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.addresses import ALLOWED_MAX, allow_list
from raftchat.chat.audit.record import list_value
from raftchat.chat.links.state import LEVEL, SetLinkPreviews
from raftchat.server.access.administration import cluster_manager, settled_administrator
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response
from raftchat.server.http import api
from raftchat.server.http.body import read_shape
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.request import query_of
from raftchat.server.services.services import Services

_AUDITED_MAX_CHARACTERS = 500

_On = Annotated[bool, Rule("False at first, and after a restore or an import.", restricts=True)]
_Allowed = Annotated[
    list[str],
    Meta(max_length=ALLOWED_MAX),
    Rule(
        "Origins of the intranet (`https://wiki.example.org`), and the networks that their names lead to (10.0.0.0/24)."
        " Every member can read the titles, descriptions and pictures there. The list of hooks does not count.",
        check=lambda entries, config: allow_list(entries),
        code="allowed_invalid",
        restricts=True,
    ),
]


class LinkPreviewSettings(Shape):
    on: _On
    allowed: _Allowed


class LinkPreviewSettingsChange(Shape):
    on: _On | UnsetType = UNSET
    allowed: _Allowed | UnsetType = UNSET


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
    given = await read_shape(request, services.config, LinkPreviewSettingsChange)
    await services.require_level(LEVEL)
    change = SetLinkPreviews(manager.by.account, services.random_bytes(32).hex())
    if given.on is not UNSET:
        change.on = given.on
        await manager.audit(services, "turn link previews", "on" if given.on else "off", {"On": given.on})
    if given.allowed is not UNSET:
        change.allowed = given.allowed
        of = " ".join(given.allowed)[:_AUDITED_MAX_CHARACTERS] or "none"
        await manager.audit(services, "allow link previews", of, {"Allowed": list_value(given.allowed)})
    await commit_account_change(services, manager.session, change.command())
    return _settings_response(services)
