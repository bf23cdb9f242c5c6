"""The network between nodes: connections, handshake, keys and TLS, frames, and the transfer of snapshots and files.

Knows how a message travels and who may send it. Does not know Raft's rules, or what follows from a message.

The `snapshot_*` modules only move a snapshot's files. `node/catch_up.py` decides when a follower gets one.

    snapshot_protocol                  requests and answers, for both ends
    snapshot_sender, snapshot_files    the leader's end, and the files that it offers
    snapshot_receiver                  the follower's end
    snapshot_checker, snapshot_space   the follower's checks of the received files and of its disk space
"""
