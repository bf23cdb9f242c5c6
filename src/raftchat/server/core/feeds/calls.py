"""Tells clients which kinds of calls are on. Built-in calls themselves are in `drivers/websocket/calls.py`."""

from __future__ import annotations

from typing import Annotated

from raftchat.chat.team.calls import CallsChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice


class CallsState(Shape, omit_defaults=True):
    on: Annotated[bool, Rule("There is a meeting service.")]
    built_in: bool = False


class CallsFrame(Frame):
    meaning = "whether calls can be started, at the start and after each change."
    calls: CallsState


class CallsFeed(Feed):
    flag, frames = "calls", (CallsFrame,)
    events = (CallsChanged,)

    def _frame(self) -> CallsFrame:
        state = self._services.replica.state
        return CallsFrame(CallsState(bool(state.calls), state.built_in_calls.settings.is_on))

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        subscription.send(self._frame())

    def applied(self, applied: Slice) -> None:
        if applied.events(CallsChanged):
            self._broadcast(self._frame())
