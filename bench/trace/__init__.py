"""Traces a batch of posts through all processes of three nodes: `make trace`."""
