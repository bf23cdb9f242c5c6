"""Inter-process communication within one node: how children are started, and the messages on their sockets.

Does not know HTTP, Raft's rules or what the processes do with the messages.
"""
