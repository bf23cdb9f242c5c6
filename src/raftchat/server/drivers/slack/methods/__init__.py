"""The methods of Slack's Web API. Importing a module declares its methods (`web_api.py`)."""

from raftchat.server.drivers.slack.methods import (
    agents,
    apps,
    chat,
    conversations,
    dnd,
    ephemeral,
    files,
    history,
    reactions,
    scheduled,
    team,
    users,
    views,
)

__all__ = [
    "agents",
    "apps",
    "chat",
    "conversations",
    "dnd",
    "ephemeral",
    "files",
    "history",
    "reactions",
    "scheduled",
    "team",
    "users",
    "views",
]
