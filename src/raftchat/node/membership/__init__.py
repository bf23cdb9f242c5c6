"""Cluster membership: change requests, their rules, and whether this node is still a member.

Does not know how a change is replicated (`raft/`).
"""
