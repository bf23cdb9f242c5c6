"""The process that the user starts: it starts, watches and stops the other processes of a node.

Does not know the log, Raft or HTTP.
"""
