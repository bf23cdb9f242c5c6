"""A simulated client that searches on a random node, page by page, and compares with a scan of the committed history.

It runs the real search over the node's segments, with the real indexes. The indexes are kept in memory, lag behind, and
are sometimes torn. They survive crashes and rolled-back disks. Searching never changes the course of a run.
"""

from __future__ import annotations

from contextlib import AbstractContextManager, nullcontext
from random import Random
from typing import TYPE_CHECKING

import orjson

from raftchat._log import Mapped
from raftchat.chat.commands import KIND_DELETE, KIND_EDIT, KIND_POST
from raftchat.chat.principals import copied_version
from raftchat.chat.state import ChatState
from raftchat.search.find import Search
from raftchat.search.index_file import IndexFile
from raftchat.search.indexer import next_run
from raftchat.search.query import parse

from .client import Client

if TYPE_CHECKING:
    from .node import SimNode
    from .simulation import Simulation

_SEARCHES = 5
"""While the faults last, on average."""


class Searcher(Client):
    def __init__(self, simulation: Simulation, random: Random) -> None:
        super().__init__(simulation, random, simulation.plan.heal_us // _SEARCHES)
        self.wrong: list[str] = []
        """Reported at the end: if the log itself is wrong, the checkers say better why."""
        self._indexes: dict[tuple[int, str], bytes] = {}

    def start(self) -> None:
        self._later(self._act)

    def _act(self) -> None:
        if not self._simulation.clients.open:
            return
        # Maintenance learns of the segments in its first round.
        if nodes := [node for node in self._simulation.up() if node.maintenance.reader.mapped(2**62)]:
            node = self._random.choice(nodes)
            try:
                self._compare(node)
            except Exception as error:
                self.wrong.append(f"a search on node {node.id} fails: {error!r}")
        self._later(self._act)

    def _compare(self, node: SimNode) -> None:
        random, state = self._random, node.maintenance.state
        digit, hidden = random.randint(1, 9), b"room-%d" % random.randrange(4)
        query, wanted, unwanted = random.choice(
            (
                (f"{digit}*", f" {digit}", None),
                ('"ipsum lorem"', " ipsum lorem ", None),
                ("l* -ipsum", " l", " ipsum "),
            )
        )
        expected = [
            number
            for number, words in reversed(self._scan(state, hidden).items())
            if wanted in words and not (unwanted and unwanted in words)
        ]
        found: list[int] = []
        limit = len(expected) // 2 + 1
        for _ in range(2):
            search = Search(
                node.maintenance.reader,
                state,
                parse(query, state),
                hidden.__ne__,
                before=found[-1] if found else 2**62,
                limit=limit,
                index_of=lambda segment: self._index(node, segment),
            )
            list(search.steps())
            found += [one.id for one in search.found()]
        if found != expected:
            self.wrong.append(f"node {node.id} finds {found} for {query}, a plain scan {expected}")
        reached = self._simulation.trace.reached
        reached["search: found"] += len(found)
        reached["search: found as edited"] += sum(state.changes.of(number) is not None for number in found)

    def _index(self, node: SimNode, segment: Mapped) -> AbstractContextManager[IndexFile]:
        random, data = self._random, self._indexes.get((node.id, segment.path), b"")
        if random.random() < 0.4:
            runs = IndexFile.of_bytes(data).runs(segment)
            position, run = next_run(segment, runs, random.randint(500, 4000), may_be_short=True)
            data = data[:position] + (run[: len(run) // 2] if random.random() < 0.1 else run)
            self._indexes[node.id, segment.path] = data
        return nullcontext(IndexFile.of_bytes(data))

    def _scan(self, state: ChatState, hidden: bytes) -> dict[int, str]:
        """The words of each message that the searcher may read, between spaces."""
        texts: dict[int, str] = {}
        for entry in self._simulation.committed.entries[: state.applied_index + 1]:
            if entry is not None and entry.kind == KIND_POST and copied_version(entry):
                texts.pop(state.changes.message_changed_by(entry.index) or 0, None)
            if entry is None or entry.key == hidden or (room := state.room(entry.key)) is None:
                continue
            # What a room's settings refuse is for `checkers/messages.py` to judge.
            is_idle_edit = entry.kind == KIND_EDIT and state.changes.message_changed_by(entry.index) is None
            if state.changes.is_void(entry.index) or (is_idle_edit and self._simulation.plan.marks):
                continue
            if entry.kind == KIND_POST and entry.index >= room.floor:
                texts[entry.index] = orjson.loads(b"{%b}" % entry.value)["Message"]
            elif entry.kind == KIND_DELETE:
                texts.pop(orjson.loads(entry.value)["ID"], None)
            elif entry.kind == KIND_EDIT and (edit := orjson.loads(entry.value))["ID"] in texts:
                texts[edit["ID"]] = edit["Message"]
        return {number: f" {text.replace('.', ' ')} " for number, text in texts.items()}
