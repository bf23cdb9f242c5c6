"""Renders `/metrics` in Prometheus' text format: the node's Raft status, and the summed counters of its workers.

No label carries a room or a user: their number is unbounded, and their names are private.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily, Metric
from prometheus_client.registry import Collector

from raftchat.chat.state import ChatState
from raftchat.server.core.monitoring.counters import COUNTERS, GAUGES, SECONDS_BOUNDS
from raftchat.server.core.monitoring.processes import NodeProcesses
from raftchat.server.core.monitoring.resource_gauges import HealthGauges

CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"

_RAFT_GAUGES = {
    "Term": ("raft_term", "Current term."),
    "CommitIndex": ("raft_commit_index", "Highest committed entry this node knows of."),
    "LastIndex": ("raft_last_index", "Last entry of this node's log."),
    "DurableIndex": ("raft_durable_index", "Everything up to this entry is on this node's disk."),
    "Leader": ("raft_leader_id", "The leader, as this node knows it; 0: none."),
    "DiskFull": ("disk_full", "1 if this node's disk has no space for posts."),
}
_MEMBER_GAUGES = {
    "MatchIndex": ("raft_member_match_index", "Last entry on that member's disk, as the leader knows it."),
    "Lag": ("raft_member_lag_entries", "Entries that member is behind the leader."),
    "Connected": ("raft_member_connected", "1 if this node is connected to that member."),
    "LastContactMs": ("raft_member_last_contact_milliseconds", "Time since that member last answered the leader."),
}
_LOG_GAUGES = {
    "Bytes": ("log_bytes", "Size of the log's files."),
    "Segments": ("log_segments", "Files the log consists of."),
}
_STORE_GAUGES = {
    "SnapshotIndex": ("store_snapshot_index", "Last entry of the newest snapshot; 0: there is none."),
    "Lag": ("store_lag_entries", "Committed entries that the maintenance thread has not applied yet."),
    "SearchLag": ("store_search_lag_entries", "Committed entries without a term index. Searches scan them."),
    "LiveBytes": ("store_live_bytes", "Size of all messages in the log."),
    "RetiredBytes": ("store_retired_bytes", "Size of files that are kept only until --delete-grace ends."),
    "TableBytes": ("store_table_bytes", "Size of the files of the table: edits, reactions, threads and the like."),
    "VacuumBacklog": ("store_vacuum_backlog", "Rooms and accounts whose removed rows are still in the table."),
    "DamagedFiles": (
        "store_damaged_files",
        "Files of the log, snapshots and table that are damaged and not repaired yet.",
    ),
}
_DISK_GAUGES = {
    "DiskFree": ("disk_free_bytes", "Free space on the file system of the data directory."),
    "DiskSize": ("disk_size_bytes", "Size of that file system, without what is reserved for root."),
}
_FILE_GAUGES = {
    "Count": ("files", "Different files that messages show."),
    "Bytes": ("files_bytes", "Size of the files that messages show."),
    "Missing": ("files_missing", "Files that this node lacks, and tries to fetch."),
    "Gone": ("files_gone", "Missing files that no member has."),
    "Unused": ("files_unused", "Files on this node that wait for their post, or for deletion."),
}
_BUCKET_COUNTERS = {
    "FetchedBytes": ("bucket_fetched_bytes", "Bytes that this node has read from the bucket."),
    "CopiedBytes": ("bucket_copied_bytes", "Bytes that this node has written to the bucket, as the leader."),
    "Failures": ("bucket_failures", "Requests to the bucket that have failed."),
}
_RAFT_COUNTERS = {
    "turns": "Turns of the Raft process's loop.",
    "batches": "Batches appended to the log.",
    "syncs": "Times the log was made durable.",
    "peer_bytes_sent": "Bytes sent to other members.",
    "peer_frames_dropped": "Frames dropped because a member did not read.",
    "snapshots": "Snapshots written.",
    "segment_indexes": "Indexes of sealed segments written.",
    "compactions": "Times sealed segments were rewritten without removed messages.",
    "table_merges": "Times files of the table were merged.",
    "reclaimed_bytes": "Bytes freed by rewriting and dropping segments, at once or after --delete-grace.",
    "retention_plans": "Retention plans that this node proposed as the leader.",
    "store_failures": "Times the maintenance thread postponed work after a read or write error.",
    "repairs": "Damaged files that were repaired or replaced without a restart.",
    "repair_bytes": "Bytes received from other members for these repairs.",
    "scrubbed_bytes": "Bytes that the weekly scrub has read and checked.",
    "keys_forgotten_early": "Idempotency keys forgotten before their 24 h, because there were too many newer ones.",
}


def render(
    status: Mapping[str, Any] | None,
    counters: Mapping[str, float],
    state: ChatState,
    vitals: Mapping[str, Any],
    health: HealthGauges | None,
) -> bytes:
    """`status`: the Raft process's report (`GET /raft`), None if it does not answer. `counters`: its counters, and the
    sums over all workers. `vitals`: see `resource_gauges.py`. Adds the `process_*` metrics."""
    registry = CollectorRegistry()
    registry.register(_NodeCollector(status, counters, state))
    registry.register(_VitalsCollector(vitals))
    if health is not None:
        registry.register(_HealthCollector(health))
    registry.register(NodeProcesses(os.getppid()))
    return generate_latest(registry)


def every() -> Iterable[Metric]:
    """Every `raftchat_*` metric, for the generated reference."""
    status: dict[str, Any] = {
        **dict.fromkeys(_RAFT_GAUGES, 0),
        "ID": 1,
        "Members": [{"ID": 1, **dict.fromkeys(_MEMBER_GAUGES, 0), "Bucket": {}}],
        "Store": dict.fromkeys(_STORE_GAUGES, 0),
        "Files": dict.fromkeys(_FILE_GAUGES, 0),
    }
    yield from _NodeCollector(status, dict.fromkeys(_RAFT_COUNTERS, 0), ChatState()).collect()
    yield from _VitalsCollector({**dict.fromkeys(_DISK_GAUGES, 0), "Expiry": {"tls-cert": 0}}).collect()
    yield from _HealthCollector(HealthGauges("ok", 0, {"member_down": 0}, {1: 0})).collect()


class _HealthCollector(Collector):
    def __init__(self, health: HealthGauges) -> None:
        self._health = health

    def collect(self) -> Iterable[Metric]:
        verdict, survives, problems, backups_ms = self._health
        level = ("ok", "warning", "critical").index(verdict)
        yield _gauge("health", "The verdict of GET /team/health. 0: ok, 1: warning, 2: critical.", level)
        yield _gauge("health_survives", "How many more voters may fail.", survives)
        yield from _labelled("health_problems", "The cluster's problems with that code.", "code", problems)
        times_s = {node: time_ms / 1000 for node, time_ms in backups_ms.items()}
        yield from _labelled(
            "backup_timestamp_seconds", "When that member's last good backup ended.", "member", times_s
        )


class _VitalsCollector(Collector):
    def __init__(self, vitals: Mapping[str, Any]) -> None:
        self._vitals = vitals

    def collect(self) -> Iterable[Metric]:
        for key, (name, text) in _DISK_GAUGES.items():
            if key in self._vitals:
                yield _gauge(name, text, self._vitals[key])
        text = "When the certificate in use expires: that of tls-cert, peer-cert or peer-ca."
        yield from _labelled("certificate_expiry_timestamp_seconds", text, "option", self._vitals.get("Expiry", {}))


class _NodeCollector(Collector):
    def __init__(self, status: Mapping[str, Any] | None, counters: Mapping[str, float], state: ChatState) -> None:
        self._status = status
        self._counters = counters
        self._state = state

    def collect(self) -> Iterable[Metric]:
        yield _gauge("rooms", "Rooms, including those that retention has emptied.", len(self._state.rooms))
        yield _gauge("messages", "Messages in all rooms.", self._state.rooms.message_count)
        yield _gauge("messages_bytes", "Size of all messages in the log.", self._state.rooms.size_bytes)
        yield _gauge("applied_index", "Last entry applied by the worker that answers.", self._state.applied_index)
        yield _gauge("raft_up", "1 if this node's Raft process answers.", int(self._status is not None))
        if self._status is not None:
            yield from self._raft(self._status)
        yield from self._counted()

    def _raft(self, status: Mapping[str, Any]) -> Iterator[Metric]:
        for key, (name, text) in _RAFT_GAUGES.items():
            if isinstance(status.get(key), int):
                yield _gauge(name, text, status[key])
        yield _gauge("raft_is_leader", "1 on the leader.", int(status.get("Role") == "leader"))
        for key, (name, text) in _MEMBER_GAUGES.items():
            known = [member for member in status.get("Members", ()) if isinstance(member.get(key), int | float)]
            yield from _labelled(name, text, "member", {member["ID"]: member[key] for member in known})
        for key, (name, text) in _LOG_GAUGES.items():
            yield _gauge(name, text, status.get("Log", {}).get(key, 0))
        for key, (name, text) in _STORE_GAUGES.items():
            if key in status.get("Store", {}):
                yield _gauge(name, text, status["Store"][key])
        for key, (name, text) in _FILE_GAUGES.items():
            if status.get("Files", {}).get(key) is not None:
                yield _gauge(name, text, status["Files"][key])
        for member in status.get("Members", ()):
            if member["ID"] == status.get("ID") and "Bucket" in member:
                yield from self._bucket(member["Bucket"])

    def _bucket(self, own: Mapping[str, Any]) -> Iterator[Metric]:
        files = self._state.files
        count, size_bytes = files.waiting_for_bucket
        yield _gauge("bucket_files", "With `--files-bucket`: files that the bucket has.", files.objects.count)
        yield _gauge("bucket_bytes", "Size of the files that the bucket has.", files.objects.size_bytes)
        yield _gauge("bucket_waiting_files", "Files yet to be copied into the bucket, including lost ones.", count)
        yield _gauge("bucket_waiting_bytes", "Size of the files that are yet to be copied.", size_bytes)
        yield _gauge("bucket_cache_bytes", "Size of the bucket's files on this node's disk.", own.get("CacheBytes", 0))
        for key, (name, text) in _BUCKET_COUNTERS.items():
            yield CounterMetricFamily(f"raftchat_{name}", text, value=own.get(key, 0))

    def _counted(self) -> Iterator[Metric]:
        counters = self._counters
        for name, text in _RAFT_COUNTERS.items():
            if name in counters:
                yield CounterMetricFamily(f"raftchat_{name}", text, value=counters[name])
        for name, text in COUNTERS.items():
            yield CounterMetricFamily(f"raftchat_{name}", text, value=counters.get(name, 0))
        for name, text in GAUGES.items():
            yield _gauge(name, text, counters.get(name, 0))
        buckets: list[tuple[str, float]] = []
        total = 0.0
        for number, bound in enumerate([*(str(bound) for bound in SECONDS_BOUNDS), "+Inf"]):
            total += counters.get(f"post_seconds_bucket_{number}", 0)
            buckets.append((bound, total))
        yield HistogramMetricFamily(
            "raftchat_post_seconds",
            "Seconds from a post's request to its 201.",
            buckets=buckets,
            sum_value=counters.get("post_seconds_sum", 0),
        )


def _labelled(name: str, text: str, label: str, values: Mapping[Any, float]) -> Iterator[Metric]:
    """Nothing if there are no values."""
    if values:
        family = GaugeMetricFamily(f"raftchat_{name}", text, labels=[label])
        for key, value in values.items():
            family.add_metric([str(key)], value)
        yield family


def _gauge(name: str, text: str, value: float) -> Metric:
    return GaugeMetricFamily(f"raftchat_{name}", text, value=value)
