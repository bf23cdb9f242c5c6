"""Tells people that a node takes no posts, when the chat itself cannot carry that news.

`check.py` finds out whether a post would succeed. `ping.py` tells a monitor while it would, and `alarm.py` pushes to
the administrators' devices when it would not.
"""
