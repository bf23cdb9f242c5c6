"""The messages that an account saves for later."""

from __future__ import annotations

from raftchat.chat.messages.saved import SavedChanged
from raftchat.server.core.feeds.feed import AccountEventFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape


class SavedChange(Shape):
    room_name: str
    id: int
    on: bool


class SavedFrame(Frame):
    meaning = "the account saved a message, or removed it from its list."
    saved: SavedChange


class SavedFeed(AccountEventFeed):
    flag, frames, events = "saved", (SavedFrame,), (SavedChanged,)

    def tell(self, account: int, events: list[SavedChanged]) -> None:
        for each in events:
            self.send(account, SavedFrame(SavedChange(each.key.decode(), each.id, each.on)), room=each.key)
