"""Builds the answer to `GET /raft`: the state of this node and, on the leader, the progress of each member.

It runs between iterations, so it only reads memory and never touches a file.

`Lag`: in entries.
`LastContactMs`, `LeaderContactMs`: milliseconds ago; null if never, and the latter also on the leader.
`ProgressFrom`: the node that reported the members' progress (`member_reports.py`), or null.
`CatchUp`: the snapshot being fetched, or null. `Snapshot`: progress of one that the leader sends.
`Recovery`: why this member is not complete and what it waits for, or null.
`DiskFull`: for other members, known only to the leader. `RemovalHeldBack`: only on the leader.
`Contradicts`: a member's claim that conflicts with this node's state.
`RejectsLeader`: such a claim of the leader, which this node therefore does not follow. The leader does not know that.
`FeatureLevel`: the cluster's level; for a member, the highest it understands, or null if it is unreachable.
"""

from __future__ import annotations

from datetime import UTC, datetime
from math import inf
from typing import Any

from raftchat import _log
from raftchat.chat.cluster.feature_level import KNOWN
from raftchat.datadir.id_gap import SKIPPED_IDS
from raftchat.datadir.identity import Identity
from raftchat.maintenance.interfaces import Counters
from raftchat.node.driver import Driver
from raftchat.node.membership import rules
from raftchat.node.recovery import Recovery
from raftchat.node.workers import Workers
from raftchat.peers.transport import Peers
from raftchat.raft import Raft, Role, Status
from raftchat.raft.status import FollowerStatus


def status_of(
    identity: Identity,
    raft: Raft,
    log: _log.Log,
    driver: Driver,
    workers: Workers,
    peers: Peers,
    store: Counters,
    catch_up: dict[str, Any] | None,
    recovery: Recovery,
    files: dict[str, Any],
    vitals: dict[str, Any],
    now_ms: float,
    timeout_ms: float,
) -> dict[str, Any]:
    """The status as a JSON object. `vitals`: see `vitals.py`. Learners are judged by the election `timeout_ms`."""
    status = raft.status()
    disk_full = driver.disk_state[0]
    itself = {"DiskFull": disk_full, **_held_back(status, store), **recovery.as_member()}
    itself |= {"Files": files, **vitals, **workers.internal_error()}
    if claim := raft.contradictions.get(raft.rejected_leader):
        itself["RejectsLeader"] = claim
    return {
        "ID": status.node_id,
        "Leader": status.leader,
        "Term": status.term,
        "Role": str(status.role),
        "CommitIndex": status.commit_index,
        "FirstIndex": log.first_index,
        "LastIndex": status.last_index,
        "DurableIndex": status.durable_index,
        "MembersAt": status.membership_index,
        "ClusterID": identity.cluster_id,
        "Epoch": identity.epoch,
        "LeaderContactMs": _ago_ms(status.heard_ms, now_ms),
        "ProgressFrom": status.node_id if status.role == Role.LEADER else None,
        "FeatureLevel": store.level,
        "DiskFull": disk_full,
        "Members": [
            _member(status, node, url, peers, now_ms, timeout_ms)
            | ({"Contradicts": raft.contradictions[node]} if node in raft.contradictions else {})
            | (itself if node == status.node_id else {})
            for node, url in sorted(status.membership.members.items())
        ],
        "Log": {"Segments": len(log.segments()), "Bytes": log.size_bytes},
        "Store": {
            "SnapshotIndex": store.snapshot_index,
            "AppliedIndex": store.applied_index,
            "Lag": max(0, status.commit_index - store.applied_index),
            "SearchLag": store.search_lag,
            "LiveBytes": store.live_bytes,
            "RetiredBytes": store.retired_bytes,
            "TableBytes": store.table_bytes,
            "VacuumBacklog": store.vacuum_backlog,
            "DamagedFiles": store.damaged_files,
        },
        "CatchUp": catch_up,
        "Incarnation": f"{status.incarnation:016x}",
        "Recovery": recovery.status(status, peers.connected),
        "Files": files,
        "Counters": _counters(driver, workers, peers, store),
    }


def _counters(driver: Driver, workers: Workers, peers: Peers, store: Counters) -> dict[str, int | float]:
    return {
        "turns": driver.iterations + driver.short.count,
        "batches": driver.batches,
        "syncs": driver.syncs + driver.short.syncs,
        "peer_bytes_sent": peers.sent_bytes,
        "peer_frames_dropped": peers.dropped_frames,
        "workers_open": len(workers),
        "snapshots": store.snapshots,
        "segment_indexes": store.indexes,
        "compactions": store.compactions,
        "table_merges": store.table_merges,
        "reclaimed_bytes": store.reclaimed_bytes,
        "retention_plans": store.retention_plans,
        "store_failures": store.failures,
        "repairs": store.repairs,
        "repair_bytes": store.repair_bytes,
        "scrubbed_bytes": store.scrubbed_bytes,
        "keys_forgotten_early": driver.keys_forgotten_early,
        **workers.counters(),
    }


def _member(status: Status, node: int, url: str, peers: Peers, now_ms: float, timeout_ms: float) -> dict[str, Any]:
    member: dict[str, Any] = {
        "ID": node,
        "URL": url,
        "Role": "learner" if node in status.membership.learners else "voter",
        "Promoting": node in status.membership.promoting,
        "Leader": node == status.leader,
        "Connected": node == status.node_id or peers.connected(node),
        "FeatureLevel": KNOWN if node == status.node_id else peers.level(node) if peers.connected(node) else None,
    }
    if differs_in := peers.differs_in(node):
        member["DiffersIn"] = differs_in
    if status.role == Role.LEADER:
        follower = status.followers.get(node)
        if follower is None:
            member |= {"MatchIndex": status.durable_index, "Lag": status.last_index - status.durable_index}
        else:
            member |= _follower(status, follower, now_ms, timeout_ms)
            if (sending := peers.sending(node)) is not None:
                member["Snapshot"] = {"SentBytes": sending[0], "TotalBytes": sending[1]}
    return member


def _held_back(status: Status, store: Counters) -> dict[str, Any]:
    held = store.held_back
    if held is None or status.role != Role.LEADER:
        return {}
    until = None
    if held.until_ms is not None:
        until = datetime.fromtimestamp(held.until_ms / 1000, UTC).isoformat(timespec="milliseconds")[:-6] + "Z"
    return {"RemovalHeldBack": {"Reason": held.reason, "Until": until}}


def _ago_ms(when_ms: float, now_ms: float) -> int | None:
    return None if when_ms == -inf else max(0, round(now_ms - when_ms))


def _follower(status: Status, follower: FollowerStatus, now_ms: float, timeout_ms: float) -> dict[str, Any]:
    fields: dict[str, Any] = {
        "MatchIndex": follower.match_index,
        "State": follower.state,
        # The modulo leaves out the IDs that a takeover or a restore has skipped, which have no entries.
        "Lag": (status.last_index - follower.match_index) % SKIPPED_IDS,
        "LastContactMs": _ago_ms(follower.last_contact_ms, now_ms),
        "InflightBytes": follower.inflight_bytes,
        "Recovering": follower.recovering,
        "DiskFull": follower.full,
    }
    if follower.recovering:
        fields["Waiting"] = rules.why_recovering(status, follower)
    if follower.learner:
        fields |= {"CaughtUp": follower.caught_up, "Rounds": follower.rounds}
        if not follower.caught_up and not follower.recovering:
            fields["Waiting"] = rules.why_not_caught_up(follower, timeout_ms)
    return fields
