"""The fast path: answers ordinary posts and page requests below ASGI, without a task.

It only skips work: the rules are functions of `actions/`, `views/` and `access/`. It does not know Raft.
"""
