"""Whether the team has a meeting service. A call itself is a message."""

from __future__ import annotations

from raftchat.chat.team.calls import CallsChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.applying.applied import Slice


class CallsState(Shape):
    on: bool


class CallsFrame(Frame):
    meaning = "whether calls can be started, at the start and after each change."
    calls: CallsState


class CallsFeed(Feed):
    flag, frames = "calls", (CallsFrame,)
    events = (CallsChanged,)

    def _frame(self) -> CallsFrame:
        return CallsFrame(CallsState(bool(self._services.replica.state.calls)))

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        subscription.send(self._frame())

    def applied(self, applied: Slice) -> None:
        if applied.events(CallsChanged):
            self._broadcast(self._frame())
