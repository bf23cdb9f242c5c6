"""Background maintenance of a running node: snapshots, indexes, retention, compaction and free disk space.

Decides what is due and does it through `interfaces.py`, so a simulator can run it. Does not know sockets, processes or
peers.
"""
