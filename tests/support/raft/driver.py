"""The Raft process's driver with a real log, and with peers and workers that the test plays."""

from __future__ import annotations

import dataclasses
import errno
from pathlib import Path
from random import Random
from typing import Any

from raftchat import _log
from raftchat.chat.messages.keys import Keys
from raftchat.config import Config
from raftchat.ipc.frames import Accepted, Leader, Refusal
from raftchat.node.driver import Driver
from raftchat.node.idempotency_keys import KeyTable
from raftchat.peers.codec import WireMessage
from raftchat.raft import HardState, Membership, Persisted, Raft, Role
from raftchat.raft.messages import AppendEntries, AppendReply, InstallSnapshot, VoteReply

CONFIG = Config(segment_size_bytes=256 * 1024 + 4096)
_NOT_STATE = ("config", "log", "random", "pack_membership")


class LogThatMayBeFull:
    """The real log, until the test fills the disk."""

    def __init__(self, log: _log.Log) -> None:
        self._log = log
        self.full = False

    def __getattr__(self, name: str) -> Any:
        return getattr(self._log, name)

    def append(self, *arguments: Any) -> tuple[int, int]:
        if self.full:
            raise OSError(errno.ENOSPC, "No space left on device")
        return self._log.append(*arguments)

    def prepare(self) -> None:
        if self.full:
            raise OSError(errno.ENOSPC, "No space left on device")
        self._log.prepare()

    def append_batch(self, *arguments: Any) -> None:
        if self.full:
            raise OSError(errno.ENOSPC, "No space left on device")
        self._log.append_batch(*arguments)


class Node:
    """A driver and everything around it. `told` has what workers were told, in order, whoever they are."""

    def __init__(
        self,
        directory: Path,
        voters: int,
        recovering: IncarnationStore | None = None,
        node_id: int = 1,
        config: Config = CONFIG,
        on_short_iteration: Any = None,
    ) -> None:
        self.log = LogThatMayBeFull(
            _log.Log(
                str(directory),
                new_segment_id=iter(range(1, 999)).__next__,
                segment_size_bytes=config.segment_size_bytes,
            )
        )
        self.raft = Raft(
            config,
            node_id,
            self.log,  # type: ignore[arg-type]
            HardState(),
            [(0, Membership({n: f"http://n{n}" for n in range(1, voters + 1)}))],
            Random(node_id),
            noop=_log.pack(_log.KIND_NOOP, b"", b""),
            pack_membership=lambda m: _log.pack(_log.KIND_MEMBERSHIP, b"", m),
            incarnation=7,
            recovering=recovering is not None,
        )
        self.told: list[Any] = []
        self.sent: list[tuple[int, WireMessage]] = []
        self.wanted: list[InstallSnapshot | None] = []
        self.reachable = True
        self.writing: list[tuple[HardState | None, Any]] = []
        self.written: HardState | None = None
        self.now_ms = 0.0
        self.driver = Driver(
            config,
            node_id,
            self.raft,
            self.log,  # type: ignore[arg-type]
            self,
            self,
            self,
            self,
            _log.check_unstamped,
            keys=KeyTable(config, Keys(config), 0, self.log, _log.keyed, lambda: self.raft.commit_index),  # type: ignore[arg-type]
            incarnations=recovering,
            on_short_iteration=on_short_iteration,
        )

    # Disk

    @property
    def busy(self) -> bool:
        return bool(self.writing)

    def start(self, hard_state: HardState | None) -> None:
        assert not self.writing
        self.writing.append((hard_state, self.log.begin_sync()))

    def write(self, now_ms: float | None = None) -> bool:
        """The write in flight is done. `now_ms` and the result are those of `Driver.persisted`."""
        hard_state, point = self.writing.pop()
        point.wait()
        self.log.end_sync(point)
        self.written = hard_state or self.written
        persisted = Persisted(self.written, point.last_index, point.generation)
        return (now_ms is None or not self.driver.short.step(persisted, now_ms)) and self.driver.persisted(
            persisted, now_ms
        )

    # Network

    def send(self, to: int, message: WireMessage) -> bool:
        if self.reachable:
            self.sent.append((to, message))
        return self.reachable

    def connected(self, peer: int) -> bool:
        return self.reachable

    def flush(self) -> None: ...
    def refresh(self) -> None: ...

    # Snapshots

    def want(self, snapshot: InstallSnapshot | None) -> None:
        self.wanted.append(snapshot)

    # Clients, and one of them

    def segments_changed(self) -> None:
        self.told.append("segments")

    def commit(self, index: int) -> None:
        self.told.append(("commit", index))

    def leader(self, leader: Leader) -> None:
        self.told.append(leader)

    def accepted(self, accepted: Accepted) -> None:
        self.told.append(accepted)

    def refused(self, batch: int, reason: Refusal) -> None:
        self.told.append((batch, reason))

    def read_at(self, context: int, index: int) -> None:
        self.told.append(("read", context, index))

    def changed(self, context: int, result: Any) -> None:
        self.told.append(("changed", context, result))

    # Time

    def iterate(self, ms: float = 0.0) -> None:
        self.now_ms += ms
        self.driver.iterate(self.now_ms, 1_000_000 + int(self.now_ms))

    def settle(self) -> None:
        """Iterate until nothing is written or due at once any more."""
        for _ in range(20):
            self.iterate()
            if not self.writing:
                return
            self.write()
        raise AssertionError("never comes to rest")

    def lead(self) -> None:
        """Win an election against voters that say yes."""
        self.iterate(2 * CONFIG.election_timeout_ms)
        for _ in range(2):
            self.settle()
            for to, message in self.sent:
                if hasattr(message, "pre"):
                    self.driver.receive(to, VoteReply(to, message.term, True, message.pre))
            self.sent.clear()
        self.settle()
        assert self.raft.role is Role.LEADER
        self.told.clear()

    def follow(self, term: int = 1) -> None:
        """Hear of node 2 as the leader. `sent` has that it is asked how far it is."""
        self.driver.receive(2, AppendEntries(2, term, 0, 0, 0))
        self.settle()
        self.told.clear()


def post(text: str = "hello") -> bytes:
    return _log.pack(16, b"general", text.encode())


class IncarnationStore:
    """What the directory and the other members say."""

    def __init__(self) -> None:
        self.new_cluster = False
        self.writable = True
        self.ended = 0

    def is_new_cluster(self) -> bool:
        return self.new_cluster

    def end_recovery(self) -> bool:
        self.ended += self.writable
        return self.writable

    def begin_incarnation(self) -> int:
        return 8 if self.writable else 0


def lead_with_two_followers(node: Node) -> None:
    """Both hold the no-op, and have answered the read by which it knows that it is ready."""
    node.lead()
    for _ in range(2):
        for follower in (2, 3):
            node.driver.receive(follower, AppendReply(follower, 1, True, 1, node.raft._s.lead.round))  # type: ignore[union-attr]
        node.settle()
    assert node.driver.caught_up
    node.sent.clear()
    node.told.clear()


def plain(value):
    """The state of a core as values that can be compared."""
    if dataclasses.is_dataclass(value):
        return {f.name: plain(getattr(value, f.name)) for f in dataclasses.fields(value) if f.name not in _NOT_STATE}
    return {key: plain(each) for key, each in value.items()} if isinstance(value, dict) else value
