"""Watches whether the bucket works for this node: reads its marker regularly, and remembers what has failed."""

from __future__ import annotations

import logging
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any

import msgspec

from raftchat.bucket.faults import BucketFailed
from raftchat.bucket.objects import BucketObjects
from raftchat.chat.files.marker import OUTDATED_HEARTBEATS, Marker
from raftchat.config import Config
from raftchat.ipc import heap
from raftchat.ipc.bucket_requests import REMEDIES

log = logging.getLogger(__name__)

_READING_MARKER = "marker"
_RETRY_MAX_S = 5.0
_FAULT_HEARTBEATS = 4
"""A request that is not tried again counts as failing for this long. That is too short for a notice."""
_VERSIONS_HEARTBEATS = 60


class BucketWatch:
    """Thread-safe."""

    def __init__(self, config: Config, objects: BucketObjects, on_change: Callable[[], None]) -> None:
        """`on_change` is called when the marker names another team, or can be read again after a failure."""
        self.marker: Marker | None = None
        """The marker that was last read or written."""
        self.renewed_ms = 0
        """The last renewal that the log records. 0: none, so the owner renews the marker at each heartbeat."""
        self._is_current = False
        """Whether the marker that was last read had the renewal that the log records."""
        self._objects = objects
        self._on_change = on_change
        self._heartbeat_s = config.bucket_heartbeat_ms / 1000
        self._faults: dict[str, tuple[BucketFailed, float]] = {}
        """By the kind of request: its last failure, and until when that counts."""
        self._logged = ""
        self._failures = 0
        self._changed_s = self._read_s = 0.0
        """When the marker was first and last seen as it is now."""
        self._versions_due_s = 0.0
        self._supports_versions = True
        self._lock = threading.Lock()
        self._is_due = threading.Event()

    def start(self) -> None:
        threading.Thread(target=self._run, name="bucket watch", daemon=True).start()

    def _run(self) -> None:
        while True:
            self._is_due.clear()
            with suppress(BucketFailed):
                self.read_marker()
            heap.trim()  # The threads of transfers would keep their buffers.
            time.sleep(pause_s := min(_RETRY_MAX_S, self._heartbeat_s))
            if not (self.is_down or self._is_unrenewed):
                self._is_due.wait(self._heartbeat_s - pause_s)

    @property
    def is_down(self) -> bool:
        """Whether the last read of the marker failed. Readers then do not wait for the bucket."""
        return _READING_MARKER in self._faults

    @property
    def _is_unrenewed(self) -> bool:
        is_behind = bool(self.marker and self.marker.team) and not self._is_current
        return is_behind and self._read_s - self._changed_s > OUTDATED_HEARTBEATS * self._heartbeat_s

    def read_marker(self) -> Marker:
        """Raises BucketFailed."""
        was_down, renewed_ms = self.is_down, self.renewed_ms
        with self.trying(_READING_MARKER):
            marker = self._objects.markers.latest()
            self._is_current = 0 < renewed_ms <= marker.time_ms
            has_other_team = self._remember(marker)
        if was_down or has_other_team:
            self._on_change()
        return marker

    def write_marker(self, marker: Marker, *, is_claim: bool) -> None:
        """Raises BucketFailed."""
        write = self._objects.markers.claim if is_claim else self._objects.markers.renew
        with self.trying("mark"):
            marker = msgspec.structs.replace(marker, is_versioned=self._has_versions())
            if write(marker) and self._supports_versions and not marker.is_versioned:
                write(marker := msgspec.structs.replace(marker, is_versioned=True))
        if self._remember(marker):
            self._on_change()

    def _remember(self, marker: Marker) -> bool:
        """Returns whether the marker names another team than the one before."""
        before, self.marker, now_s = self.marker, marker, time.monotonic()
        self._changed_s, self._read_s = self._changed_s if marker == before else now_s, now_s
        return before is None or before.team != marker.team

    def _has_versions(self) -> bool:
        """Ask the store now and then. If the keys may not list versions, what the marker says holds for good."""
        if (now_s := time.monotonic()) >= self._versions_due_s:
            self._versions_due_s = now_s + _VERSIONS_HEARTBEATS * self._heartbeat_s
            try:
                return self._objects.markers.has_versions()
            except BucketFailed as failure:
                # Garage has no versioning, but gives each object a version ID.
                if failure.fault == "unsupported":
                    self._supports_versions = False
                elif failure.fault != "denied_list":
                    self._versions_due_s = now_s
        return self._supports_versions and self.marker is not None and self.marker.is_versioned

    def look_soon(self) -> None:
        self._is_due.set()

    @contextmanager
    def trying(self, kind: str) -> Iterator[None]:
        """Note the outcome of requests. A success ends only the fault of its own kind: a full store still reads."""
        try:
            yield
        except BucketFailed as failure:
            self.note(kind, failure)
            raise
        with self._lock:
            if self._faults.pop(kind, None) and kind == _READING_MARKER:
                self._faults.clear()  # They were all of the outage that has just ended.
            self._log_change()

    def note(self, kind: str, failure: BucketFailed, heartbeats: int = _FAULT_HEARTBEATS) -> None:
        with self._lock:
            self._failures += 1
            self._faults[kind] = failure, time.monotonic() + heartbeats * self._heartbeat_s
            self._log_change()
        self.look_soon()

    def _fault(self) -> BucketFailed | None:
        now_s, faults = time.monotonic(), self._faults.copy()
        if _READING_MARKER in faults:
            return faults[_READING_MARKER][0]
        return next((failure for failure, until_s in faults.values() if until_s > now_s), None)

    def _log_change(self) -> None:
        failure = self._fault()
        if failure and failure.fault != self._logged:
            log.error("Cannot use the bucket: %s. %s", failure, REMEDIES[failure.fault].replace("`", ""))
        elif self._logged and not failure:
            log.info("The bucket works again")
        self._logged = failure.fault if failure else ""

    def status(self) -> dict[str, Any]:
        # A marker from before an outage may be long outdated.
        failure, marker = self._fault(), None if self.is_down else self.marker
        return {
            "URL": self._objects.url,
            "Failures": self._failures,
            **({"Fault": failure.fault, "Error": str(failure)} if failure else {}),
            **(msgspec.to_builtins(marker) if marker else {}),
            **({"IsUnrenewed": True} if self._is_unrenewed else {}),
        }
