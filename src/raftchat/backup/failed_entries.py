"""Replays a copy's log without the entries that cannot be applied.

A node never skips an entry, because its state would differ from that of the others. The tools may: they only read, or
they make a new cluster. An entry that raises may have changed half of the state, so the replay then starts again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import NamedTuple

from raftchat._log import LogError
from raftchat.backup.copies import Copy, RecoveryCandidate
from raftchat.chat.apply import Source, advance, leave_out
from raftchat.chat.errors import BadEntry, NewerState
from raftchat.chat.state import ChatState
from raftchat.datadir import snapshot
from raftchat.datadir.errors import StorageError
from raftchat.datadir.identity import Identity

Tolerated = tuple[type[BadEntry], ...]

FAILURES_MAX = 100
"""Each failure costs another replay."""


class TooManyFailures(StorageError):
    def __init__(self, first: BadEntry) -> None:
        super().__init__(
            f"more than {FAILURES_MAX} entries cannot be applied; the first: {first.reason}. Use the version of "
            f"raft-chat that wrote them, or restore with --up-to-entry {first.index - 1}"
        )


@dataclass(frozen=True, slots=True)
class LeftOut:
    index: int
    kind: int
    key: bytes
    time_ms: int

    def __str__(self) -> str:
        room = f" in room {self.key.decode(errors='replace')!r}" if self.key else ""
        time = datetime.fromtimestamp(self.time_ms // 1000, UTC)
        return f"entry {self.index} of kind {self.kind}{room} from {time:%Y-%m-%d %H:%M:%S} UTC"


class Replayed(NamedTuple):
    state: ChatState
    left_out: list[LeftOut]
    failures: list[BadEntry]
    """Why each was left out."""


def beside_failures[T](attempt: Callable[[set[int]], T], tolerated: Tolerated) -> tuple[T, list[BadEntry]]:
    """Repeat `attempt(indexes to leave out)` until no entry fails with one of these errors. Raises TooManyFailures."""
    failures: dict[int, BadEntry] = {}
    while True:
        try:
            return attempt(set(failures)), [failures[index] for index in sorted(failures)]
        except tolerated as failure:
            if failure.index in failures:
                raise  # Even leaving it out fails.
            if len(failures) == FAILURES_MAX:
                raise TooManyFailures(failures[min(failures)]) from failure
            # The traceback holds the state of that attempt.
            failure.__cause__ = failure.__context__ = None
            failures[failure.index] = failure.with_traceback(None)


def advance_without(
    state: ChatState, source: Source, last_index: int, without: Collection[int], advance_to: Callable[[int], object]
) -> list[LeftOut]:
    """Apply the entries up to `last_index` by `advance_to(index)`, except those `without`. Returns the ones it met."""
    left_out = []
    for index in sorted(index for index in without if state.applied_index < index <= last_index):
        if state.applied_index < index - 1:
            advance_to(index - 1)
        (entry,) = source.entries(index, index)
        leave_out(state, source, entry)
        left_out.append(LeftOut(index, entry.kind, entry.key, entry.time_ms))
    if state.applied_index < last_index:
        advance_to(last_index)
    return left_out


def replayed(copy: Copy, candidate: RecoveryCandidate, last_index: int, tolerated: Tolerated) -> Replayed:
    """The state after `last_index`. Raises like `ChatState.decode`, `advance` and `beside_failures`."""

    def attempt(without: set[int]) -> tuple[ChatState, list[LeftOut]]:
        state = ChatState.decode(*snapshot.load_state(candidate.snapshot_path)) if candidate.snapshot else ChatState()
        with candidate.tail_reader(copy.log_directory) as reader:
            return state, advance_without(
                state, reader, last_index, without, lambda index: advance(state, reader, state.applied_index + 1, index)
            )

    (state, left_out), failures = beside_failures(attempt, tolerated)
    return Replayed(state, left_out, failures)


def state_in(directory: str, own: Identity | None = None) -> ChatState | None:
    """Return the state at the end of a backup's or a node's log, or None if that cannot be read."""
    try:
        best = next((copy := Copy(directory, own)).candidates(), None)
        return None if best is None else replayed(copy, best, best.last_index, ()).state
    except OSError, ValueError, StorageError, LogError, BadEntry, NewerState:
        return None
