"""Authentication and authorization: tokens, rights, origins, administrators; and helpers that all routes share.

Knows accounts and requests. Does not know what a route does.
"""
