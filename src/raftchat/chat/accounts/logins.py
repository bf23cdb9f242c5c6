"""Checks what a session needs besides a valid token: a parent login that lasts, a second factor, no suspension.

`server/core/services/web_sessions.py` explains page sessions.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.factor_commands import Required
from raftchat.chat.accounts.grant_kinds import GrantKind

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_LABEL = "page of login\u00a0"


def label_of(login: Session) -> str:
    """Return the label that marks a page session as belonging to this login."""
    return f"{_LABEL}{login.id}"


def login_of(session: Session) -> Session | None:
    """Return a page session's parent login, or None if the login has ended. Any other session is returned itself."""
    if session.kind is not SessionKind.LOGIN or not session.label.startswith(_LABEL):
        return session
    return session.account.sessions.get(int(session.label.removeprefix(_LABEL)))


def is_suspended(state: ChatState, session: Session) -> bool:
    """Whether the session is an API token that a reset or a lapse of single sign-on has suspended."""
    return session.kind is SessionKind.API and (
        session.account.id in state.lapses.lapsed or state.suspensions.has(GrantKind.TOKEN, session.id)
    )


def lacks_factor(state: ChatState, session: Session) -> bool:
    """Whether the session is a password login whose account has yet to set up a required second factor."""
    factors = state.factors
    if factors.required is Required.NOBODY or session.kind is not SessionKind.LOGIN:
        return False
    if factors.is_on(session.account.id) or not factors.is_required(session.account):
        return False
    return not state.sign_on.has_login(login_of(session) or session)
