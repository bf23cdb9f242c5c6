"""`/me/sections`: the sections into which an account sorts its rooms. `PUT /me/rooms/{room}` creates and fills them."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.errors import Refused
from raftchat.chat.rooms import sections
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.access.rights import require_all_rooms
from raftchat.server.core.actions.read_marks import room_not_found
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, as_problem, declare
from raftchat.server.core.http.query import whole_number
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.sections import Section, sections_of
from raftchat.server.drivers.routes.request import account_session, settle_read

declare("section_invalid", Kind(422, False, "The section's name is empty, too long, or has an invisible character."))
declare("section_not_found", Kind(404, False, "You have no such section. Perhaps it was removed on another device."))
declare("section_exists", Kind(409, False, "You already have a section with this name."))
declare(
    "too_many_sections",
    Kind(409, False, "You already have {max} sections. Remove one first.", max=sections.SECTIONS_MAX),
)

_ID = api.path("id", api.ID, "The section's ID.")


class SectionChange(Shape):
    name: Annotated[str | UnsetType, Rule(f"From 1 to {sections.NAME_MAX_CHARACTERS} characters.")] = UNSET
    collapsed: bool | UnsetType = UNSET


class SectionOrder(Shape):
    sections: Annotated[list[int], Rule("The IDs of sections, from top to bottom. Unknown ones are skipped.")]


@api.Route(
    "GET /me/sections",
    "getMySections",
    "The sections into which the account has sorted its rooms",
    call=api.Call("sections()"),
    answers=api.answer(api.array(Section), "Oldest first"),
    errors=(400, 401, 403, 503),
    description="`Section` in `PUT /me/rooms/{room}` creates one. It stays until it is removed, also without rooms.",
    parameters=api.CONSISTENCY,
)
async def _get_sections(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    return json_response(services, sections_of(services.replica.state, session.account.id))


@api.Route(
    "PATCH /me/sections/{id}",
    "changeMySection",
    "Rename, collapse or expand a section",
    call=api.Call("change_section(section_id: id)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 408, 409, 413, 415, 422, 429, 503, 507),
    description="Fields that are left out keep their values. The request counts for `--post-rate`.",
    parameters=[_ID],
    body=api.json_body(SectionChange),
)
async def _change_section(services: Services, request: Request) -> Response:
    session = account_session(request)
    change = await read_shape(request, services.config, SectionChange)
    name = None if change.name is UNSET else _checked_name(change.name)
    if (id := await _admit(services, request, session)) is None:
        raise Problem("section_not_found")
    alike = services.replica.state.sections.alike(session.account.id, name or "")
    if alike and id not in alike:
        raise Problem("section_exists")
    command = sections.ChangeSection(session.account.id, id, name, given(change.collapsed)).command()
    await commit_account_change(services, session, command)
    return no_content(services)


@api.Route(
    "DELETE /me/sections/{id}",
    "deleteMySection",
    "Remove a section",
    call=api.Call("delete_section(section_id: id)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 409, 429, 503, 507),
    description="The account stays in the section's rooms. 204 also if there is no such section.",
    parameters=[_ID],
)
async def _delete_section(services: Services, request: Request) -> Response:
    session = account_session(request)
    if (id := await _admit(services, request, session)) is not None:
        await commit_account_change(services, session, sections.RemoveSection(session.account.id, id).command())
    return no_content(services)


@api.Route(
    "PUT /me/section-order",
    "orderMySections",
    "Put the sections in an order",
    call=api.Call("order_sections(section_ids: Sections)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507),
    description=(
        "It sets their `Position`. Sections that are left out lose theirs, and the page shows them last, by name."
        " The request counts for `--post-rate`."
    ),
    body=api.json_body(SectionOrder),
)
async def _order_sections(services: Services, request: Request) -> Response:
    session = account_session(request)
    order = await read_shape(request, services.config, SectionOrder)
    services.post_limit.check(request.scope.get("client"), session)
    await services.wait_current()
    require_current(services, session)
    own = services.replica.state.sections.of(session.account.id)
    ids = [id for id in dict.fromkeys(order.sections) if id in own]
    await commit_account_change(services, session, sections.OrderSections(session.account.id, ids).command())
    return no_content(services)


async def move_room(services: Services, session: Session, key: bytes, name: str) -> None:
    """Move a room into the section of this name, or with an empty name out of its section. Raises Problem."""
    require_all_rooms(session)
    name = name and _checked_name(name)
    await services.wait_current()
    require_current(services, session)
    if not services.replica.state.is_listed(key) or not services.visibility.sees(session, key):
        raise room_not_found(key)
    # Older sections may differ only in case, and then the exact name counts.
    if name not in (names := services.replica.state.sections.alike(session.account.id, name).values()):
        name = next(iter(names), name)
    await commit_account_change(services, session, sections.MoveRoom(session.account.id, name).command(key))


async def _admit(services: Services, request: Request, session: Session) -> int | None:
    """Apply `--post-rate`, and return the ID in the path. Return None if the account has no such section."""
    services.post_limit.check(request.scope.get("client"), session)
    await services.wait_current()
    require_current(services, session)
    id = whole_number(request.path_params["id"])
    return id if id in services.replica.state.sections.of(session.account.id) else None


def _checked_name(text: str) -> str:
    try:
        return sections.checked_name(text)
    except Refused as refused:
        raise as_problem(refused) from None
