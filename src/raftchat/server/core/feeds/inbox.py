"""An account's mark that it has read everything."""

from __future__ import annotations

from raftchat.chat.attention.read_before import AllRead
from raftchat.server.core.feeds.feed import AccountEventFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape


class AllReadMark(Shape):
    up_to: int


class AllReadFrame(Frame):
    meaning = "the account marked everything as read, up to this ID."
    all_read: AllReadMark


class InboxFeed(AccountEventFeed):
    flag, frames, events = "inbox", (AllReadFrame,), (AllRead,)

    def tell(self, account: int, events: list[AllRead]) -> None:
        for _, up_to in events:
            self.send(account, AllReadFrame(AllReadMark(up_to)), room=None)
