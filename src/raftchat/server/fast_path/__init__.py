"""The fast path: answers ordinary posts and page requests below ASGI, without a task.

It only skips work: the rules are functions of `routes/` and `access/`. It does not know Raft.
"""
