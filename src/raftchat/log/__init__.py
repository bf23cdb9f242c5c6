"""The segmented, checksummed, memory-mapped log (docs/dev/log-format.md), in Cython. `raftchat._log` is its interface.

Knows records, segments, their indexes and the disk. Does not know Raft's rules, or what a record means.
"""
