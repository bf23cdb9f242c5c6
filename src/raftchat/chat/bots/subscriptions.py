"""The events to which a bot can subscribe, by Slack's names, from feature level 6 on. A new name needs a new level."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any, Literal, NamedTuple, get_args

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


def subscription_for(event: Mapping[str, Any]) -> str:
    """Return the name by which a bot subscribes to this event of Slack's API."""
    return MESSAGES[event["channel_type"]] if event["type"] == "message" else event["type"]


def known_names(names: Iterable[str]) -> tuple[EventName, ...]:
    """Return those of the names that are events here, each once and in a fixed order."""
    given = set(names)
    return tuple(name for name in EVENT_NAMES if name in given)
