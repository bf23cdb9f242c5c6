"""Whether an account follows a thread, and how far it has read it."""

from __future__ import annotations

from raftchat.chat.attention.threads import PlacesChanged
from raftchat.server.feeds.feed import AccountFeed
from raftchat.server.feeds.frame import Frame
from raftchat.server.http.shape import Shape
from raftchat.server.services.applying.applied import Slice


class ThreadCursor(Shape):
    room_name: str
    id: int
    following: bool
    read_id: int


class MyThreadFrame(Frame):
    meaning = (
        "a thread that the account follows or has read has a new reply, or the account followed, left or read it. The"
        " frame comes before that reply."
    )
    my_thread: ThreadCursor


class ThreadFeed(AccountFeed):
    flag, frames = "threads", (MyThreadFrame,)

    def applied(self, applied: Slice) -> None:
        state = self._services.replica.state
        for key, root, by in dict.fromkeys(applied.events(PlacesChanged)) if self._by_account else ():
            places = state.threads.places(key, root) if by is None else {by: state.threads.place(by, key, root)}
            for account, place in places.items():
                if account in self._by_account:
                    read_id = max(state.read_before.of(account), place.read_id)
                    cursor = ThreadCursor(key.decode(), root, place.following, read_id)
                    self.send(account, MyThreadFrame(cursor), room=key)
