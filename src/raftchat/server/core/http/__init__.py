"""HTTP building blocks that all routes share: bodies, queries, problems, headers, per-client limits.

Knows requests and connections. Does not know routes or access rights.
"""
