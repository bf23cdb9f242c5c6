"""The Raft process: connects the Raft core to the clock, the disk, the peers and this node's workers.

Does not know HTTP, nor what an entry means, apart from membership and idempotency keys.

    raft_process        entry point; builds and wires everything below
    open_directory      opens, checks and repairs the data directory
    driver              one iteration: all input goes into the core, one `ready()` comes out; no I/O
    _short_iterations   one input at a time, in C, while the cluster is in its steady state
    proposals, forward  appends batches, or forwards them to the leader
    reads               linearizable reads
    disk, full_disk     flushes; behaviour when the disk is full
    workers             connections to this node's workers
    catch_up            follower catch-up by snapshot; its docstring maps all other files of catch-up
    recovery            a member that may have lost data
    step_down           voluntary leadership transfers
    membership/         adding and removing members
    newcomers           servers that join by a token
    files/              uploaded files
    repair/             repairs damaged files from the other members; the scrub
    maintenance_thread  runs `maintenance/` beside the event loop
    status              `GET /raft`
    member_reports      what other members add to it
    event_logger        log lines about leadership and members
"""
