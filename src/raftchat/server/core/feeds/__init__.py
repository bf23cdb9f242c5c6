"""The frames that a WebSocket gets only with a flag of `/ws`. Each module is one feed, and `feed.py` shows how.

Messages, their edits and their reactions are no feeds: `services/fanout/` renders them in C.
"""
