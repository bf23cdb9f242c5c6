"""The methods of Slack's Web API. Importing a module declares its methods (`calls.py`)."""

from raftchat.server.slack.methods import apps, chat, conversations, ephemeral, files, history, reactions, team, users

__all__ = ["apps", "chat", "conversations", "ephemeral", "files", "history", "reactions", "team", "users"]
