"""Why a scheduled message was not posted, in words for its writer."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import ChatState
from raftchat.server.http.problems import KINDS

LATE_MAX_HOURS = 24

_REASONS = {
    "account_disabled": "Your account was disabled at that time.",
    "account_reset": "Your password was reset, so check that you wrote it.",
    "message_not_found": "The message that it replies to is gone.",
    "restored": "The chat was restored from a copy, so it may have been sent already.",
    "room_became_public": "That room is no longer private.",
    "room_in_trash": "That room was deleted.",
    "room_not_found": "That room was deleted.",
    "room_private": "That room is private, and you are not in it.",
    "stopped": "Somebody in that room stopped it.",
    "too_late": f"The chat was down for more than {LATE_MAX_HOURS} hours after its time.",
}


def reason_of(state: ChatState, item: Item, escaped: Callable[[str], str] = str) -> str:
    """Why a message could not be posted. A name in it goes through `escaped`."""
    code = item.failure.decode()
    if code == "stopped" and (account := state.accounts.by_id.get(item.stopped_by)):
        return f"It was stopped by {escaped(account.name)}."
    return _REASONS.get(code) or (KINDS[code].meaning if code in KINDS else f"The chat refused it ({code}).")
