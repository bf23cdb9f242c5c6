"""Logging in with a password, a passkey or a reset link. Does not know cookies, or how passwords are hashed."""

from __future__ import annotations

from contextlib import suppress
from typing import Any, NamedTuple

from msgspec.structs import replace

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.grant_kinds import GrantKind
from raftchat.chat.accounts.reset_links import NewLogin, use_link
from raftchat.chat.accounts.suspensions import ConfirmGrant
from raftchat.chat.state import ChatState
from raftchat.chat.team.commands import code_digest
from raftchat.server.core.access.address_owners import owners
from raftchat.server.core.access.caller import Caller
from raftchat.server.core.access.commits import commit_account_change
from raftchat.server.core.access.identity import TOKEN_SIZE_BYTES, digest_of, new_token
from raftchat.server.core.access.login_attempts import login_failed, verify_password
from raftchat.server.core.access.login_methods import may_use_password
from raftchat.server.core.actions.credential_checks import SecondFactor, pass_second_factor, spend_assertion
from raftchat.server.core.factors import passkeys
from raftchat.server.core.factors.site import Site
from raftchat.server.core.http.problems import Kind, Problem, declare
from raftchat.server.core.services.services import Services

_LABEL_MAX_CHARACTERS = 100
_TRIED_PER_ADDRESS = 2
"""A second account may share a mail address, or have it as its name. Neither must lock the first one out."""

declare("reset_link_invalid", Kind(403, False, "This link is incomplete, used or revoked. Ask for a new one."))
declare("reset_link_expired", Kind(403, False, "This link has expired. Ask an administrator for a new one."))
declare(
    "passkey_suspended",
    Kind(401, False, "The password was reset. Give the new password first, and then this passkey as second factor."),
)
declare(
    "passwords_off",
    Kind(403, False, "Only administrators and external people have passwords here. Use single sign-on."),
)


class Login(NamedTuple):
    token: str
    session: Session


async def log_in(
    services: Services, caller: Caller, name: str, password: str, label: str, factor: SecondFactor
) -> Login:
    """Begin a session. `name`: an account's name or mail address. `label`: names the client in the list of logins.

    Raises Problem as `verify_password`, `pass_second_factor` and a commit do. None tells whether the name exists.
    """
    # The account may just have been created through another node.
    await services.wait_current()
    candidates = _candidates(services.replica.state, name)
    password_ids = {each.id: each.password_id for each in candidates if each is not None}
    account = await verify_password(services, caller, name, candidates, password)
    if not may_use_password(services, account):
        raise Problem("passwords_off")
    proved = await pass_second_factor(services, caller, account, factor)
    try:
        login = await _begin(services, account, label, password_ids[account.id], proved=proved)
    except Problem as problem:
        raise login_failed(services) if problem.code == "password_changed" else problem from None
    await _confirm_used_passkey(services, caller, login.session, factor)
    return login


def _candidates(state: ChatState, name: str) -> list[Account | None]:
    """Return the accounts whose passwords are tried, padded with None so that the time depends only on the text."""
    named = state.accounts.resolve_for_login(name)
    if "@" not in name:
        return [named]
    found = {each.id: each for each in (named, *owners(state, name.strip())) if each and each.password_hash}
    enabled_first = sorted(found.values(), key=lambda each: each.disabled)
    return [*enabled_first, *[None] * _TRIED_PER_ADDRESS][:_TRIED_PER_ADDRESS]


async def _confirm_used_passkey(services: Services, caller: Caller, login: Session, factor: SecondFactor) -> None:
    """A suspended passkey that came with the new password or a reset link is the owner's."""
    state, account = services.replica.state, login.account
    used = factor.passkey and factor.passkey[1].get("id")
    for passkey in state.factors.of(account.id).passkeys:
        if passkey.credential.id == used and state.suspensions.has(GrantKind.PASSKEY, passkey.id):
            command = ConfirmGrant((GrantKind.PASSKEY, passkey.id), *caller.acting_as(account.id)).command()
            with suppress(Problem):  # The login counts all the same, and can confirm it.
                await commit_account_change(services, login, command)


async def log_in_by_passkey(
    services: Services, caller: Caller, site: Site, answer: dict[str, Any], label: str
) -> Login:
    """A passkey is two factors by itself, since its device has verified the person. Raises Problem."""
    # The passkey may just have been added or removed through another node.
    await services.wait_current()
    assertion = passkeys.verify_login(services, site, answer)
    account, password_id = assertion.account, assertion.account.password_id
    if not may_use_password(services, account):
        raise Problem("passwords_off")
    if services.replica.state.suspensions.has(GrantKind.PASSKEY, assertion.passkey.id):
        raise Problem("passkey_suspended")
    await spend_assertion(services, caller, assertion)
    return await _begin(services, account, label, password_id, proved=True)


async def _begin(services: Services, account: Account, label: str, password_id: int, *, proved: bool) -> Login:
    token, login = new_login(services, label, services.config.session_age_ms, proved=proved)
    command = replace(login.of(account.id), if_password=password_id).command()
    if (session := account.sessions.get(await commit_account_change(services, None, command))) is None:
        raise Problem("password_changed")  # The session has ended already, as it also does if the account is disabled.
    return Login(token, session)


async def log_in_by_link(
    services: Services, caller: Caller, code: str, password: str, label: str, factor: SecondFactor
) -> Login:
    """Set the password of a reset link's account, and begin its only session. Raises Problem."""
    account = await account_of_link(services, code)
    if not may_use_password(services, account):
        raise Problem("passwords_off")
    password_hash = await services.passwords.hash(password)
    proved = await pass_second_factor(services, caller, account, factor)
    token, login = new_login(services, label, services.config.session_age_ms, proved=proved)
    command = use_link(code, password_hash, login, caller.host)
    session = account.sessions.get(await commit_account_change(services, None, command))
    if session is None:
        raise Problem("reset_link_invalid", "The password was set, but somebody else ended the login at once.")
    await _confirm_used_passkey(services, caller, session, factor)
    return Login(token, session)


async def account_of_link(services: Services, code: str) -> Account:
    """Raises Problem `reset_link_…`. A code has 160 random bits, so attempts need no limit."""
    # The link may just have been created through another node.
    await services.wait_current()
    state, digest = services.replica.state, code_digest(code)
    if refusal := state.reset_links.refusal(state.accounts, digest, services.replica.log_time_ms):
        raise Problem(refusal)
    return state.accounts.by_id[state.reset_links.links[digest].account]


def new_login(services: Services, label: str, lifetime_ms: int, *, proved: bool = False) -> tuple[str, NewLogin]:
    """A token, and its session for a command."""
    token = new_token(services.random_bytes(TOKEN_SIZE_BYTES))
    # Labels are also shown on terminals.
    label = "".join(char for char in label if char.isprintable())[:_LABEL_MAX_CHARACTERS]
    return token, NewLogin(digest_of(token.encode()).hex(), label, lifetime_ms, proved)


def name_taken(services: Services, name: str) -> Problem:
    """Tells the way in: after an import, most people who meet this have found their own account."""
    state = services.replica.state
    account = state.accounts.guards(name)
    if (
        account is None
        or account.is_bot
        or account.password_hash
        or account.disabled
        or account.id in state.sign_on.identities
    ):
        return Problem(
            "name_taken",
            "This name, or one that looks like it, is taken. If it is yours, log in, or ask an administrator for a"
            " reset link.",
            cause="account_in_use",
        )
    return Problem(
        "name_taken",
        "This name, or one that looks like it, is taken. If it is yours, your account is waiting: open your personal"
        " link, or ask an administrator for one.",
        cause="account_waiting",
    )
