"""Logging in with a name and a password. Does not know cookies, or how passwords are hashed."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.chat.account_commands import SessionKind, begin_session
from raftchat.chat.accounts import Session
from raftchat.server.access.caller import Caller
from raftchat.server.access.commits import commit_account_change
from raftchat.server.access.identity import TOKEN_SIZE_BYTES, digest_of, new_token
from raftchat.server.access.login_attempts import begin_attempt
from raftchat.server.http.problems import Problem
from raftchat.server.services.services import Services

_LABEL_MAX_CHARACTERS = 100


class Login(NamedTuple):
    token: str
    session: Session


async def log_in(services: Services, caller: Caller, name: str, password: str, label: str) -> Login:
    """Begin a session. `password`: as a `TypedPassword`. `label`: names the client in the list of logins.

    Raises Problem as `begin_attempt` and a commit do, and `login_failed`, which does not tell whether the name exists.
    """
    # The account may just have been created through another node.
    await services.wait_current()
    attempt = await begin_attempt(services, caller, name)
    account = services.replica.state.accounts.resolve_for_login(name)
    password_id = 0 if account is None else account.password_id
    right = await services.passwords.verify(None if account is None else account.password_hash, password)
    if account is None or not right:
        raise attempt.failed()
    attempt.succeeded()
    token = new_token(services.random_bytes(TOKEN_SIZE_BYTES))
    command = begin_session(
        account.id,
        digest_of(token.encode()),
        SessionKind.LOGIN,
        lifetime_ms=services.config.session_age_ms,
        if_password=password_id,
        # Labels are also shown on terminals.
        label="".join(char for char in label if char.isprintable())[:_LABEL_MAX_CHARACTERS],
    )
    try:
        index = await commit_account_change(services, None, command)
    except Problem as problem:
        raise attempt.failed() if problem.code == "password_changed" else problem from None
    session = account.sessions.get(index)
    if session is None:
        raise attempt.failed()  # The session has ended already: the account was disabled, or got a new password.
    return Login(token, session)
