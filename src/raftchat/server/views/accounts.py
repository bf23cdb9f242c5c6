"""Accounts and sessions as clients get them."""

from __future__ import annotations

from typing import Any

from raftchat.chat.accounts import Account, Session
from raftchat.server.services.link.pending import rfc3339
from raftchat.server.services.web_sessions import login_of


def account_json(account: Account) -> dict[str, Any]:
    return {
        "ID": account.id,
        "User": account.name,
        "Role": account.role,
        "Disabled": account.disabled,
        "CreatedAt": rfc3339(account.created_ms).decode(),
    }


def session_json(session: Session, own: Session | None = None) -> dict[str, Any]:
    return {
        "ID": session.id,
        "Kind": session.kind,
        "Label": session.label,
        "Rooms": None if session.rooms is None else sorted(room.decode() for room in session.rooms),
        "CreatedAt": rfc3339(session.created_ms).decode(),
        "ExpiresAt": rfc3339(session.expires_ms).decode(),
        "Current": session is own,
    }


def me_json(session: Session) -> dict[str, Any]:
    login = login_of(session) or session
    return {**account_json(session.account), "Session": session_json(login, login)}
