"""What most handlers read from a request: its query, its room and its session."""

from __future__ import annotations

from starlette.requests import Request

from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.access.identity import caller_of, requester_of, session_of
from raftchat.server.core.access.rights import login_required, refuse_api_token, require_all_rooms
from raftchat.server.core.actions.writers import admit
from raftchat.server.core.http.query import Query
from raftchat.server.core.http.times import time_ms_of
from raftchat.server.core.services.read_queue import Requester
from raftchat.server.core.services.room_addresses import find_room_meant, room_called, room_meant
from raftchat.server.core.services.services import Services


def query_of(services: Services, request: Request) -> Query:
    """Raises Problem `invalid_query`."""
    return Query(request.scope["query_string"], services.config)


def room_of(services: Services, request: Request) -> bytes:
    """The key of the room whose name or title is the path's `{room}`. Raises Problem `invalid_path`, `room_…`."""
    name = services.room_of_segment(request.path_params["room"].encode("latin-1"))
    return room_called(services, session_of(request.scope), name)


def addressed_room_of(services: Services, request: Request) -> bytes:
    """Like `room_of`, but `#general` may mean `general`. Unlike `destination_of`, it does not catch up first."""
    return room_meant(services, session_of(request.scope), room_of(services, request))


async def destination_of(services: Services, request: Request) -> bytes:
    """Return the room that a request posts to: like `room_of`, but `#general` may mean `general`. Raises Problem."""
    return await find_room_meant(services, session_of(request.scope), room_of(services, request))


def own_session(request: Request, *, login: bool = False) -> Session:
    """The client's session. `login`: refuse API tokens. Raises Problem `login_required`, `api_token`."""
    session = session_of(request.scope)
    if session is None:
        raise login_required()
    if login:
        refuse_api_token(session)
    return session


def account_session(request: Request, *, login: bool = False) -> Session:
    """Return `own_session` for a request about the whole account, which a token for some rooms may not make."""
    require_all_rooms(session := own_session(request, login=login))
    return session


def admit_to_account(services: Services, request: Request, *, login: bool = False) -> Session:
    """Return `account_session` for a request that changes the account, and `admit` that write. Raises Problem."""
    session = account_session(request, login=login)
    admit(services, caller_of(request.scope))
    return session


async def settle_read(services: Services, request: Request) -> None:
    """Wait until this worker may answer with the query's `consistency` and `min_index`. Raises Problem."""
    query = query_of(services, request)
    await services.wait_readable(query.local(), query.min_index())


async def own_time_ms(services: Services, session: Session, member: str, text: str) -> int:
    """A time in a body, which may be in the account's time zone. Raises Problem."""
    await services.wait_current()
    return time_ms_of(
        member, text, services.replica.state.profiles.of(session.account.id).time_zone, services.time_ms()
    )


def client_of(request: Request) -> Requester:
    """For a `ReadQueue`."""
    return requester_of(request.scope)
