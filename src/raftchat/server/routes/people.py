"""Finds accounts by a part of their name: for `GET /me/people`, and for the administrators' `GET /users`."""

from __future__ import annotations

import unicodedata

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import Account
from raftchat.chat.names import typed
from raftchat.config import NAME_SIZE_MAX_BYTES, Config
from raftchat.server.access.respond import json_response
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.http import api
from raftchat.server.http.api import Json
from raftchat.server.routes.request import own_session, query_of
from raftchat.server.services.services import Services
from raftchat.server.services.unread import TimeSlices

CONTAINS = api.query("contains", {"type": "string"}, "Only names that contain this. Case and accents do not matter.")
_STEP = 500


@api.Route(
    "GET /me/people",
    "findPeople",
    "Find accounts by a part of their name",
    answers=api.answer({"type": "array", "items": api.ref("Person")}, "In order of name"),
    errors=(400, 401, 403, 503),
    description="For every account. Disabled accounts are left out.",
    parameters=lambda config: [
        CONTAINS,
        api.limit(config.users_limit_default, config.users_limit_max),
        *api.CONSISTENCY,
    ],
)
async def _find_people(services: Services, request: Request) -> Response:
    require_all_rooms(own_session(request))
    query = query_of(services, request)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    await services.wait_readable(query.local(), query.min_index())
    found, _ = await find_accounts(services, query.text("contains") or "", None, limit, disabled=False)
    return json_response(services, [{"User": account.name} for account in found])


async def find_accounts(
    services: Services, part: str, after: str | None, limit: int, *, disabled: bool
) -> tuple[list[Account], bool]:
    """Like `Accounts.after`, but only names that contain `part`. `disabled`: include disabled accounts."""
    if len(part) > NAME_SIZE_MAX_BYTES:
        return [], False  # Normalising a long text takes quadratic time.
    part, slices = _plain(part), TimeSlices(services.clock_s)
    found: list[Account] = []
    while True:
        accounts, more = services.replica.state.accounts.after(after, _STEP)
        found += [each for each in accounts if (disabled or not each.disabled) and part in _plain(each.name)]
        if len(found) > limit or not more:
            return found[:limit], len(found) > limit
        after = accounts[-1].name
        await slices.pause_if_due()


def _plain(name: str) -> str:
    letters = unicodedata.normalize("NFKD", typed(name)).casefold()
    return letters if letters.isascii() else "".join(char for char in letters if not unicodedata.combining(char))


@api.schemas
def _schemas(config: Config) -> Json:
    return {"Person": api.shape({"User": {"type": "string"}})}
