"""The chat state of a node's worker. It applies entries in batches of its own, and adopts the table's files late.

As in production, it starts from the newest snapshot and never writes a file. It takes its entries from the committed
history, because it may be further behind than the simulated grace period allows.
"""

from __future__ import annotations

from array import array
from collections.abc import Sequence
from typing import TYPE_CHECKING, cast

from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_POST
from raftchat.chat.principals import in_meta
from raftchat.chat.state import ChatState
from raftchat.datadir.snapshot import index_of
from tests.support.reference_log.log import Entry, KeyRun, pack

from . import table_files
from .plan import stream

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation


class SimReplica:
    """From one start of the node until its next crash."""

    def __init__(self, node: SimNode, simulation: Simulation) -> None:
        self.state: ChatState | None = None
        """None until the first step."""
        self._node = node
        self._entries = simulation.committed.entries
        self._reached = simulation.trace.reached
        self._see = simulation.observers
        self._random = stream(simulation.plan.seed, f"replica/{node.id}/{node.life}")
        self._step_share = self._random.choice((0.1, 0.3)) if simulation.plan.has_rows else 0.0
        self._adopted_index = 0

    def tick(self) -> None:
        """After a round of maintenance. The worker may then be behind it, or ahead."""
        if self._random.random() >= self._step_share:
            return
        node, disk = self._node, self._node.storage.disk
        paths = table_files.snapshot_paths(disk)
        if self.state is None or self._random.random() < 0.05:
            # The supervisor has replaced the worker.
            self.state = node.storage.state_of(paths[-1]) if paths else ChatState()
            self._adopted_index = self.state.applied_index
        state = self.state
        last_index = node.commit_index - self._random.choice((0, 0, 3, 10))
        if state.applied_index < last_index:
            advance(state, self, state.applied_index + 1, last_index)
        usable = [path for path in paths if self._adopted_index < index_of(path) <= state.applied_index]
        if usable:
            self._adopted_index = index_of(usable[-1])
            state.table.adopt(table_files.open_all(disk, table_files.tables_of(disk, usable[-1])), self._adopted_index)
            self._reached["table: files adopted"] += bool(state.table.runs)
            self._reached["table: files adopted below newer changes"] += bool(
                state.table.runs and state.table.memory_bytes
            )
        for see in self._see.replicated:
            see(node, state)

    # The `Source` of `advance`

    def entries(self, first_index: int, last_index: int) -> Sequence[Entry]:
        return cast("list[Entry]", self._entries[first_index : last_index + 1])

    def scan(self, first_index: int, last_index: int) -> list[KeyRun]:
        groups: dict[tuple[int, bytes], list[Entry]] = {}
        for entry in self.entries(first_index, last_index):
            groups.setdefault((entry.kind, entry.key), []).append(entry)
        return [
            KeyRun(
                kind,
                key,
                array("Q", [entry.index for entry in group]),
                sum(len(pack(kind, key, entry.value, entry.meta)) for entry in group),
                group[-1].time_ms,
                referring=tuple(one.index for one in group if kind == KIND_POST and _is_rich(one)),
                principals=[in_meta(one.meta) for one in group if kind == KIND_POST and in_meta(one.meta)],
            )
            for (kind, key), group in groups.items()
        ]


def _is_rich(post: Entry) -> bool:
    return not post.value.startswith(b'"User"')
