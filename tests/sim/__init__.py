"""Deterministic simulator: runs the real Raft core on the reference log, with everything else generated from one seed.

    plan                 the parameters drawn from a seed: cluster size, limits, network and clients
    scheduler            the event heap, the virtual clock, and a drifting clock for each node
    network              one-way links that drop, duplicate, delay and reorder messages, and can be cut
    storage              one node's log and hard state, and how much of them is durable
    record_cache         a cache of verified records, which saves reading and hashing them again
    disk                 files whose unsynced bytes a power loss may tear
    node                 one node: the production driver and core, restarted through the real recovery
    maintenance          runs the production code for chat state, snapshots, indexes, compaction and retention
    install              snapshot transfer between nodes, file by file
    repair, mirror       run the production repair on a real copy of a disk that has rot
    worker               stands in for a node's HTTP workers and answers its clients
    view                 the log as chained digests, so that one comparison covers a whole history
    client               the base class of the clients
    clients              clients that post and read, and the answers they got
    editor               a client that edits and deletes messages
    account_client       a client that registers accounts and manages private rooms
    room_client          a client that creates, joins, archives and stars rooms, marks them as read, and sets profiles
    searcher             a client that searches, and compares the results with a plain scan
    conversation_client  a client that replies, reacts and pins, and compares the results with a model
    uploader             a client that uploads, posts and deletes files
    faults/              one kind of fault per file; a new kind needs a file there and a line in `run`
    checkers/            one invariant per file, checked after every event
    mutants/             bugs planted in the core, each of which the checkers must find
    compiled             compiles the same code, for runs of many seeds

`python -m tests.sim --seeds 100 --jobs 2` runs seeds; `python -m tests.sim --seed N --trace` prints the events of one.
"""
