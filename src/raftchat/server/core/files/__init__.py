"""A worker's part of files: receives uploads, resolves a post's `Files`, and sends downloads.

Workers write only temporary files. The Raft process names, replicates and deletes them (`node/files/`).
"""
