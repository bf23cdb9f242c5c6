"""The Raft consensus algorithm, as a function of messages and time. The caller's whole loop is:

    raft = Raft(config, node_id, log, hard_state, history, random, noop=…, pack_membership=…, now_ms=…)
    while True:
        inputs, now_ms = wait(until=raft.deadline_ms)      # drain all that arrived
        raft.tick(now_ms)
        for message in inputs:
            raft.step(message)                             # from peers, and Persisted from the disk
        raft.propose(records, time_ms)                     # on the leader: appended, not yet replicated
        ready = raft.ready()                               # once per iteration: everything above as one batch
        send(ready.messages)                               # at once, while the disk syncs
        if ready.persist and disk_is_idle:                 # one write at a time, in another thread:
            persist(ready.persist)                         #   hard state and log, then step(Persisted(...))
        publish(ready.commit_index, ready.reads)

Linearizable reads are frequent and change nothing, so `fast_path.py` serves them between two iterations. `_steady.pyx`
does the same for replication under a settled leader.

The core has no clock, I/O, asyncio or randomness of its own. It writes to the memory-mapped log but never waits for the
disk: `Ready.persist` asks for a flush, and the message `Persisted` reports it. Replies that depend on durability are
held until then, so nothing is acknowledged before fsync.

It does not know what an entry means (membership excepted), where members live, or that there are processes.

Sections named in this package are those of Diego Ongaro, "Consensus: Bridging Theory and Practice" (2014).
"""

from raftchat.raft.core import Raft
from raftchat.raft.errors import ChangeRefused, NotLeader, Overloaded, Refused
from raftchat.raft.membership import Membership
from raftchat.raft.messages import HardState, Persist, Persisted, Read, Ready, Role
from raftchat.raft.status import FollowerStatus, Status

__all__ = [
    "ChangeRefused",
    "FollowerStatus",
    "HardState",
    "Membership",
    "NotLeader",
    "Overloaded",
    "Persist",
    "Persisted",
    "Raft",
    "Read",
    "Ready",
    "Refused",
    "Role",
    "Status",
]
