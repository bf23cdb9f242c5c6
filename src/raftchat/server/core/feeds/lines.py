"""The WebSocket feed that announces changes to the lines of a room, and new lines of the socket's account."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Annotated, Any

from raftchat.chat.accounts.accounts import Session
from raftchat.chat.accounts.logins import login_of
from raftchat.chat.rooms.lines import EVERYBODY, AccountLineWritten, LineWritten
from raftchat.server.core.feeds.feed import AccountFeed, RoomValueFeed, Subscription
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule
from raftchat.server.core.services.applying.applied import Slice
from raftchat.server.core.views.lines import news


class LinesFrame(Frame):
    meaning = "the room's lines changed (also after `since`): `GET /rooms/{room}/lines` has them."
    room_name: str
    lines_version: int


class OwnLinesFrame(Frame):
    meaning = "the recent lines of `GET /me/lines` that you did not cause, newest first. Also at the start, if any."
    own_lines: Annotated[list[Any], Rule(schema={"items": api.ref("Line")})]


class LinesFeed(RoomValueFeed):
    flag, frames, event = "lines", (LinesFrame,), LineWritten

    def frame_of(self, key: bytes) -> Frame:
        return LinesFrame(key.decode(), self._services.replica.state.lines.last_change(key))

    def changed_after(self, index: int) -> Iterable[bytes]:
        return self._services.replica.state.lines.changed_after(index)


class OwnLinesFeed(AccountFeed):
    flag, frames = "own_lines", (OwnLinesFrame,)
    events = (AccountLineWritten,)

    def logged_in(self, subscription: Subscription, session: Session) -> None:
        super().logged_in(subscription, session)
        self._tell(subscription, session)

    def applied(self, applied: Slice) -> None:
        accounts = {event.account for event in applied.events(AccountLineWritten)}
        for account in list(self._by_account) if EVERYBODY in accounts else accounts:
            with self.serving_account(account):
                for subscription, session in list(self._by_account.get(account, {}).items()):
                    self._tell(subscription, session)

    def _tell(self, subscription: Subscription, session: Session) -> None:
        if session.rooms is None and (lines := news(self._services, login_of(session) or session)):
            subscription.send(OwnLinesFrame(lines))
