"""Lets nodes restart one at a time. `chat/restart_turns.py` has the state, and `cli/turns.py` does the restart."""
