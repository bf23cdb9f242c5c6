"""Whether the team has previews of links. A preview itself is part of its message."""

from __future__ import annotations

from raftchat.chat.links.state import LinkPreviewsChanged
from raftchat.server.core.feeds.feed import Feed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.services.applying.applied import Slice


class LinkPreviewsState(Shape):
    on: bool


class LinkPreviewsFrame(Frame):
    meaning = "whether previews of links can be fetched, at the start and after each change of their settings."
    link_previews: LinkPreviewsState


class LinkPreviewsFeed(Feed):
    flag, frames = "previews", (LinkPreviewsFrame,)
    events = (LinkPreviewsChanged,)

    def _frame(self) -> LinkPreviewsFrame:
        return LinkPreviewsFrame(LinkPreviewsState(self._services.replica.state.link_previews.is_on))

    def opened(self, subscription: Subscription) -> None:
        super().opened(subscription)
        subscription.send(self._frame())

    def applied(self, applied: Slice) -> None:
        if applied.events(LinkPreviewsChanged):
            self._broadcast(self._frame())
