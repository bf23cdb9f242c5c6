"""One node for many tests in turn. Each finds it without rooms, accounts or settings, as if it were new.

Before each test, the rooms and accounts of the last one are deleted over REST. The chat state in the node's log is then
compared with that of its start. If anything else is left, or the node was stopped, a new node takes its place. So a
test may do anything to it: the worst outcome is that the next test pays for a start.
"""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any
from urllib.parse import quote

import httpx2

from raftchat._log import LogError
from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from raftchat.chat.state import ChatState
from raftchat.datadir.errors import StorageError
from tests.support.nodes.cluster import Cluster, Node, with_limits
from tests.support.plain import NO_TLS

HISTORY = {"AppliedIndex", "AppliedTime", "RemovedBelow", "RemovedRooms", "Audit", "Direct"}
"""Members of the state that cannot be undone. A test sees them as higher IDs, and as older records in the audit log."""
DELETIONS_MAX = 200
"""More take longer than a start."""


class SharedNode:
    def __init__(self, **limits: int) -> None:
        self._limits = limits
        self._launch: object = None
        self._cluster: Cluster | None = None
        self._when_new: dict[str, Any] = {}

    def take(self) -> Cluster:
        """Return a running cluster of one empty node: the same as last time if that can be emptied."""
        # The node may replace its files while they are read, or no longer answer.
        with suppress(StorageError, LogError, OSError, StopIteration, httpx2.TransportError):
            if self._cluster is not None and self._empty():
                return self._cluster
        self.close()
        self._cluster = Cluster(1)
        if self._limits:
            with_limits(self._cluster[1], **self._limits)
        self._launch = _launch_of(self._cluster.start()[1])
        self._when_new = _contents(self._state())
        return self._cluster

    def close(self) -> None:
        if self._cluster is not None:
            self._cluster.close()
            self._cluster = None

    def _empty(self) -> bool:
        """Delete all accounts and rooms. Return whether the node is as new then."""
        node = self._cluster[1]
        if not node.running() or _launch_of(node) != self._launch:
            return False
        state = self._state()
        rooms = {*state.rooms, *state.my_rooms.created, *state.access.rooms} - state.directs.people.keys()
        # The last administrator cannot be deleted. Without one, a guest on the node's machine has that role.
        if state.accounts.admins or len(rooms) + len(state.accounts.by_id) > DELETIONS_MAX:
            return False
        with httpx2.Client(base_url=node.url, verify=NO_TLS, timeout=30) as guest:
            for account in state.accounts.by_id.values():
                guest.delete(f"/users/{quote(account.name, safe='')}")
            for room in rooms:
                guest.delete(path := f"/rooms/{quote(room, safe='')}")
                if room in state.access.rooms:
                    guest.put(path, json={"Private": False})
        return _contents(self._state()) == self._when_new

    def _state(self) -> ChatState:
        copy = Copy(str(self._cluster[1].data_dir))
        newest = next(copy.candidates())
        return replayed(copy, newest, newest.last_index, ()).state


def _launch_of(node: Node) -> object:
    """Return what differs once a test has ended one of its processes, or changed its next start."""
    return node.processes(), [*node.command], {**node.environment}


def _contents(state: ChatState) -> dict[str, Any]:
    """The members of the state's snapshot, without its history. The table's rows go with their room or account."""
    members = json.loads(state.encode().partition(b"\n")[0])
    # The random name of a direct room stays reserved after its people have gone.
    members["Private"] = state.access.rooms.keys() - state.directs.people.keys()
    return {name: value for name, value in members.items() if name not in HISTORY}
