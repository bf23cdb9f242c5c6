"""Limits password attempts by asking the Raft process, which counts them together with the other nodes.

An attempt counts twice: for the name or mail address that was typed, known or not, and for the account. Only the
first limit answers `too_many_logins`. Past the second, every password counts as wrong. So a mail address gives no
further guesses, and a refusal does not tell whose it is. Only digests leave the worker.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from hashlib import blake2b
from typing import NamedTuple

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import alike
from raftchat.chat.errors import Refused
from raftchat.ipc.frames import WHO_SIZE_BYTES
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.http.problems import Problem, no_leader
from raftchat.server.core.http.rate_limits import address_key, is_near
from raftchat.server.core.services.services import Services


class _Attempt(NamedTuple):
    """A password attempt. It counts as failed until the Raft process is told otherwise."""

    account: bytes
    address: bytes
    near: bool


async def verify_password(
    services: Services, caller: Caller, name: str, accounts: Sequence[Account | None], password: str
) -> Account:
    """Return the first of `accounts` that has this password. `name`: what was typed. None takes as long as an account.

    Raises Problem: `login_failed`, `too_many_logins`, `passwords_busy`, `no_leader`.
    """
    services.passwords.require_capacity()
    near, host = caller.address is None or is_near(caller.address), address_key(caller.host)
    by_name = _Attempt(_name_digest(name), _digest(host), near)
    if wait_ms := await _ask(services, by_name):
        services.counters.logins_refused += 1
        detail = "Too many wrong passwords; try again in {wait_seconds} s."
        raise too_many("too_many_logins", detail, math.ceil(wait_ms / 1000))
    for place, account in enumerate(accounts):
        who = f"{place} {by_name.account.hex()}" if account is None else account.id
        # The limit per client has counted this request already, so it gets another key and is not checked.
        by_account = _Attempt(_digest(f"\0{who}"), _digest(f"\0{host}"), near=True)
        is_allowed = not await _ask(services, by_account)
        password_hash = account.password_hash if account is not None and is_allowed else ""
        if await services.passwords.verify(password_hash or None, password) and account is not None:
            for each in (by_name, by_account):
                services.link.send_password_correct(each.account, each.address, near=each.near)
            return account
    raise login_failed(services)


def login_failed(services: Services) -> Problem:
    """Count a failure and return its answer, which is the same for a wrong name and a wrong password."""
    services.counters.passwords_wrong += 1
    return Problem("login_failed")


async def _ask(services: Services, attempt: _Attempt) -> int:
    """Return the milliseconds to wait, or 0 if the attempt is allowed and was counted."""
    try:
        return await services.link.attempt(
            attempt.account, attempt.address, near=attempt.near, timeout_ms=services.config.request_timeout_ms
        )
    except ConnectionError, TimeoutError:
        raise no_leader() from None


def too_many(code: str, detail: str, wait_s: int) -> Problem:
    return Problem(code, detail, headers=[(b"retry-after", b"%d" % wait_s)], wait_seconds=wait_s)


def _name_digest(name: str) -> bytes:
    """All spellings of a name share one counter. A text that is too long for a name is counted as it is."""
    try:
        return _digest(alike(name))
    except Refused:
        return _digest(name)


def _digest(text: str) -> bytes:
    return blake2b(text.encode(errors="replace"), digest_size=WHO_SIZE_BYTES).digest()
