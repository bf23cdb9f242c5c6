"""Lists people, and finds them by a part of their names: also for the administrators' `GET /users`."""

from __future__ import annotations

from functools import partial

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.config import NAME_SIZE_MAX_BYTES, Config
from raftchat.search.names import contains
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.api import Json
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.views.directory import LISTED_MAX, Directory, version_of
from raftchat.server.core.views.profiles import people_json, sees_email
from raftchat.server.drivers.routes.request import (
    account_session,
    client_of,
    query_of,
    settle_read,
)
from raftchat.server.drivers.routes.static import accepts_gzip

CONTAINS = api.query(
    "contains",
    {"type": "string"},
    "Only accounts whose name, display name or title contains this, in any case and with any accents.",
)
_STEP = 500


@api.Route(
    "GET /me/people",
    "findPeople",
    "Find people by a part of their name, display name or title",
    call=api.Call("find_people(contains='', limit=100)"),
    answers=api.answer({"type": "array", "items": api.ref("Profile")}, "In order of `User`"),
    errors=(400, 401, 403, 503),
    description="For every account. Disabled accounts are left out. External people find those in their rooms.",
    parameters=lambda config: [
        CONTAINS,
        api.limit(config.users_limit_default, config.users_limit_max),
        *api.CONSISTENCY,
    ],
)
async def _find_people(services: Services, request: Request) -> Response:
    session = account_session(request)
    query = query_of(services, request)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    await services.wait_readable(query.local(), query.min_index())
    find = partial(find_accounts, services, query.text("contains") or "", None, limit, disabled=False, reader=session)
    found, _ = await services.lists.run(client_of(request), find)
    require_current(services, session)
    return json_response(services, people_json(services, found, sees_email(session.account)))


@api.Route(
    "GET /team/people",
    "getPeople",
    "All people, for a client that shows their names",
    call=None,
    answers=api.answer(
        api.shape({"Version": {"type": "string"}, "People": {"type": "array", "items": api.ref("Profile")}}),
        "Oldest account first",
    ),
    errors=(400, 401, 403, 503),
    description=(
        f"For every account. The first {LISTED_MAX:,} accounts, disabled ones too, without e-mail addresses. A"
        " WebSocket with `people=true` keeps it current: apply the frames whose `AsOf` is not below `X-Raft-Index`."
        " External people get those in their rooms."
    ),
    parameters=api.CONSISTENCY,
)
async def _get_people(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    if (people := services.visibility.people(session)) is not None:
        rows = Directory.of(services).part(people)
        return json_response(services, {"Version": version_of(rows), "People": [each.row for each in rows.values()]})
    gzip = accepts_gzip(request)
    headers = [(b"content-encoding", b"gzip")] if gzip else []
    return json_response(services, Directory.of(services).body(gzip=gzip), headers=headers)


async def find_accounts(
    services: Services,
    part: str,
    after: str | None,
    limit: int,
    slices: TimeSlices | None = None,
    *,
    disabled: bool,
    reader: Session | None = None,
) -> tuple[list[Account], bool]:
    """Like `Accounts.after`, but only those with `part` in a name or the title. `disabled`: include leavers."""
    if len(part) > NAME_SIZE_MAX_BYTES:
        return [], False  # Normalising a long text takes quadratic time.
    slices, profiles = slices or TimeSlices(services.clock_s), services.replica.state.profiles

    def has_part(account: Account) -> bool:
        profile = profiles.of(account.id)
        return any(contains(text, part) for text in (account.name, profile.display_name, profile.title))

    found: list[Account] = []
    while True:
        accounts, more = services.replica.state.accounts.after(after, _STEP)
        seen = (each for each in accounts if services.visibility.sees_person(reader, each))
        found += [each for each in seen if (disabled or not each.disabled) and has_part(each)]
        if len(found) > limit or not more:
            return found[:limit], len(found) > limit
        after = accounts[-1].name
        await slices.pause_if_due()


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Person": api.shape({"User": {"type": "string"}})}
