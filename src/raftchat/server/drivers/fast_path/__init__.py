"""The fast path: answers ordinary posts, page requests and small commands below ASGI.

It only skips work: the rules are functions of `actions/`, `views/` and `access/`. It does not know Raft.
"""
