"""The version of an account's sections, by which its clients know when to read them again."""

from __future__ import annotations

import msgspec
import xxhash

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.rooms.sections import SectionsChanged
from raftchat.server.core.feeds.feed import AccountEventFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape
from raftchat.server.core.views.sections import sections_of


class SectionsVersion(Shape):
    version: str


class SectionsFrame(Frame):
    meaning = (
        "the version of `GET /me/sections`, after the login and after each change. It is empty if there is no section."
    )
    sections: SectionsVersion


class SectionsFeed(AccountEventFeed):
    flag, frames, events = "sections", (SectionsFrame,), (SectionsChanged,)
    note = "It needs a login."

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        if session.rooms is None:
            subscription.send(self._frame(session.account.id))

    def tell(self, account: int, events: list[SectionsChanged]) -> None:
        self.send(account, self._frame(account), room=None)

    def _frame(self, account: int) -> SectionsFrame:
        own = sections_of(self._services.replica.state, account)
        return SectionsFrame(SectionsVersion(xxhash.xxh3_64_hexdigest(msgspec.json.encode(own)) if own else ""))
