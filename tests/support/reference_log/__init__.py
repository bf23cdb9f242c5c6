"""The log in plain Python, as docs/dev/log-format.md specifies it: a model to compare `raftchat._log` with."""
