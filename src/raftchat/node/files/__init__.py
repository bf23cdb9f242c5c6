"""Keeps uploaded files on every node. Their bytes do not go through the log.

1. A worker writes an upload to a temporary file. The Raft process gives it its name (`service.py`).
2. It asks all members to *keep* the file. Each pulls what it lacks (`puller.py`), and promises to keep it for a while.
3. Once a majority has promised that (`majority.py`), the worker proposes the entry that refers to the file.
4. Each node compares its files with the applied state, fetches what is missing and deletes the rest (`inventory.py`).

A member that lacks files is not complete (`completeness.py`). That holds back changes of members
(`membership_rules.py`).
"""
