"""The network between nodes: connections, handshake, keys and TLS, frames, and snapshot transfer.

Knows how a message travels and who may send it. Does not know Raft's rules, or what follows from a message.
"""
