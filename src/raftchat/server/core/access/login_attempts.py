"""Limits password attempts by asking the Raft process, which counts them together with the other nodes.

Only digests of names and addresses leave the worker. Does not know passwords or accounts: a name without an account is
counted like any other.
"""

from __future__ import annotations

import math
from hashlib import blake2b

from msgspec import Struct

from raftchat.chat.accounts.names import alike
from raftchat.chat.errors import Refused
from raftchat.ipc.frames import WHO_SIZE_BYTES
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.http.problems import Problem, no_leader
from raftchat.server.core.http.rate_limits import address_key, is_near
from raftchat.server.core.services.services import Services


class Attempt(Struct, frozen=True):
    """A password attempt. It counts as failed until `succeeded` is called."""

    services: Services
    account: bytes
    address: bytes
    near: bool

    def succeeded(self) -> None:
        self.services.link.send_password_correct(self.account, self.address, near=self.near)

    def failed(self) -> Problem:
        """Count the failure and return its answer, which is the same for a wrong name and a wrong password."""
        self.services.counters.passwords_wrong += 1
        return Problem("login_failed")


async def begin_attempt(services: Services, caller: Caller, name: str) -> Attempt:
    """To be called before a password is compared. Raises Problem: `too_many_logins`, `passwords_busy`, `no_leader`."""
    services.passwords.require_capacity()
    near = caller.address is None or is_near(caller.address)
    attempt = Attempt(services, _account(name), _digest(address_key(caller.host)), near)
    try:
        wait_ms = await services.link.attempt(
            attempt.account, attempt.address, near=attempt.near, timeout_ms=services.config.request_timeout_ms
        )
    except ConnectionError, TimeoutError:
        raise no_leader() from None
    if wait_ms:
        services.counters.logins_refused += 1
        detail = "Too many wrong passwords; try again in {wait_seconds} s."
        raise too_many("too_many_logins", detail, math.ceil(wait_ms / 1000))
    return attempt


def too_many(code: str, detail: str, wait_s: int) -> Problem:
    return Problem(code, detail, headers=[(b"retry-after", b"%d" % wait_s)], wait_seconds=wait_s)


def _account(name: str) -> bytes:
    """All spellings of a name share one counter. A text that is too long for a name is counted as it is."""
    try:
        return _digest(alike(name))
    except Refused:
        return _digest(name)


def _digest(text: str) -> bytes:
    return blake2b(text.encode(errors="replace"), digest_size=WHO_SIZE_BYTES).digest()
