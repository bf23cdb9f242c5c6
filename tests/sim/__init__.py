"""Deterministic simulation: the real Raft core on the real reference log, everything else made from one seed.

    plan         what a seed draws: size of the cluster, limits, and which faults at which strength
    scheduler    one heap of events and one virtual clock; a clock per node that runs at its own rate
    network      links that lose, double, delay, reorder and are cut one way
    storage      one node's log and hard state, and what of them is durable
    memo         records that were found good are neither hashed nor read again
    disk         files whose unsynced bytes a power loss may tear
    node         one node: the production driver and core, restarted through the real recovery
    maintenance  the production code for chat state, snapshots, indexes, compaction, retention
    install      a snapshot on its way from one node to another, file by file
    worker         where a node's clients are answered
    view         the log as digests, so that one comparison tells of a whole history
    faults/      one nemesis per file; a new kind of fault is a new file there and a line in `run`
    client       what all clients do alike
    clients      who posts and reads, and what they were told
    editor       who edits and deletes messages
    owner        who has accounts, makes rooms private and lets others in
    marker       who creates, joins, stars and reads rooms
    searcher     who searches, and compares with a plain scan
    talker       who replies, reacts and pins, and compares with a model
    checkers/    one property per file, looked at after every event
    mutants/     bugs planted in the core, each of which the checkers must find
    compiled     the same code compiled, for runs of many seeds

`python -m tests.sim --seeds 100 --jobs 2` runs seeds; `python -m tests.sim --seed N --trace` tells one as a story.
"""
