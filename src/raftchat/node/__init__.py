"""The Raft process: connects the Raft core to the clock, the disk, the peers and this node's workers.

Does not know HTTP, nor what an entry means, apart from membership and idempotency keys.

    raft_process        entry point; builds and wires everything below
    opening             opens, checks and repairs the data directory
    driver              one turn: all input goes into the core, one `ready()` comes out; no I/O
    proposing, forward  appends batches, or forwards them to the leader
    reading             linearizable reads
    disk, full_disk     flushes; behaviour when the disk is full
    workers             connections to this node's workers
    catch_up            catch-up by snapshot, on the follower and on the leader
    recovery            a member that may have lost data
    step_down           voluntary leadership transfers
    membership/         adding and removing members
    maintenance_thread  runs `maintenance/` beside the event loop
    status, views       `GET /raft`
    watch               log lines about leadership and members
"""
