"""Confirmations: the member `Confirm` of a message, which asks the people in its room to confirm it.

A confirmation is a reaction with `CONFIRMED`, so confirmations have no state of their own. Such a message cannot be
edited, so that nobody is shown to have confirmed a text that they never saw.
"""

from __future__ import annotations

from raftchat.chat.conversation.polls import option_emoji, poll_in
from raftchat.chat.messages.message import Members

CONFIRM_LEVEL = 7
"""The feature level from which a post may have `Confirm`."""
CONFIRMED = "✅"


def answer_emoji(members: Members) -> list[str]:
    """Return the reactions that answer a message: a poll's options, or the confirmation. Other messages have none."""
    return [CONFIRMED] if "Confirm" in members else option_emoji(poll_in(members))
