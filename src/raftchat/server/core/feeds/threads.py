"""Whether an account follows a thread, and how far it has read it."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType

from raftchat.chat.attention.thread_rows import Place
from raftchat.chat.attention.threads import PlacesChanged
from raftchat.server.core.feeds.feed import AccountFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.applying.applied import Slice


class ThreadCursor(Shape):
    room_name: str
    id: int
    following: bool
    read_id: int
    back: Annotated[bool | UnsetType, Rule("true: the account marked replies as unread.")] = UNSET


class MyThreadFrame(Frame):
    meaning = (
        "a thread that the account follows or has read has a new reply, or the account followed, left or read it. The"
        " frame comes before that reply."
    )
    my_thread: ThreadCursor


class ThreadFeed(AccountFeed):
    flag, frames = "threads", (MyThreadFrame,)
    events = (PlacesChanged,)

    def applied(self, applied: Slice) -> None:
        threads = self._services.replica.state.threads
        for key, root, by, is_back in dict.fromkeys(applied.events(PlacesChanged)) if self._by_account else ():
            with self.serving_room(key) if by is None else self.serving_account(by):
                places = threads.places(key, root) if by is None else {by: threads.place(by, key, root)}
                for account, place in places.items():
                    if account in self._by_account:
                        self._tell(account, key, root, place, is_back=is_back)

    def _tell(self, account: int, key: bytes, root: int, place: Place, *, is_back: bool) -> None:
        with self.serving_account(account):
            read_id = self._services.replica.state.read_before.in_thread(account, key, root, place.read_id)
            cursor = ThreadCursor(key.decode(), root, place.following, read_id, is_back or UNSET)
            self.send(account, MyThreadFrame(cursor), room=key)
