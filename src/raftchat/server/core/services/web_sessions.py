"""Page sessions: the web client logs in to other nodes with them, because those never get its cookie.

A page session belongs to a login. It is not listed, and it is valid only while that login exists.
`server/drivers/routes/sessions.py` creates it. It is stored as a login whose label names the parent. No
other login can have such a label: theirs are printable, and a no-break space is not.
"""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Account, Session
from raftchat.chat.accounts.logins import is_suspended, lacks_factor, login_of
from raftchat.server.core.services.applying.replica import Replica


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
    """Whether the session has not expired, and is neither revoked nor suspended."""
    return (
        end_of(session) > replica.log_time_ms
        and replica.state.accounts.is_active(session)
        and login_of(session) is not None
        and not is_suspended(replica.state, session)
    )


def is_usable(replica: Replica, session: Session, *, before_factor: bool = False) -> bool:
    """Whether the session may act. `before_factor`: in a request that helps to set up a second factor."""
    return is_alive(replica, session) and (before_factor or not lacks_factor(replica.state, session))
