"""A *transcript*: chosen conversations as web pages with their files, which open from a disk and run no script.

Does not know HTTP or rights: a worker streams one of a room that its caller may read, and `raft-chat export` writes one
from a data directory.
"""
