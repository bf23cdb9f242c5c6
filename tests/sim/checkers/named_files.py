"""Checks that each snapshot on a disk has the table's files that it names, after every start and every round.

A start, a hot copy or a transfer may take any of them.
"""

from __future__ import annotations

from .. import table_files
from ..node import SimNode
from ..simulation import Simulation
from . import Checker


class NamedFiles(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._checked: dict[int, int] = {}
        """Node → `SimDisk.name_changes` at the last check."""

    def booted(self, node: SimNode) -> None:
        self._checked.pop(node.id, None)
        self.kept(node)

    def kept(self, node: SimNode) -> None:
        disk = node.storage.disk
        if not self.simulation.plan.has_rows or self._checked.get(node.id) == disk.name_changes:
            return
        self._checked[node.id] = disk.name_changes
        for path in table_files.snapshot_paths(disk):
            for named in table_files.tables_of(disk, path):
                there = f"snapshots/{named.name}"
                if not disk.exists(there) or disk.open(there).size != named.size_bytes:
                    self.fail(f"node {node.id} lacks {named.name}, which {path} names")
