"""Whether a device may ask to notify of a message. `services/claims.py` then chooses among an account's devices."""

from __future__ import annotations

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.attention import rule
from raftchat.server.core.actions.read_access import stored_message
from raftchat.server.core.services.keywords import keywords_of
from raftchat.server.core.services.services import Services


def fields_of(services: Services, key: bytes, message_id: int) -> rule.Fields | None:
    """None if it is gone. Checks no rights. Raises Problem `unreadable`."""
    found = stored_message(services, key, message_id)
    return None if found is None else found.members | {"User": found.user, "Message": found.text}


def is_due(
    services: Services, session: Session, key: bytes, message_id: int, fields: rule.Fields | None, now_ms: int | None
) -> bool:
    """Whether the message is unread. With `now_ms`, it must also be meant for the account, outside its quiet times."""
    state, account = services.replica.state, session.account
    if fields is None:
        return False
    if now_ms is None:
        return not rule.is_read(state, account.id, key, message_id, fields)
    return rule.should_ring(state, keywords_of(services), account, key, message_id, fields, now_ms) is not None
