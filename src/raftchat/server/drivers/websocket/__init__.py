"""The WebSocket endpoint `/ws`: its protocol, resumable streams, and posts over the socket.

Knows frames and their order. Does not know how a message is rendered or committed.
"""
