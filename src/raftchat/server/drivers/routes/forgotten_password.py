"""`POST /login/forgot`: mails a reset link to an account's confirmed address, without telling whether there is one."""

from __future__ import annotations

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
from raftchat.server.core.access.address_owners import confirmed_owners
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.login_attempts import too_many
from raftchat.server.core.access.login_methods import has_password_login
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Kind, declare
from raftchat.server.core.http.rate_limits import address_key
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.mail.secret import new_link
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.mail.schedule import is_delayed

declare("too_many_resets", Kind(429, True, "Too many reset links were asked for. Wait a minute."))

_BURST, _PER_S = 10, 1 / 60
_ALL_BURST, _ALL_PER_S = 200, 2
"""For all clients of a worker, since each request writes to the log."""


class ForgottenPassword(Shape):
    user: Annotated[str, Meta(min_length=1, max_length=EMAIL_MAX), Rule("An account's name, or its confirmed address.")]


class ResetAsked(Shape):
    is_delayed: Annotated[bool, Rule("The mail server takes no mail at present.")]


class ForgottenPasswords:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._limit = RateLimit(_PER_S, _BURST)
        self._limit_of_all = RateLimit(_ALL_PER_S, _ALL_BURST)

    @api.Route(
        "POST /login/forgot",
        "forgotPassword",
        "Ask for a reset link by mail",
        call=api.Call("forgot_password(user) -> None", is_repeatable=True),
        answers=api.answer(ResetAsked, "The same for any name", status=202),
        errors=(400, 403, 409, 413, 415, 422, 429, 503, 507),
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
        key, digest = new_link(services)
        now_s = services.clock_s()
        if wait_s := math.ceil(self._limit.take(address_key(host), now_s) or self._limit_of_all.take(None, now_s)):
            raise too_many(
                "too_many_resets", "Too many requests for a reset link. Try again in {wait_seconds} s.", wait_s
            )
        replica, account = services.replica, self._account(name)
        command = QueueReset(account.id if account else 0, key, host, digest if self._gets_link(account) else None)
        # Any name is committed, or else the answer's time and index would tell which ones exist.
        await commit_change(services, command.command())
        return json_response(services, ResetAsked(is_delayed(replica.state, services.config, replica.log_time_ms)), 202)

    def _account(self, name: str) -> Account | None:
        """Return the oldest account with this confirmed address, or else the one of this name, if it can get mail.

        The address comes first, because anybody can choose a name that looks like one.
        """
        state = self._services.replica.state
        found = (*confirmed_owners(state, name), state.accounts.resolve_for_login(name))
        return next((each for each in found if each and state.mailboxes.reachable(state, each.id)), None)

    def _gets_link(self, account: Account | None) -> bool:
        return account is not None and has_password_login(self._services, account)
