"""Page sessions: the web client logs in to other nodes with them, because those never get its cookie.

A page session belongs to a login. It is not listed, and it is valid only while that login exists.
`server/routes/sessions.py` creates it. Older versions see an ordinary login whose label names the parent. No other
login can have such a label: theirs are printable, and a no-break space is not.
"""

from __future__ import annotations

from raftchat.chat.accounts.account_commands import SessionKind
from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.factor_commands import Required
from raftchat.chat.state import ChatState
from raftchat.server.services.applying.replica import Replica

_LABEL = "page of login\u00a0"


def label_of(login: Session) -> str:
    """The label of this login's page sessions."""
    return f"{_LABEL}{login.id}"


def login_of(session: Session) -> Session | None:
    """The parent login of a page session, or None if that has ended. For other sessions, the session itself."""
    if session.kind is not SessionKind.LOGIN or not session.label.startswith(_LABEL):
        return session
    return session.account.sessions.get(int(session.label.removeprefix(_LABEL)))


def listed(account: Account) -> list[Session]:
    """The account's sessions, without page sessions."""
    return [session for session in account.sessions.values() if login_of(session) is session]


def together(session: Session) -> list[int]:
    """The IDs of a session and its page sessions, which end together."""
    return [session.id, *(other.id for other in session.account.sessions.values() if login_of(other) is session)]


def end_of(session: Session) -> int:
    """The log time at which the session expires, or its account's access ends."""
    return min(session.expires_ms, session.account.until_ms or session.expires_ms)


def is_alive(replica: Replica, session: Session) -> bool:
    """Whether the session has neither expired nor been revoked."""
    return (
        end_of(session) > replica.log_time_ms
        and replica.state.accounts.is_active(session)
        and login_of(session) is not None
    )


def lacks_factor(state: ChatState, session: Session) -> bool:
    """Whether it is a login by password, of an account that has yet to set up the second factor that it needs."""
    factors = state.factors
    if factors.required is Required.NOBODY or session.kind is not SessionKind.LOGIN:
        return False
    if factors.is_on(session.account.id) or not factors.is_required(session.account):
        return False
    return not state.sign_on.has_login(login_of(session) or session)


def is_usable(replica: Replica, session: Session, *, before_factor: bool = False) -> bool:
    """Whether the session may act. `before_factor`: in a request that helps to set up a second factor."""
    return is_alive(replica, session) and (before_factor or not lacks_factor(replica.state, session))
