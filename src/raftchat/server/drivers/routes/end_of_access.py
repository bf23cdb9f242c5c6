"""The field `Until` beside the role `external`, which a new account, a change of role and an invite share."""

from __future__ import annotations

from typing import Annotated

from raftchat.chat.accounts.account_commands import Role
from raftchat.chat.accounts.accounts import Session
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.http.times import FUTURE, time_ms_of
from raftchat.server.core.services.services import Services

ABOUT_UNTIL = f"For the role `external`: when the account is disabled. null: never. {FUTURE}"
Until = Annotated[str | None, Rule(ABOUT_UNTIL)]


def checked_end_ms(services: Services, session: Session | None, role: Role, until: str | None = None) -> int:
    """Return when the access ends, or 0 for never. Raises Problem."""
    if until is None:
        return 0
    if role is not Role.EXTERNAL:
        raise Problem("until_invalid", "Only the role external can have an end.", kind="invalid_body")
    zone = "" if session is None else services.replica.state.profiles.of(session.account.id).time_zone
    if (until_ms := time_ms_of("Until", until, zone, services.time_ms())) <= services.replica.log_time_ms:
        raise Problem("time_in_past")
    return until_ms
