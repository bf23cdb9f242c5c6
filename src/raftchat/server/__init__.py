"""One HTTP worker: serves REST, WebSockets and the web client from a read-only view of the committed log.

It sends proposals and reads to the node's Raft process (`services/link/`) and applies committed entries from the
mapped log (`services/applying/`). It does not know peers or elections.
"""
