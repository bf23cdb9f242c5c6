"""`/me/mail`: an account's confirmed address, and whether it gets mail about what it missed."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, Meta, UnsetType
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.mail.commands import QueueConfirmation
from raftchat.chat.mail.mailboxes import Confirm, RemoveAddress, SetMissed
from raftchat.chat.team.commands import code_digest
from raftchat.net.mail_addresses import on_the_wire
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of, require_current
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.credential_checks import confirm_password
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.passwords import TypedPassword
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.mail.secret import new_link
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.mail_fields import MailAddress
from raftchat.server.drivers.routes.request import account_session, admit_to_account, settle_read
from raftchat.server.jobs.mail.schedule import is_delayed

declare("mail_link_invalid", Kind(403, False, "This link is incomplete, used or replaced, or is another account's."))
declare("mail_link_expired", Kind(403, False, "This link has expired. Ask for a new one in your settings."))

_ERRORS = (400, 401, 403, 408, 409, 413, 415, 422, 429, 503, 507)
_Missed = Annotated[bool, Rule("Mentions and direct messages that stay unread are mailed.")]


class MyMail(Shape):
    on: Annotated[bool, Rule("The chat sends mail.")]
    is_delayed: Annotated[bool, Rule("The mail server takes no mail at present.")]
    confirmed: Annotated[str, Rule("The address that gets your mails. Empty: you get none.")]
    unconfirmed: Annotated[str, Rule("The address whose link you have yet to open.")]
    suggested: Annotated[str, Rule("The address in your profile. Confirming it needs no password.")]
    needs_password: Annotated[bool, Rule("Confirming another address needs your password.")]
    missed: _Missed
    error: Annotated[str, Rule("Why the last mail to you was given up.")]


class MyMailChange(Shape):
    missed: _Missed


class NewMailAddress(Shape):
    email: MailAddress
    password: TypedPassword | UnsetType = UNSET


class MailCode(Shape):
    code: Annotated[str, Meta(max_length=100), Rule("The end of the link in the mail.")]


def _needs_password(services: Services, account: Account) -> bool:
    """An address can reset the password, so a stolen login must not be enough to set one."""
    return bool(account.password_hash) and may_use_password(services, account)


def _response(services: Services, account: Account, status: int = 200) -> Response:
    state = services.replica.state
    own, now_ms = state.mailboxes.of(account.id), services.replica.log_time_ms
    shown = MyMail(
        state.mail_settings.is_on,
        is_delayed(state, services.config, now_ms),
        state.mailboxes.reachable(state, account.id),
        own.unconfirmed.address if own.unconfirmed and own.unconfirmed.expires_ms > now_ms else "",
        state.profiles.of(account.id).email,
        _needs_password(services, account),
        own.wants_missed,
        own.error,
    )
    return json_response(services, shown, status)


@api.Route(
    "GET /me/mail",
    "getMyMail",
    "Your mail address and settings",
    answers=api.answer(MyMail),
    errors=(400, 401, 403, 503),
    parameters=api.CONSISTENCY,
)
async def _get_own(services: Services, request: Request) -> Response:
    session = account_session(request)
    await settle_read(services, request)
    require_current(services, session)
    return _response(services, session.account)


@api.Route(
    "PUT /me/mail",
    "putMyMail",
    "Turn mails about what you missed on or off",
    answers=api.answer(MyMail, "Committed"),
    errors=_ERRORS,
    body=api.json_body(MyMailChange),
)
async def _put_own(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request, login=False)
    change = await read_shape(request, services.config, MyMailChange)
    await commit_account_change(services, session, SetMissed(session.account.id, change.missed).command())
    return _response(services, session.account)


@api.Route(
    "POST /me/mail/address",
    "beginMyMailAddress",
    "Mail a link that confirms an address as yours",
    call=api.Call("begin_mail_address(email)"),
    answers=api.answer(MyMail, "Queued", status=202),
    errors=_ERRORS,
    description="It needs a login. The link lasts a day. Until it is used, your present address stays.",
    body=api.json_body(NewMailAddress),
)
async def _begin(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request, login=True)
    new, account = await read_shape(request, services.config, NewMailAddress), session.account
    await services.wait_current()
    key, digest = new_link(services)
    is_suggested = new.email == on_the_wire(services.replica.state.profiles.of(account.id).email)
    if not is_suggested and _needs_password(services, account):
        if new.password is UNSET:
            raise Problem("password_missing", "Give your password to confirm this address.", kind="invalid_body")
        await confirm_password(services, caller_of(request.scope), account, new.password)
    await commit_account_change(services, session, QueueConfirmation(account.id, new.email, key, digest).command())
    return _response(services, account, 202)


@api.Route(
    "PUT /me/mail/address",
    "confirmMyMailAddress",
    "Confirm your address with the code from its mail",
    call=None,
    answers=api.answer(MyMail, "Committed"),
    errors=_ERRORS,
    description=(
        "It needs a login of the account that asked, so a stranger who opens the link confirms nothing. Your former"
        " address is told."
    ),
    body=api.json_body(MailCode),
)
async def _confirm(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request, login=True)
    digest = code_digest((await read_shape(request, services.config, MailCode)).code)
    command = Confirm(session.account.id, digest, caller_of(request.scope).host).command()
    await commit_account_change(services, session, command)
    return _response(services, session.account)


@api.Route(
    "DELETE /me/mail/address",
    "removeMyMailAddress",
    "Remove your confirmed address, and so get no mail at all",
    call=api.Call("remove_mail_address()"),
    answers=api.answer(MyMail, "Committed"),
    errors=(400, 401, 403, 409, 429, 503, 507),
    description="It needs a login. The address is told.",
)
async def _remove(services: Services, request: Request) -> Response:
    session = admit_to_account(services, request, login=True)
    by = caller_of(request.scope).acting_as(session.account.id)
    await commit_account_change(services, session, RemoveAddress(session.account.id, *by).command())
    return _response(services, session.account)
