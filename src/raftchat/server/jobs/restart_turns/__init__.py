"""Lets nodes restart one at a time. `chat/cluster/restart_turns.py` has the state, and `cli/restart_turns.py` does the
restart.

The nodes end a turn, and not the command. Each times it by its own monotonic clock.
"""
