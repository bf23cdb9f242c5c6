"""The URLs at which each node can be reached by its own name."""

from __future__ import annotations

from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.services.services import Services


class NodesFrame(Frame):
    meaning = "the nodes' own URLs under `--domain`, at the start and after each change."
    nodes: list[str]


class NodesFeed(Feed):
    flag, frames = "nodes", (NodesFrame,)

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._told: list[str] = []

    def opened(self, subscription: Subscription) -> None:
        self._tell_changes()
        super().opened(subscription)
        subscription.send(NodesFrame(self._told))

    def applied(self, applied: Slice) -> None:
        self._tell_changes()

    def _tell_changes(self) -> None:
        if (urls := self._services.node_urls) != self._told:
            self._told = urls
            self._broadcast(NodesFrame(urls))
