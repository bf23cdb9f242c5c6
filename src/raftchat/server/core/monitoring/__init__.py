"""Counts what a worker does, measures the node's processes and disk, and renders it all for `/metrics`.

Does not know routes or the chat state.
"""
