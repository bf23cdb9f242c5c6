"""The events to which a bot can subscribe, by Slack's names, from feature level 6 on. A new name needs a new level."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal, NamedTuple, get_args

LEVEL = 6

EventName = Literal[
    "app_mention",
    "message.channels",
    "message.groups",
    "message.im",
    "message.mpim",
    "reaction_added",
    "reaction_removed",
    "member_joined_channel",
    "channel_created",
    "team_join",
    "app_home_opened",
    "assistant_thread_started",
    "assistant_thread_context_changed",
]
EVENT_NAMES: tuple[EventName, ...] = get_args(EventName)
MESSAGES: dict[str, EventName] = {
    "channel": "message.channels",
    "group": "message.groups",
    "im": "message.im",
    "mpim": "message.mpim",
}
"""The subscription to `message`, by the event's `channel_type`."""


class SubscriptionsAdded(NamedTuple):
    """An event: a bot gets these events from this entry on, and did not get them before."""

    bot: int
    names: list[EventName]
    entry_index: int


def known_names(names: Iterable[str]) -> tuple[EventName, ...]:
    """Return those of the names that are events here, each once and in a fixed order."""
    given = set(names)
    return tuple(name for name in EVENT_NAMES if name in given)
