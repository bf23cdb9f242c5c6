"""The methods of Slack's Web API. Importing a module declares its methods (`calls.py`)."""

from raftchat.server.slack.methods import team

__all__ = ["team"]
