"""One cluster for many tests in turn. Each finds it without rooms, accounts or settings, as if it were new.

Before each test, the members that the last one has ended are started, and its rooms and accounts are deleted over REST.
The chat state in the leader's log is then compared with that of its start. If anything else is left, or the members or
their options have changed, a new cluster takes its place. So the worst outcome is that the next test pays for a start.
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

HISTORY = {"AppliedIndex", "AppliedTime", "RemovedBelow", "RemovedRooms", "Audit", "Direct", "Usage"}
"""Members of the state that cannot be undone. A test sees them as higher IDs, audit records and monthly figures."""
DELETIONS_MAX = 200
"""More take longer than a start."""


class SharedCluster:
    def __init__(self, size: int, **limits: int) -> None:
        self._size = size
        self._limits = limits
        self._launch: object = None
        self._cluster: Cluster | None = None
        self._when_new: dict[str, Any] = {}

    def take(self) -> Cluster:
        """Return a running, empty cluster: the same as last time if that can be emptied."""
        # A node may replace its files while they are read, no longer answer, or refuse to start.
        with suppress(StorageError, LogError, OSError, StopIteration, RuntimeError, httpx2.TransportError):
            if self._cluster is not None and self._revive() and self._empty():
                return self._cluster
        self.close()
        self._cluster = Cluster(self._size)
        for node in self._cluster if self._limits else ():
            with_limits(node, **self._limits)
        self._launch = _launch_of(self._cluster.start())
        self._when_new = _contents(_state_of(self._cluster.leader()))
        return self._cluster

    def close(self) -> None:
        if self._cluster is not None:
            self._cluster.close()
            self._cluster = None

    def _revive(self) -> bool:
        """Restart the members that have ended. Return whether the members and their options are still the original."""
        ended = [node for node in self._cluster if not node.running()]
        if len(ended) == self._size:
            return False
        for node in ended:
            node.start()
        for node in self._cluster if self._size > 1 else ():
            node.wait_ready()
        return _launch_of(self._cluster) == self._launch

    def _empty(self) -> bool:
        """Delete all accounts and rooms. Return whether the chat is as new then."""
        node = self._cluster.leader() if self._size > 1 else self._cluster[1]
        state = _state_of(node)
        rooms = {*state.rooms, *state.my_rooms.created, *state.access.rooms} - state.directs.people.keys()
        # The last administrator cannot be deleted. Without one, a guest on the node's machine has that role.
        if state.accounts.admins or len(rooms) + len(state.accounts.by_id) > DELETIONS_MAX:
            return False
        with httpx2.Client(base_url=node.url, verify=NO_TLS, timeout=30) as guest:
            for account in state.accounts.by_id.values():
                guest.delete(f"/users/{quote(account.name, safe='')}?delete_rooms=true")
            for room in rooms:
                guest.delete(path := f"/rooms/{quote(room, safe='')}")
                if room in state.access.rooms:
                    guest.put(path, json={"Private": False})
        return _contents(_state_of(node)) == self._when_new


class SharedNode(SharedCluster):
    def __init__(self, **limits: int) -> None:
        super().__init__(1, **limits)


def _state_of(node: Node) -> ChatState:
    copy = Copy(str(node.data_dir))
    newest = next(copy.candidates())
    return replayed(copy, newest, newest.last_index, ()).state


def _launch_of(cluster: Cluster) -> object:
    """Return the nodes' commands and environments, with the members' roles or a single node's processes.

    If this value has changed, a test has altered the cluster, and it cannot be reused.
    """
    starts = [([*node.command], {**node.environment}) for node in cluster]
    if len(starts) == 1:
        return starts, cluster[1].processes()
    return starts, [(member["ID"], member["Role"]) for member in cluster.leader().get("/raft").json()["Members"]]


def _contents(state: ChatState) -> dict[str, Any]:
    """The members of the state's snapshot, without its history. The table's rows go with their room or account."""
    members = json.loads(state.encode().partition(b"\n")[0])
    # The random name of a direct room stays reserved after its people have gone.
    members["Private"] = state.access.rooms.keys() - state.directs.people.keys()
    return {name: value for name, value in members.items() if name not in HISTORY}
