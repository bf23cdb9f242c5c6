"""The log in plain Python, as docs/log-format.md specifies it: the model that tests compare `raftchat._log` with."""
