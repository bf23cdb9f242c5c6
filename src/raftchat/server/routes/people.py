"""Finds accounts by a part of their name: for `GET /me/people`, and for the administrators' `GET /users`."""

from __future__ import annotations

import unicodedata
from functools import partial

from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from raftchat.chat.accounts import Account
from raftchat.chat.names import typed
from raftchat.config import NAME_SIZE_MAX_BYTES, Config
from raftchat.server.access.respond import json_response
from raftchat.server.access.rights import require_all_rooms
from raftchat.server.http.description import Described, answer, consistency, limit, operation, query, ref, shape
from raftchat.server.http.query import Query
from raftchat.server.routes.own_account import own_session
from raftchat.server.services.services import Services
from raftchat.server.services.unread import TimeSlices

CONTAINS = query("contains", {"type": "string"}, "Only names that contain this. Case and accents do not matter.")
_STEP = 500


def routes(services: Services) -> list[Route]:
    return [Route("/me/people", partial(_people, services))]


def described(config: Config) -> Described:
    get = operation(
        "findPeople",
        "Find accounts by a part of their name",
        answer({"type": "array", "items": ref("Person")}, "In order of name"),
        (400, 401, 403, 503),
        description="For every account. Disabled accounts are left out.",
        parameters=[CONTAINS, limit(config.users_limit_default, config.users_limit_max), *consistency()],
    )
    return Described({"/me/people": {"get": get}}, {"Person": shape({"User": {"type": "string"}})})


async def _people(services: Services, request: Request) -> Response:
    require_all_rooms(own_session(request))
    query = Query(request.scope["query_string"], services.config)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    await services.settle(query.local(), query.min_index())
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
