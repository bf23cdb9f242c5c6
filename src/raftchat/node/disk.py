"""Flushes the log and the hard state in background threads, one write at a time, so that iterations continue.

Most writes flush only the log. They run in a thread that never takes the GIL (`_log.SyncThread`), because passing the
GIL back and forth costs more than the rest of a sync. A failed write is fatal: the state of the disk is unknown, and a
retry may falsely succeed (docs/dev/log-format.md, assumption 5).
"""

from __future__ import annotations

import threading
from collections.abc import Callable
from queue import SimpleQueue

from raftchat._log import Log, SyncPoint, SyncThread
from raftchat.datadir.hard_state import HardStateFile
from raftchat.maintenance.io_throttle import FlushTimes
from raftchat.raft import HardState, Persisted


class Disk:
    """`on_persisted` and `on_failed` are called in the thread that called `start`, by way of `call_soon`."""

    def __init__(
        self,
        log: Log,
        hard_state_file: HardStateFile,
        call_soon: Callable[..., object],
        on_persisted: Callable[[Persisted], None],
        on_failed: Callable[[Exception], None],
        syncs: SyncThread,
        add_reader: Callable[[int, Callable[[], None]], object],
        flushes: FlushTimes | None = None,
    ) -> None:
        """`call_soon(function, *arguments)` may be called from any thread: `loop.call_soon_threadsafe`.

        `add_reader(fd, function)`: `loop.add_reader`. `flushes` is told how long each write takes.
        """
        self.busy = False
        self._flushes = flushes or FlushTimes()
        self._log = log
        self._file = hard_state_file
        self._call_soon = call_soon
        self._on_persisted = on_persisted
        self._on_failed = on_failed
        self._written: HardState | None = None
        self._work: SimpleQueue[tuple[HardState, SyncPoint] | None] = SimpleQueue()
        self._syncs = syncs
        self._closed = False
        self._threads = [
            threading.Thread(target=self._run, name="disk", daemon=True),
            threading.Thread(target=syncs.run, name="sync", daemon=True),
        ]
        for thread in self._threads:
            thread.start()
        add_reader(syncs.fileno(), self._synced)

    def start(self, hard_state: HardState | None) -> None:
        """Write the hard state, if any, and everything that is in the log now."""
        assert not self.busy, "one write at a time"
        self.busy = True
        self._flushes.began()
        try:
            point = self._log.begin_sync()
        except OSError as error:
            # A short iteration runs inside `data_received`, where uvloop mistakes an OSError for a broken connection.
            self._on_failed(error)
            return
        if hard_state is None:
            self._syncs.start(point)
        else:
            self._work.put((hard_state, point))

    def close(self) -> None:
        """Wait for the write in flight, and end the threads. What was written is not reported any more."""
        self._closed = True
        self._work.put(None)
        self._syncs.stop()
        for thread in self._threads:
            thread.join()

    def _run(self) -> None:
        while (work := self._work.get()) is not None:
            hard_state, point = work
            try:
                self._file.write(hard_state.term, hard_state.vote, hard_state.commit)
                point.wait()
            except Exception as error:
                # Report every error: a leader whose disk thread died silently would never commit again.
                self._call_soon(self._on_failed, error)
                return
            self._call_soon(self._done, hard_state, point)

    def _synced(self) -> None:
        if self._closed:
            return
        try:
            point = self._syncs.end()
        except Exception as error:
            self._closed = True
            self._on_failed(error)
        else:
            self._done(None, point)

    def _done(self, hard_state: HardState | None, point: SyncPoint) -> None:
        self.busy = False
        self._flushes.ended()
        self._log.end_sync(point)
        if hard_state is not None:
            self._written = hard_state
        self._on_persisted(Persisted(self._written, point.last_index, point.generation))
