"""Changes of an account's scheduled messages and reminders."""

from __future__ import annotations

from raftchat.chat.schedule.schedule import ScheduleChanged
from raftchat.server.core.feeds.feed import AccountEventFeed
from raftchat.server.core.feeds.frame import Frame
from raftchat.server.core.http.shape import Shape


class ScheduleChange(Shape):
    id: int


class ScheduleFrame(Frame):
    meaning = (
        "An item of the account's `GET /me/scheduled` was added, changed, sent or deleted. Of several at once, the"
        " last. It is not repeated after `since`."
    )
    schedule: ScheduleChange


class ScheduleFeed(AccountEventFeed):
    flag, frames, events = "scheduled", (ScheduleFrame,), (ScheduleChanged,)
    needs_flag = False

    def tell(self, account: int, events: list[ScheduleChanged]) -> None:
        self.send(account, ScheduleFrame(ScheduleChange(events[-1].id)), room=None)
