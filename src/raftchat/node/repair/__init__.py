"""Repairs a node's damaged files from the other members. docs/dev/subsystems.md, "Repair", has the design.

    running     a thread that checks suspect files, and repairs segments while the node serves
    scrub       which files to read when, so that damage is found before somebody needs them
    at_start    repairs what a node cannot run with, before the directory is opened
    closed_log  reads a log that cannot be opened, for that
    new_blocks  moves segments and indexes off sectors that the disk cannot read
    donors      asks the other members for entries and snapshots
    donor       answers them

`datadir/segment_gaps.py` reads and writes the records, and `maintenance/repairs.py` takes orders for compaction.
"""
