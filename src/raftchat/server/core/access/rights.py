"""Authorization: what a session or a guest may do. Knows accounts and `--auth`. Does not know requests."""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import login_of
from raftchat.server.core.access.identity import require_current
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.room_addresses import is_unknown_address, may_be_new_title, new_room_refusal
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.visibility import is_external

_HOW_TO_LOG_IN = (
    "POST /login with your account's User and Password as JSON, then send the answer's Token in the header "
    "Authorization: Bearer TOKEN."
)
"""The advice in a 401. It is also the value `how_to_log_in`, so that the command line can give its own instead."""


def is_api_token(session: Session | None) -> bool:
    """Page tokens count too: all sessions but a login with a password."""
    return session is not None and (session.kind is not SessionKind.LOGIN or login_of(session) is not session)


def refuse_api_token(session: Session | None) -> None:
    """Guards actions that would let a token extend its own life or rights. Raises Problem `api_token`."""
    if is_api_token(session):
        raise Problem(
            "api_token",
            "This needs a login with a password. An API token or page token cannot create or revoke other tokens, "
            "set passwords that it could log in with, or create administrators.",
        )


def refuse_external(session: Session | None) -> None:
    """Raises Problem `not_for_externals`."""
    if is_external(session):
        raise Problem("not_for_externals")


def require_writable(session: Session | None) -> None:
    """Raises Problem `token_read_only`.

    `App` asks this for every method but GET, HEAD and OPTIONS. `admit` and `commit_account_change` ask it for the
    drivers in which the method does not tell.
    """
    if session is not None and session.read_only:
        raise Problem("token_read_only")


def require_login(services: Services, session: Session | None) -> None:
    """Raises Problem `login_required` for a guest under `--auth required`, or in a closed team."""
    if session is None and services.auth == "required":
        raise closed_to_guests(services)


async def settle_guest(services: Services) -> None:
    """Catch up before a guest is let in: the team may just have been closed. Raises as `wait_current`."""
    if services.watches_guests and services.auth != "required":
        await services.wait_current()


def auth_open() -> Problem:
    return Problem(
        "auth_open",
        "These nodes run with --auth open, where names are not verified: nobody may do this, logged in or not.",
    )


def login_required(whose: str = "") -> Problem:
    """`whose`: the end of "This needs a token …", if not every account's token is enough."""
    token = f"a token {whose}" if whose else "a token"
    return Problem("login_required", f"This needs {token}: {_HOW_TO_LOG_IN}", how_to_log_in=_HOW_TO_LOG_IN)


def closed_to_guests(services: Services) -> Problem:
    """Return the 401 for a request that a guest could make if the team were open."""
    detail = f"This chat is closed to guests, so this needs a token: {_HOW_TO_LOG_IN} {how_to_open(services)}"
    return Problem("login_required", detail, how_to_log_in=_HOW_TO_LOG_IN)


def how_to_open(services: Services) -> str:
    """The sentence with which a guest's refusal ends."""
    first = "restarts the nodes with --auth optional, then " if services.config.auth == "required" else ""
    return f"To let guests in, an administrator {first}runs `raft-chat team open`."


def require_room(session: Session | None, key: bytes) -> None:
    """Raises Problem `room_forbidden` if the token is limited to other rooms than the one with this key."""
    if session is not None and session.rooms is not None and key not in session.rooms:
        raise Problem("room_forbidden", "This token is for other rooms.")


def require_all_rooms(session: Session | None) -> None:
    """Raises Problem `room_forbidden` if the token is limited to certain rooms."""
    if session is not None and session.rooms is not None:
        raise Problem("room_forbidden", "This token is limited to certain rooms.")


def require_visible(services: Services, session: Session | None, key: bytes) -> None:
    """Raises Problem `room_private` if the room is hidden from the poster; or `room_in_trash`."""
    if services.visibility.is_hidden(session, key):
        if is_external(session):  # One answer for all names, so that it does not tell which exist.
            raise Problem("room_private", "You can post only in the rooms to which you were added.")
        if key in services.replica.state.trash.rooms:
            raise Problem("room_in_trash")
        raise Problem("room_private", "This is a private room: only its members may post there.")


def require_unarchived(services: Services, key: bytes) -> None:
    """Raises Problem `room_archived`. Ask only for a room that the client sees."""
    if services.replica.state.room_settings.is_archived(key):
        raise Problem("room_archived")


def lacks_recipient(services: Services, session: Session | None, key: bytes) -> bool:
    """Whether this is a direct room whose other people are all disabled."""
    state = services.replica.state
    if session is None or (people := state.directs.people.get(key)) is None:
        return False
    others = [state.accounts.by_id[id] for id in people if id != session.account.id and id in state.accounts.by_id]
    return bool(others) and all(account.disabled for account in others)


def may_be_refused(services: Services, session: Session | None, key: bytes) -> bool:
    """Whether the room, as this worker knows it, might refuse this session's post, or its name may mean another."""
    state = services.replica.state
    if key not in state.rooms and (
        is_unknown_address(state, key)
        or may_be_new_title(services, session, key)
        or new_room_refusal(services, session, key)
    ):
        return True
    is_restricted = key in state.room_settings.restricted
    return is_restricted or services.visibility.is_hidden(session, key) or lacks_recipient(services, session, key)


async def settle_if_refused(services: Services, session: Session | None, key: bytes) -> None:
    """Catch up before a room refuses a post: the room may be new or unarchived, or the poster a new member.

    Raises Problem `token_invalid`, and those of `wait_current`.
    """
    if may_be_refused(services, session, key):
        await services.wait_current()
        require_current(services, session)


def require_rooms(session: Session | None, rooms: frozenset[bytes] | None) -> None:
    """Raises Problem `room_forbidden` unless the token covers these room keys. None means all rooms."""
    if rooms is None:
        require_all_rooms(session)
    for key in rooms or ():
        require_room(session, key)


def covers(session: Session, rooms: frozenset[bytes] | None) -> bool:
    """Whether `require_rooms` would pass."""
    return session.rooms is None or (rooms is not None and rooms <= session.rooms)


def require_name(services: Services, name: str, session: Session | None) -> None:
    """Raises Problem `user_not_yours` or `name_registered` if the client may not post under this name."""
    if services.auth == "open":
        return
    if session is not None:
        if not session.account.has_name(name):
            raise Problem("user_not_yours", "User must be the name of your account, or be left out.")
    elif services.replica.state.accounts.guards(name) is not None:
        raise Problem(
            "name_registered", "This name, or one that looks like it, belongs to an account: log in, or choose another."
        )
