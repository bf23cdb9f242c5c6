"""The chat's state machine: the commands in the log, and the state that committed entries produce.

`state.py` lists its parts, and `part.py` says how to write one. `migrations/` has what earlier releases did
differently. Pure functions of bytes and numbers.
Does not know Raft, HTTP, files, processes or the time of day.
"""
