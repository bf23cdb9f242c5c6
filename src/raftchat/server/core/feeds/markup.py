"""Which marks an account types in the web client."""

from __future__ import annotations

from typing import Annotated

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.markup import Marks, MarkupChanged
from raftchat.server.core.feeds.feed import AccountEventFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Rule, Shape


class WritingChoices(Shape):
    marks: Annotated[
        Marks, Rule("With `slack`, the web client converts `*bold*` and `~struck~` to Markdown.", code="marks_invalid")
    ]


class WritingFrame(Frame):
    meaning = "`GET /me/writing`, after the login and after each change."
    writing: WritingChoices


class WritingFeed(AccountEventFeed):
    flag, frames, events = "writing", (WritingFrame,), (MarkupChanged,)
    note = "It needs a login that is not limited to rooms."

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        if session.rooms is None:
            subscription.send(self._frame(session.account.id))

    def tell(self, account: int, events: list[MarkupChanged]) -> None:
        self.send(account, self._frame(account), room=None)

    def _frame(self, account: int) -> WritingFrame:
        return WritingFrame(WritingChoices(self._services.replica.state.markup.marks_of(account)))
