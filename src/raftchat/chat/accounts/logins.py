"""What a login needs in order to act, besides its own token: its parent login, and a second factor.

`server/services/web_sessions.py` explains page sessions.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.factor_commands import Required

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_LABEL = "page of login\u00a0"


def label_of(login: Session) -> str:
    """The label of this login's page sessions."""
    return f"{_LABEL}{login.id}"


def login_of(session: Session) -> Session | None:
    """The parent login of a page session, or None if that has ended. For other sessions, the session itself."""
    if session.kind is not SessionKind.LOGIN or not session.label.startswith(_LABEL):
        return session
    return session.account.sessions.get(int(session.label.removeprefix(_LABEL)))


def lacks_factor(state: ChatState, session: Session) -> bool:
    """Whether the session is a password login whose account has yet to set up a required second factor."""
    factors = state.factors
    if factors.required is Required.NOBODY or session.kind is not SessionKind.LOGIN:
        return False
    if factors.is_on(session.account.id) or not factors.is_required(session.account):
        return False
    return not state.sign_on.has_login(login_of(session) or session)
