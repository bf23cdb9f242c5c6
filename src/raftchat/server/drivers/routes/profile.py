"""An account's profile, which others see: `/me/profile`, and `/users/{user}/profile` for administrators."""

from __future__ import annotations

from typing import Annotated, Any

from msgspec import UNSET, UnsetType, structs, to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.profile_texts import DISPLAY_NAME_MAX, EMAIL_MAX, EMAIL_PATTERN, STATUS_MAX, TITLE_MAX
from raftchat.chat.accounts.profiles import set_profile
from raftchat.chat.audit.record import Values
from raftchat.chat.commands import Command
from raftchat.chat.errors import Refused
from raftchat.chat.state import ChatState
from raftchat.server.core.access.address_owners import owners
from raftchat.server.core.access.administration import administrator, cluster_manager
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_object, read_shape
from raftchat.server.core.http.problems import Problem, refused_body
from raftchat.server.core.http.shape import Rule, Shape, given, parse
from raftchat.server.core.http.times import FUTURE
from raftchat.server.core.services.services import Services
from raftchat.server.core.views.profiles import people_json
from raftchat.server.drivers.routes.new_address import mail_new_address
from raftchat.server.drivers.routes.request import (
    account_session,
    admit_to_account,
    own_time_ms,
    query_of,
    settle_read,
)
from raftchat.server.drivers.routes.user_admin import admin_and_account

_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 503, 507)
_PARTIAL = "Fields that are left out keep their values. An empty string removes a value."


class NewProfile(Shape):
    display_name: Annotated[str | UnsetType, Rule("Need not be unique.", schema={"maxLength": DISPLAY_NAME_MAX})] = (
        UNSET
    )
    title: Annotated[str | UnsetType, Rule("What the person does.", schema={"maxLength": TITLE_MAX})] = UNSET
    status: Annotated[str | UnsetType, Rule("Such as `🌴 Back on Monday`.", schema={"maxLength": STATUS_MAX})] = UNSET


class NewProfileWithEmail(NewProfile):
    email: Annotated[
        str | UnsetType,
        Rule(
            "It logs in like the name. Until its owner confirms it, it gets only the link for that.",
            schema={"maxLength": EMAIL_MAX, "pattern": f"^({EMAIL_PATTERN})?$"},
        ),
    ] = UNSET


class StatusEnd(Shape):
    status_until: Annotated[
        str | UnsetType | None,
        Rule(f"Then the status is removed. {FUTURE} null: it has no end, nor has a different `Status` without this."),
    ] = UNSET


def profile_command(account: Account, new: Shape, status_until_ms: int | None = None) -> Command:
    """`new` has some of a profile's fields. Raises Problem."""
    try:
        texts = {name: given(text) for name, text in structs.asdict(new).items()}
        return set_profile(account.id, **texts, status_until_ms=status_until_ms)
    except Refused as refused:
        raise refused_body(refused) from None


def _shown(services: Services, account: Account) -> dict[str, Any]:
    return people_json(services, [account], lambda _: True)[0]


@api.Route(
    "GET /me/profile",
    "getMyProfile",
    "The account's profile",
    call=api.Call("profile()"),
    answers=api.answer(api.ref("Profile")),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
)
async def _get_own(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    return json_response(services, _shown(services, session.account))


@api.Route(
    "PUT /me/profile",
    "putMyProfile",
    "Change the account's display name, title or status",
    call=None,
    answers=api.answer(api.ref("Profile"), "Committed"),
    errors=(*_ERRORS, 429),
    description=f"{_PARTIAL} `User` stays the name that logs in, is mentioned and signs a message.",
    body=api.json_body(NewProfile, StatusEnd),
)
async def _put_own(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request)
    body = await read_object(request, services.config)
    new, end = parse(NewProfile, body, services.config), parse(StatusEnd, body, services.config)
    command = profile_command(session.account, new, await _until_ms(services, session, end))
    await commit_account_change(services, session, command)
    return json_response(services, _shown(services, session.account))


async def _until_ms(services: Services, session: Session, end: StatusEnd) -> int | None:
    if end.status_until is UNSET:
        return None
    if end.status_until is None:
        return 0
    until_ms = await own_time_ms(services, session, "StatusUntil", end.status_until)
    if until_ms <= services.replica.due_time_ms:
        raise Problem("time_in_past")
    return until_ms


@api.Route(
    "PUT /users/{user}/profile",
    "putProfile",
    "Change the profile or e-mail address of an account",
    call=None,
    answers=api.answer(api.ref("Profile"), "Committed"),
    errors=(*_ERRORS, 404),
    description=(
        f"{api.ADMINISTRATORS} {_PARTIAL} While mail is on, a new `Email` is mailed a link that confirms it. An account"
        " that cannot log in yet gets its personal link instead, if that had been mailed to the former address."
    ),
    parameters=[
        api.flag(
            "shared", "`true`: also if another account has the new `Email`, which otherwise gets 409 `email_taken`."
        )
    ],
    body=api.json_body(NewProfileWithEmail),
)
async def _put_other(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    new = await read_shape(request, services.config, NewProfileWithEmail)
    _, account = await admin_and_account(services, request)
    command = profile_command(account, new)
    if not query_of(services, request).flag("shared", strict=True) and new.email:
        await services.wait_current()
        _refuse_address_of_another(services.replica.state, account, new.email.strip())
    # Not the texts themselves, which are erased when they are replaced.
    values: Values = {"Fields": list(to_builtins(new))}
    manager = cluster_manager(services, caller := caller_of(request.scope))
    await manager.audit(services, "change profile", account.name, values)
    state = services.replica.state
    former = state.profiles.of(account.id).email
    had_link = state.reset_links.has_mailed(state, account.id, services.replica.log_time_ms)
    await commit_account_change(services, manager.session, command, principal=manager.principal())
    shown = _shown(services, account)
    mailed = new.email and await mail_new_address(services, caller, account, former, had_link=had_link)
    return json_response(services, shown | ({"Mailed": mailed} if mailed else {}))


def _refuse_address_of_another(state: ChatState, account: Account, address: str) -> None:
    """Raise Problem `email_taken`, because its owner would be mailed this account's link. A bot gets no link."""
    found = owners(state, address)
    if found and not account.is_bot and all(each is not account for each in found):
        detail = "The address belongs to the account {name}. To give it to both, ask with shared=true."
        raise Problem("email_taken", detail, cause="address_of_another", name=found[0].name)
