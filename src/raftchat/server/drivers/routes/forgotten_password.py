"""`POST /login/forgot`: mails a reset link to an account's confirmed address, without telling whether there is one."""

from __future__ import annotations

import asyncio
import logging
import math
from typing import Annotated

from msgspec import Meta
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.profile_texts import EMAIL_MAX
from raftchat.chat.mail import quotas
from raftchat.chat.mail.commands import QueueReset
from raftchat.chat.mail.queue import RESET_PAUSE_MS
from raftchat.chat.rate_limit import RateLimit
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.login_attempts import too_many
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.actions.login import may_use_password
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.http.rate_limits import address_key
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.mail.secret import new_link, require_mail
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.mail.schedule import is_server_down

log = logging.getLogger(__name__)

declare("too_many_resets", Kind(429, True, "This address has asked for too many reset links. Wait a minute."))

_BURST, _PER_S = 10, 1 / 60
_ACCOUNTS_MAX = 3
"""Of those that share an address."""


class ForgottenPassword(Shape):
    user: Annotated[str, Meta(min_length=1, max_length=EMAIL_MAX), Rule("An account's name, or its confirmed address.")]


class ResetAsked(Shape):
    is_delayed: Annotated[bool, Rule("The mail server takes no mail at present.")]


class ForgottenPasswords:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._limit = RateLimit(_PER_S, _BURST)
        self._tasks: set[asyncio.Task[None]] = set()

    @api.Route(
        "POST /login/forgot",
        "forgotPassword",
        "Ask for a reset link by mail",
        answers=api.answer(ResetAsked, "The same for any name", status=202),
        errors=(400, 403, 409, 413, 415, 422, 429, 503),
        description=(
            "Only a confirmed address gets the link, which lasts a day. An account that must use single sign-on gets a"
            f" mail that says so. An account gets at most {quotas.RESETS_MAX} such mails a day, and no new link within"
            f" {RESET_PAUSE_MS // 60_000} minutes. A client can ask {_BURST} times at once, and then once a minute."
        ),
        body=api.json_body(ForgottenPassword),
        access=api.Access.LOGIN,
    )
    async def _ask(self, request: Request) -> Response:
        services, host = self._services, caller_of(request.scope).host
        name = (await read_shape(request, services.config, ForgottenPassword)).user.strip()
        await services.wait_current()
        require_mail(services)
        if wait_s := math.ceil(self._limit.take(address_key(host), services.clock_s())):
            raise too_many("too_many_resets", f"Too many requests for a reset link. Try again in {wait_s} s.", wait_s)
        # The answer does not wait for the commit, whose time would tell that the account exists.
        self._tasks.add(task := asyncio.create_task(self._queue_links(name, host)))
        task.add_done_callback(self._tasks.discard)
        services.faults.watch(task, "mailing a reset link")
        return json_response(services, ResetAsked(is_server_down(services.replica.state)), 202)

    async def _queue_links(self, name: str, host: str) -> None:
        services, state = self._services, self._services.replica.state
        for account in self._accounts(name):
            if state.mail_queue.may_reset(state, account.id, services.replica.log_time_ms):
                # A password would let in somebody whom the provider has since locked out.
                has_only_sign_on = account.id in state.sign_on.identities and not account.password_hash
                gets_link = may_use_password(services, account) and not has_only_sign_on
                try:
                    key, digest = new_link(services)
                    command = QueueReset(account.id, key, host, digest if gets_link else None).command()
                    await commit_change(services, command)
                except Problem as problem:
                    log.warning("A reset link was not mailed: %s", problem.code, extra={"user": account.name})

    def _accounts(self, name: str) -> list[Account]:
        state, wanted = self._services.replica.state, name.casefold()
        ids = [
            id for id, each in state.mailboxes.by_account.items() if each.address and each.address.casefold() == wanted
        ]
        if (named := state.accounts.resolve_for_login(name)) is not None:
            ids.insert(0, named.id)
        reachable = [id for id in dict.fromkeys(ids) if state.mailboxes.reachable(state, id)]
        return [state.accounts.by_id[id] for id in reachable[:_ACCOUNTS_MAX]]
