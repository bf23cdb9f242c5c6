"""Checks that a client is an account's owner: by a second factor at a login, and by the password before a change."""

from __future__ import annotations

import math
from typing import Annotated, Any, NamedTuple

from msgspec import Meta

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.factor_commands import ProveCode, ProvePasskey, ProveTotp
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.login_attempts import too_many, verify_password
from raftchat.server.core.factors import codes, passkeys
from raftchat.server.core.factors.passkeys import Assertion
from raftchat.server.core.factors.site import Site
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

declare("code_required", Kind(401, False, "This account has a second factor. Give its code, or use a passkey."))
declare("code_wrong", Kind(401, False, "This code is wrong, or is a recovery code that was used."))
declare("code_used", Kind(401, False, "This code was used already. Wait for the next one."))
declare("too_many_codes", Kind(429, True, "Too many wrong codes. Wait, or use a recovery code or a passkey."))
declare("no_password", Kind(409, False, "This account has no password. Its provider of sign-on asks for the factor."))

TypedCode = Annotated[str, Meta(max_length=100)]


class SecondFactor(NamedTuple):
    """What a request brings beside a password or a reset link."""

    code: str = ""
    passkey: tuple[Site, dict[str, Any]] | None = None


async def pass_second_factor(services: Services, caller: Caller, account: Account, factor: SecondFactor) -> bool:
    """Use up the proof. False: the account needs none. The worker must have caught up. Raises Problem."""
    own = services.replica.state.factors.of(account.id)
    if not own.is_on:
        return False
    if account.disabled:  # Before a recovery code is spent for nothing.
        raise Problem("account_disabled")
    if factor.passkey is not None:
        assertion = passkeys.verify_login(services, *factor.passkey)
        if assertion.account is not account:
            raise Problem("passkey_invalid", "This passkey belongs to another account.", cause="foreign_passkey")
        await spend_assertion(services, caller, assertion)
    elif not codes.plain(factor.code):
        raise Problem("code_required")
    elif codes.is_totp(factor.code):
        await _spend_totp(services, caller, account, factor.code)
    elif (digest := codes.digest_of(factor.code)) in (*own.recovery, own.login_code[0]):
        await commit_account_change(services, None, ProveCode(account.id, caller.host, digest).command())
    else:
        raise Problem("code_wrong", cause="wrong_recovery_code")
    return True


async def spend_assertion(services: Services, caller: Caller, assertion: Assertion) -> None:
    """Raises Problem `passkey_invalid` if its challenge was used, or its passkey removed."""
    proof = ProvePasskey(assertion.account.id, caller.host, assertion.passkey.id, assertion.challenge)
    await commit_account_change(services, None, proof.command())


async def _spend_totp(services: Services, caller: Caller, account: Account, code: str) -> None:
    if (totp := services.replica.state.factors.of(account.id).totp) is None:
        raise Problem(
            "code_wrong", "This account has no authenticator app. Use a passkey or a recovery code.", cause="no_app"
        )
    if wait := _wait(services, account):
        raise wait
    step = codes.step_of(totp.secret, code, services.time_ms())
    try:
        await commit_account_change(services, None, ProveTotp(account.id, caller.host, totp.id, step).command())
    except Problem as problem:
        raise (problem.code == "too_many_codes" and _wait(services, account)) or problem from None
    if not step:
        raise Problem(
            "code_wrong", "This code is wrong. If that repeats, check the clock of your phone.", cause="wrong_app_code"
        )


def _wait(services: Services, account: Account) -> Problem | None:
    replica = services.replica
    if not (seconds := math.ceil(replica.state.factors.of(account.id).wait_ms(account, replica.log_time_ms) / 1000)):
        return None
    detail = f"Too many wrong codes. Try again in {math.ceil(seconds / 60)} min, or use a recovery code or a passkey."
    return too_many("too_many_codes", detail, seconds)


async def confirm_password(services: Services, caller: Caller, account: Account, password: str) -> None:
    """Attempts are limited as at a login, so that a stolen token does not help to guess. Raises Problem."""
    await verify_password(services, caller, account.name, [account], password)
