"""Copies, verifies, restores and repairs data directories as a whole.

Reads its source without locking it, and writes only new directories. Never talks to a running node.
"""
