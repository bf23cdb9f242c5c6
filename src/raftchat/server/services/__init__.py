"""Services that all requests of a worker share: the chat replica, the link to the Raft process, fan-out, counters.

They are created once at start and collected in `services.py`. They do not know routes.
"""
