"""`POST /team/mail/links`: mails a personal link to everybody who has no way to log in yet, as after an import."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import Annotated

from msgspec import UNSET
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.account_commands import By
from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.reset_links import IMPORT_LIFETIME_DAYS, CreateLink
from raftchat.chat.mail.commands import QueueWelcome
from raftchat.chat.mail.quotas import DAY_MS
from raftchat.chat.state import ChatState
from raftchat.server.core.access.administration import administrator, require_password_login
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape, given
from raftchat.server.core.mail.secret import new_link, require_mail
from raftchat.server.core.services.services import Services
from raftchat.server.core.services.translation import language_of
from raftchat.server.drivers.routes.mail_fields import MailLanguage

_AT_ONCE = 50
_CHANGED_MEANWHILE = ("account_not_found", "account_disabled")


class LinksWish(Shape):
    language: MailLanguage = UNSET
    dry_run: Annotated[bool, Rule("Only say who would get a mail.")] = False


class MailedLinks(Shape):
    users: Annotated[list[str], Rule("The accounts whose mail is queued.")]
    without_address: Annotated[list[str], Rule("Those that cannot log in either, but have no address.")]


def lacks_login(state: ChatState, account: Account) -> bool:
    """Whether this is an enabled person with neither a password nor single sign-on."""
    return not (account.is_bot or account.disabled or account.password_hash or account.id in state.sign_on.identities)


def _without_login(services: Services) -> list[Account]:
    state = services.replica.state
    return [each for each in state.accounts.by_id.values() if lacks_login(state, each)]


async def queue_personal_link(services: Services, caller: Caller, by: By, account: Account, language: str) -> bool:
    """Queue a reset link for the address in the account's profile, and return whether it got one. Raises Problem."""
    key, digest = new_link(services)
    expires_ms = int(services.replica.log_time_ms) + IMPORT_LIFETIME_DAYS * DAY_MS
    command = QueueWelcome(CreateLink(account.id, digest, expires_ms, *by), key, language).command()
    try:
        await commit_account_change(services, caller.session, command)
    except Problem as problem:
        if problem.code not in _CHANGED_MEANWHILE:
            raise
    return digest in services.replica.state.reset_links.links


def waiting_accounts(services: Services) -> list[Account]:
    """Return the accounts with an address that have neither a way to log in nor a valid mailed link."""
    state, now_ms = services.replica.state, services.replica.log_time_ms
    with_address = (each for each in _without_login(services) if state.profiles.of(each.id).email)
    return [each for each in with_address if not state.reset_links.has_mailed(state, each.id, now_ms)]


@api.Route(
    "POST /team/mail/links",
    "mailLinks",
    "Mail a personal link to everybody who cannot log in yet",
    call=api.Call(is_repeatable=True, is_slow=True),
    answers=api.answer(MailedLinks, "Queued"),
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} An API token may not do this. Each enabled account without a password or single sign-on"
        f" gets a reset link for {IMPORT_LIFETIME_DAYS} days at the address in its profile, unless a mailed one is"
        " still valid. So the request can be repeated. You get a direct message about each address that is refused."
    ),
    body=api.json_body(LinksWish) | {"required": False},
)
async def _mail_links(services: Services, request: Request) -> Response:
    require_password_login(by := administrator(services, caller_of(request.scope)), caller_of(request.scope))
    wish = await read_shape(request, services.config, LinksWish, is_optional=True)
    await services.wait_current()
    require_mail(services)
    state, accounts = services.replica.state, waiting_accounts(services)
    language = given(wish.language) or language_of(state, by.account)
    queue = partial(queue_personal_link, services, caller_of(request.scope), by, language=language)
    queued = accounts if wish.dry_run else []
    for start in range(0, 0 if wish.dry_run else len(accounts), _AT_ONCE):
        batch = accounts[start : start + _AT_ONCE]
        queued += (
            each for each, is_queued in zip(batch, await asyncio.gather(*map(queue, batch)), strict=True) if is_queued
        )
    without = [each.name for each in _without_login(services) if not state.profiles.of(each.id).email]
    return json_response(services, MailedLinks([each.name for each in queued], without))
