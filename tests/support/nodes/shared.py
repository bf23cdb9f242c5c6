"""A real node that one test after another uses, for as long as they only post and read."""

import contextlib
from urllib.parse import quote

import httpx2

from tests.support.nodes.cluster import Cluster


class SharedNode:
    def __init__(self):
        self._cluster = self._given = None

    def take(self):
        """Return a running cluster of one node without rooms: the last test's if it can be emptied, or a new one."""
        if not self._empty():
            self.close()
            self._cluster = Cluster(1)
            self._cluster.start()
        self._given = self._identity(), self._last_index()
        return self._cluster

    def close(self):
        if self._cluster is not None:
            self._cluster.close()
        self._cluster = self._given = None

    def _empty(self):
        """Remove all rooms. Return False if the node was disturbed, or its log has got anything but messages."""
        if self._given is None or not (node := self._cluster[1]).running():
            return False
        with contextlib.suppress(httpx2.HTTPError):
            rooms = node.get("/rooms").raise_for_status().json()
            paths = [quote(room, safe="") for room in rooms]
            messages = sum(len(node.history(path)) for path in paths)
            if (self._identity(), self._last_index() - messages) == self._given:
                for path in paths:
                    httpx2.delete(f"{node.url}/rooms/{path}", verify=node.verify).raise_for_status()
                return True
        return False

    def _identity(self):
        node = self._cluster[1]
        return node.processes(), [*node.command], {**node.environment}

    def _last_index(self):
        return self._cluster[1].get("/raft").raise_for_status().json()["LastIndex"]
