"""Account administration: `/users` lists, disables, enables, resets and deletes accounts and sets roles.

Does not know registration (`own_account.py`) or sessions (`sessions.py`).
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from typing import Annotated
from urllib.parse import urlencode

from msgspec import UNSET, UnsetType, to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts import account_commands as commands
from raftchat.chat.accounts.account_commands import By, Role, SessionKind
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.commands import Command
from raftchat.chat.rooms.room import Room
from raftchat.chat.state import ChatState
from raftchat.chat.team.usage import day_of, day_text
from raftchat.server.core.access.administration import administrator, require_password_login, settled_administrator
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, session_of
from raftchat.server.core.access.respond import csv_response, json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.csv_file import Rows, format_parameter, json_or_csv, wants_csv
from raftchat.server.core.http.passwords import ChosenPassword
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.query import user_of_segment
from raftchat.server.core.http.security import Headers
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.time_slices import TimeSlices
from raftchat.server.core.services.web_sessions import listed
from raftchat.server.core.views.accounts import AccountShape, Day, EndOfAccess, end_of_access
from raftchat.server.drivers.routes.directory import CONTAINS, find_accounts
from raftchat.server.drivers.routes.end_of_access import ABOUT_UNTIL, Until, checked_end_ms
from raftchat.server.drivers.routes.request import query_of

declare("has_sole_rooms", Kind(409, False, "Private rooms would be erased with this account: see `delete_rooms`."))

_ACT_ERRORS = (400, 401, 403, 404, 409, 503, 507)
_GRANTS = "`GET /users/{user}/grants` tells what else stops, and what goes on working."
_NEEDS_LOGIN = "An API token cannot do this to an administrator."
_COLUMNS = (
    *("User", "DisplayName", "Title", "Email", "ConfirmedEmail", "Role", "Bot", "Disabled", "Until", "SecondFactor"),
    *("Sessions", "CreatedAt", "LastActiveOn"),
)
_FALSE_UNLESS_SET = {"Bot": False, "SecondFactor": False}
_CSV_BATCH = 200


class RenameProgress(Shape):
    amended: Annotated[int, Rule("How many messages are done.")]


class AccountWithSessions(AccountShape):
    sessions: int
    display_name: str | UnsetType = UNSET
    title: str | UnsetType = UNSET
    status: str | UnsetType = UNSET
    email: str | UnsetType = UNSET
    confirmed_email: Annotated[
        str | UnsetType, Rule("The address that the person has confirmed. It logs in too, and gets their mails.")
    ] = UNSET
    bot: Annotated[bool | UnsetType, Rule("Only for a bot.")] = UNSET
    deleting_messages: Annotated[bool | UnsetType, Rule("Only while its messages are being deleted.")] = UNSET
    renaming: Annotated[RenameProgress | UnsetType, Rule("Only while its messages are amended after a rename.")] = UNSET
    former_names: Annotated[list[str] | UnsetType, Rule("Only if it has any. They lead to it.")] = UNSET
    until: EndOfAccess = UNSET
    rooms: Annotated[list[str] | UnsetType, Rule("Only for an external account: its rooms, but for direct ones.")] = (
        UNSET
    )
    rooms_in_trash: Annotated[
        list[str] | UnsetType, Rule("Only for an external account that would get deleted rooms back: those.")
    ] = UNSET
    second_factor: Annotated[bool | UnsetType, Rule("Only if it has one.")] = UNSET
    last_active_on: Annotated[
        Day | UnsetType, Rule("The last day, in UTC, on which the person read a room or logged in, if one is known.")
    ] = UNSET


class NewRole(Shape):
    role: Role
    until: Annotated[Until | UnsetType, Rule(f"{ABOUT_UNTIL} Missing: an external account keeps its end.")] = UNSET


class Password(Shape):
    password: ChosenPassword


async def admin_and_account(services: Services, request: Request) -> tuple[By, Account]:
    """The acting administrator, and the account that the path names. Raises Problem `account_not_found`, and as
    `settled_administrator` does."""
    by = await settled_administrator(services, caller_of(request.scope), query_of(services, request))
    account = services.replica.state.accounts.named(user_of_segment(request.path_params["user"]))
    if account is None:
        raise Problem("account_not_found")
    return by, account


@api.Route(
    "GET /users",
    "getUsers",
    "The accounts in order of name",
    call=None,
    answers=json_or_csv(api.array(AccountWithSessions)),
    errors=(400, 401, 403, 503),
    description=api.ADMINISTRATORS,
    parameters=lambda config: [
        api.limit(config.users_limit_default, config.users_limit_max),
        api.query("after", {"type": "string"}, "Only names greater than this."),
        CONTAINS,
        format_parameter("a file of all accounts that match, whatever `limit` is."),
    ],
    access=api.Access.GUESTS,
)
async def _get_users(services: Services, request: Request) -> Response:
    query = query_of(services, request)
    limit = query.limit(services.config.users_limit_default, services.config.users_limit_max)
    after, part = query.text("after", strict=True), query.text("contains") or ""
    is_csv = wants_csv(query)
    await settled_administrator(services, caller_of(request.scope), query)
    if is_csv:
        return csv_response(services, "users", _COLUMNS, _cells(services, request, part, after))
    found, more = await find_accounts(services, part, after, limit, disabled=True)
    administrator(services, caller_of(request.scope))  # The right may have ended between two time slices.
    headers: Headers = []
    if more:
        following = urlencode({"after": found[-1].name, "limit": limit} | ({"contains": part} if part else {}))
        headers.append((b"link", f'</users?{following}>; rel="next"'.encode()))
    return json_response(services, [_shown(services, account) for account in found], headers=headers)


async def _cells(services: Services, request: Request, part: str, after: str | None) -> AsyncIterator[Rows]:
    slices, more = TimeSlices(services.clock_s), True
    while more:
        await slices.pause_if_due()
        found, more = await find_accounts(services, part, after, _CSV_BATCH, slices, disabled=True)
        administrator(services, caller_of(request.scope))
        rows = (_FALSE_UNLESS_SET | to_builtins(_shown(services, account)) for account in found)
        yield [[row.get(column, "") for column in _COLUMNS] for row in rows]
        after = found[-1].name if found else None


@api.Route(
    "GET /users/{user}",
    "getUser",
    "One account",
    answers=api.answer(AccountWithSessions),
    errors=(400, 401, 403, 404, 503),
    description=api.ADMINISTRATORS,
)
async def _get_user(services: Services, request: Request) -> Response:
    _, account = await admin_and_account(services, request)
    return json_response(services, _shown(services, account))


@api.Route(
    "DELETE /users/{user}",
    "deleteUser",
    "Delete an account",
    answers=api.COMMITTED,
    errors=_ACT_ERRORS,
    description=(
        f"{api.ADMINISTRATORS} {_NEEDS_LOGIN} The name is free again. Messages stay under the name but belong to"
        " nobody: later owners of the name cannot edit them. The account leaves its private rooms. Rooms"
        f" without another member are removed (`GET /users/{{user}}/sole-rooms`). {_GRANTS}"
    ),
    parameters=[
        api.flag(
            "delete_rooms",
            "`true`: also if that erases private rooms with messages, which otherwise gets 409 `has_sole_rooms`."
            " The account's notes and direct rooms need no such consent.",
        )
    ],
)
async def _delete_user(services: Services, request: Request) -> Response:
    by, account = await admin_and_account(services, request)
    if account.role is Role.ADMIN:
        require_password_login(by, caller_of(request.scope))
    if not query_of(services, request).flag("delete_rooms", strict=True):
        await services.wait_current()
        _require_no_sole_rooms(services.replica.state, account)
    return await _commit(services, request, commands.delete(account.id, by))


def sole_rooms(state: ChatState, account: Account) -> list[Room]:
    """The rooms that deleting the account removes, in order of name."""
    keys = [key for key in state.access.of(account.id) if len(state.access.rooms[key].members) == 1]
    rooms = map(state.listed_room, sorted(keys + state.trash.only_of(account.id)))
    return [room for room in rooms if room is not None]


def _require_no_sole_rooms(state: ChatState, account: Account) -> None:
    rooms = sole_rooms(state, account)
    if names := [room.name for room in rooms if room.count and room.name.encode() not in state.directs.people]:
        raise Problem(
            "has_sole_rooms",
            f"Deleting {account.name} erases private rooms without another member: {', '.join(names[:10])}"
            f"{', …' * (len(names) > 10)}. Add a member to keep one, or ask with delete_rooms=true.",
        )


def _shown(services: Services, account: Account) -> AccountWithSessions:
    state = services.replica.state
    texts = {
        name: text for name, text in state.profiles.of(account.id)._asdict().items() if text and name != "time_zone"
    }
    deleting = state.purges.is_purging(account.id) or UNSET
    return AccountWithSessions.of(
        account,
        sessions=len(listed(account)),
        confirmed_email=state.mailboxes.of(account.id).address or UNSET,
        bot=account.is_bot or UNSET,
        deleting_messages=deleting,
        renaming=RenameProgress(rename.amended) if (rename := state.renames.pending.get(account.id)) else UNSET,
        former_names=list(account.former) or UNSET,
        until=end_of_access(account.until_ms),
        second_factor=state.factors.is_on(account.id) or UNSET,
        rooms=_rooms_of(state, account) if account.is_external else UNSET,
        rooms_in_trash=(account.is_external and _rooms_in_trash(state, account)) or UNSET,
        last_active_on=_last_active_on(state, account),
        **texts,
    )


def _last_active_on(state: ChatState, account: Account) -> str | UnsetType:
    """Return the account's last active day. Logins count too, since activity before the upgrade was not recorded."""
    logins = (day_of(each.created_ms) for each in account.sessions.values() if each.kind is SessionKind.LOGIN)
    day = max((state.usage.last_days.get(account.id, -1), *logins))
    return UNSET if day < 0 else day_text(day)


def _rooms_in_trash(state: ChatState, account: Account) -> list[str]:
    return sorted(key.decode() for key in state.trash.rooms if state.trash.gives_back(state, account.id, key))


def _rooms_of(state: ChatState, account: Account) -> list[str]:
    return sorted(
        key.decode() for key in state.externals.rooms_of(state, account.id) if key not in state.directs.people
    )


@api.Route(
    "POST /users/{user}/disable",
    "disableUser",
    "Disable an account",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_ACT_ERRORS,
    description=f"{api.ADMINISTRATORS} All its sessions end, it cannot log in, and its hooks are suspended. {_GRANTS}"
    " Administrators are told if it leaves anything behind that `POST /users/{user}/handover` would hand over.",
)
async def _disable(services: Services, request: Request) -> Response:
    by, account = await admin_and_account(services, request)
    return await _commit(services, request, commands.disable(account.id, by))


@api.Route(
    "POST /users/{user}/enable",
    "enableUser",
    "Enable an account",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=_ACT_ERRORS,
    description=f"{api.ADMINISTRATORS} It can log in again. {_NEEDS_LOGIN}",
)
async def _enable(services: Services, request: Request) -> Response:
    by, account = await admin_and_account(services, request)
    if account.role is Role.ADMIN:
        require_password_login(by, caller_of(request.scope))
    return await _commit(services, request, commands.enable(account.id, by))


@api.Route(
    "PUT /users/{user}/role",
    "setRole",
    "Change the role of an account",
    call=api.Call(only="javascript"),
    answers=api.COMMITTED,
    errors=(*_ACT_ERRORS, 413, 415, 422),
    description=(
        f"{api.ADMINISTRATORS} An API token cannot give `admin`. The last administrator stays one (409 `last_admin`)."
        " `external` needs a closed team (409 `team_not_closed`). The account keeps its private rooms and loses the"
        " public ones, and its hooks are suspended."
    ),
    body=api.json_body(NewRole),
)
async def _set_role(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    new = await read_shape(request, services.config, NewRole)
    by, account = await admin_and_account(services, request)
    if new.role is Role.ADMIN:
        require_password_login(by, caller_of(request.scope))
    until_ms = checked_end_ms(services, session_of(request.scope), new.role, given(new.until))
    if new.role is Role.EXTERNAL and new.until is UNSET:
        until_ms = account.until_ms
    return await _commit(services, request, commands.set_role(account.id, new.role, by, until_ms))


@api.Route(
    "PUT /users/{user}/password",
    "resetPassword",
    "Set the password of an account",
    call=api.Call("set_password(user, password)"),
    answers=api.COMMITTED,
    errors=(*_ACT_ERRORS, 413, 415, 422),
    description=f"{api.ADMINISTRATORS} All its sessions end. From feature level 7 on, its other grants are suspended."
    f" {_GRANTS} {_NEEDS_LOGIN}",
    body=api.json_body(Password),
)
async def _reset_password(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    password = (await read_shape(request, services.config, Password)).password
    by, account = await admin_and_account(services, request)
    if account.role is Role.ADMIN:
        require_password_login(by, caller_of(request.scope))
    password_hash = await services.passwords.hash(password)
    return await _commit(services, request, commands.set_password(account.id, password_hash, if_password=None, by=by))


async def _commit(services: Services, request: Request, command: Command) -> Response:
    await commit_account_change(services, session_of(request.scope), command)
    return no_content(services)
