"""A fake Raft process for a worker: it answers as the test says, over a real socket pair and with a real log."""

from __future__ import annotations

import asyncio
import itertools
import json
import os
from pathlib import Path
from typing import Any, cast

from raftchat import _log
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.messages.keys import Keys
from raftchat.config import FEATURE_LEVEL, Config
from raftchat.ipc import frames
from raftchat.ipc.frames import Accepted, FrameType, Hello, Leader, Refusal, decode_propose_keyed
from raftchat.ipc.membership_requests import DONE, Change, ChangeResult
from raftchat.node.idempotency_keys import KeyTable

TIME_MS = 1_700_000_000_123


class FakeRaft(asyncio.Protocol):
    """Its switches may be set from any thread; everything else is called in the loop (`Worker.call`)."""

    def __init__(self, directory: Path, segment_size_bytes: int = 1 << 20, first: bytes = b"") -> None:
        """`first`: the record that the log begins with, in place of a raise to the current feature level."""
        directory.mkdir(exist_ok=True)
        self.log = _log.Log(
            str(directory),
            new_segment_id=itertools.count(7_000_000).__next__,
            segment_size_bytes=segment_size_bytes,
        )
        self.directory = directory
        self.term = 1
        self.time_ms = TIME_MS
        """What proposals are stamped with."""
        # So a message's ID is at least 2.
        self.log.append(first or _log.pack(*raise_level(FEATURE_LEVEL)), self.term, TIME_MS)
        self.committed = 0
        self.refuse: Refusal | None = None
        self.known: Accepted | None = None
        """How every proposal is answered, with its batch number, as if it was posted before."""
        self.keys: KeyTable | None = None
        """What a leader knows of idempotency keys; None: nothing."""
        self.one_by_one = False
        """Batches of more than one record are to come again."""
        self.answer_proposals = True
        self.commit_at_once = True
        self.answer_reads = True
        self.unanswered_reads: list[int] = []
        """Their contexts."""
        self.answer_status = True
        self.clock: dict[str, Any] = {}
        """What the leader doubts of its clock, as in `TrustedTime.as_status`."""
        self.leaderless_reads = False
        self.changes: list[Change] = []
        self.ended: ChangeResult | None = DONE
        """How changes of the members end; None: they are not answered."""
        self.attempts: list[tuple[bytes, bytes, bool]] = []
        """Who tried a password: digests of name and address, and whether it is near."""
        self.right: list[tuple[bytes, bytes, bool]] = []
        """Whose was right."""
        self.attempt_wait_ms: int | None = 0
        """How they are answered; None: not at all."""
        self.counters: dict[str, Any] = {}
        self.member: dict[str, Any] = {}
        """What else the leader tells of itself."""
        self.disk_full = False
        self.serving = 0
        self.suspects: list[str] = []
        self.faults: list[str] = []
        """The summaries of the internal errors that the worker has reported."""
        self.proposals: list[int] = []
        """Records in each PROPOSE."""
        self.reads = 0
        self.cluster_id = ""
        self.snapshot: str | None = None
        """Path of the one that a worker is told to begin from."""
        self._announced: set[tuple[int, int]] = set()
        self._indexed: set[int] = set()
        self._reader = frames.FrameReader(1 << 22)
        self.transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast("asyncio.Transport", transport)

    def hello(self, committed: int | None = None) -> None:
        """What the Raft process says first."""
        self.send(frames.encode_hello(Hello(str(self.directory), 1, 1, self.cluster_id, self.snapshot)))
        self._announced.clear()
        self.announce()
        for segment in self.log.segments():
            if segment.sequence in self._indexed:
                self.send(frames.encode_indexed(segment.sequence))
        self.lead()
        self.commit(self.log.last_index if committed is None else committed)

    def lead(self, node_id: int = 1, *, ready: bool = True, behind: bool = False) -> None:
        self.send(frames.encode_leader(Leader(node_id, self.term, ready, behind)))

    def announce(self) -> None:
        for segment in self.log.segments():
            name = (segment.sequence, segment.revision)
            if name not in self._announced:
                self._announced.add(name)
                self.send(frames.encode_segment(segment.sequence, segment.base_index, segment.revision))

    def indexed(self, sequence: int) -> None:
        self._indexed.add(sequence)
        self.send(frames.encode_indexed(sequence))

    def append(self, records: bytes, time_ms: int = TIME_MS) -> tuple[int, int]:
        found = self.log.append(records, self.term, time_ms)
        self.announce()
        return found

    def commit(self, index: int | None = None) -> None:
        self.committed = self.log.last_index if index is None else index
        self.send(frames.encode_commit(self.committed))

    def post(self, room: str, *texts: str, user: str = "u") -> None:
        """As if another worker had posted."""
        for text in texts:
            self.append(record(room, text, user))
        self.commit()

    def overwrite(self, last_index: int, records: bytes) -> None:
        """A new leader cuts this log's tail and puts its own entries there."""
        self.log.truncate_suffix(last_index)
        self.announce()
        self.term += 1
        self.append(records)
        self.commit()

    def data_received(self, data: bytes) -> None:
        for kind, body in self._reader.feed(data):
            if kind == FrameType.PROPOSE:
                self._propose(*frames.decode_propose(body))
            elif kind == FrameType.PROPOSE_KEYED:
                batch, records, others = decode_propose_keyed(body)
                if self.keys is not None:
                    records = memoryview(self.keys.in_known_form(records, others))
                self._propose(batch, records)
            elif kind == FrameType.PROPOSE_NEXT:
                self._propose_next(*frames.decode_numbered(body))
            elif kind == FrameType.FIND_POST:
                context, meta, other = frames.decode_find_post(body)
                found = None if self.keys is None else self.keys.find_post(meta, other)
                self.send(frames.encode_status_is(context, json.dumps(found).encode()))
            elif kind == FrameType.READ:
                self._read(frames.decode_u64(body))
            elif kind in (FrameType.STATUS, FrameType.VIEW):
                if self.answer_status:
                    self.send(frames.encode_status_is(frames.decode_u64(body), json.dumps(self.status()).encode()))
            elif kind == FrameType.COUNTERS:
                self.counters = frames.decode_counters(body)
            elif kind == FrameType.CHANGE:
                context, change = frames.decode_change(body)
                self.changes.append(change)
                if self.ended is not None:
                    self.send(frames.encode_changed(context, self.ended))
            elif kind == FrameType.ATTEMPT:
                self.attempts.append(frames.decode_attempt(body)[1:])
                if self.attempt_wait_ms is not None:
                    self.send(frames.encode_attempted(frames.decode_attempt(body)[0], self.attempt_wait_ms))
            elif kind == FrameType.RIGHT:
                self.right.append(frames.decode_attempt(body)[1:])
            elif kind == FrameType.SIGNAL:
                self.send(frames.encode_signal(frames.decode_signal(body)[1]))
            elif kind == FrameType.SUSPECT:
                self.suspects.append(os.fsdecode(bytes(body)))
            elif kind == FrameType.FAULT:
                self.faults.append(bytes(body).decode())
                self.member["InternalError"] = {"Summary": self.faults[-1], "AgoMs": 0}
            elif kind == FrameType.SERVING:
                self.serving += 1

    def _read(self, context: int) -> None:
        self.reads += 1
        if self.answer_reads:
            self.send(frames.encode_read_at(context, 0 if self.leaderless_reads else self.committed))
        else:
            self.unanswered_reads.append(context)

    def _propose_next(self, last_index: int, body: memoryview) -> None:
        batch, records, others = decode_propose_keyed(body)
        is_new = self.known is None and (self.keys is None or self.keys.are_new(records, others))
        if last_index == self.log.last_index and is_new and not self.leaderless_reads:
            self._propose(batch, records)
        else:
            self.send(frames.encode_refused(batch, Refusal.OVERLOADED))

    def _propose(self, batch: int, records: memoryview) -> None:
        self.proposals.append(_log.check_unstamped(records, 256 * 1024))
        if not self.answer_proposals:
            return
        if self.one_by_one and self.proposals[-1] > 1:
            self.send(frames.encode_refused(batch, Refusal.ONE_BY_ONE))
            return
        if self.known is not None:
            self.send(frames.encode_accepted(self.known._replace(batch=batch)))
            return
        if self.refuse is not None:
            self.send(frames.encode_refused(batch, self.refuse))
            return
        if self.keys is not None and (known := self.keys.find_repeat(records)):
            if isinstance(known, Accepted):
                self.send(frames.encode_accepted(known._replace(batch=batch)))
            else:
                self.send(frames.encode_refused(batch, known))
            return
        first, _ = self.append(bytes(records), self.time_ms)
        self.send(frames.encode_accepted(Accepted(batch, first, self.term, self.time_ms)))
        if self.commit_at_once:
            self.commit()

    def know_keys(self) -> None:
        """Answer posts under keys as a leader does, from the log."""
        config = Config()
        self.keys = KeyTable(
            config,
            Keys(config),
            0,
            self.log,  # type: ignore[arg-type]
            _log.keyed,
            lambda: self.committed,
        )

    def end_reads(self, index: int) -> None:
        """Answer those that wait. 0: there is no leader."""
        for context in self.unanswered_reads:
            self.send(frames.encode_read_at(context, index))
        self.unanswered_reads.clear()

    def status(self) -> dict[str, Any]:
        return {
            "ID": 1,
            "Role": "leader",
            "Term": self.term,
            "Leader": 1,
            "CommitIndex": self.committed,
            "LastIndex": self.log.last_index,
            "DiskFull": self.disk_full,
            "Clock": {"NowMs": self.time_ms} | self.clock,
            "Members": [{"ID": 1, "Role": "voter", "MatchIndex": self.log.last_index, **self.member}],
            "Counters": {"turns": 11, "batches": 12, "syncs": 13, "peer_bytes_sent": 14, "peer_frames_dropped": 15}
            | self.counters,
        }

    def send(self, frame: bytes) -> None:
        if self.transport is not None:
            self.transport.write(frame)

    def connection_lost(self, exc: Exception | None) -> None:
        self.transport = None


def record(room: str, text: str, user: str = "u") -> bytes:
    value = json.dumps({"User": user, "Message": text}, ensure_ascii=False, separators=(",", ":"))[1:-1]
    return _log.pack(_log.KIND_POST, room.encode(), value.encode())
