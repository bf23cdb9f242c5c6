"""An account's mark that it has read everything."""

from __future__ import annotations

from raftchat.chat.attention.read_before import AllRead
from raftchat.server.feeds.feed import AccountFeed
from raftchat.server.feeds.frame import Frame
from raftchat.server.http.shape import Shape
from raftchat.server.services.applying.applied import Slice


class AllReadMark(Shape):
    up_to: int


class AllReadFrame(Frame):
    meaning = "the account marked everything as read, up to this ID."
    all_read: AllReadMark


class InboxFeed(AccountFeed):
    flag, frames = "inbox", (AllReadFrame,)

    def applied(self, applied: Slice) -> None:
        for account, up_to in applied.events(AllRead):
            self.send(account, AllReadFrame(AllReadMark(up_to)), room=None)
