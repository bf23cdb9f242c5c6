"""The methods of Slack's Web API. Importing a module declares its methods (`calls.py`)."""

from raftchat.server.slack.methods import chat, conversations, files, history, reactions, team, users

__all__ = ["chat", "conversations", "files", "history", "reactions", "team", "users"]
