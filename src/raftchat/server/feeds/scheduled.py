"""Changes of an account's scheduled messages and reminders."""

from __future__ import annotations

from raftchat.chat.schedule.schedule import ScheduleChanged
from raftchat.server.feeds.feed import AccountFeed
from raftchat.server.feeds.frame import Frame
from raftchat.server.http.shape import Shape
from raftchat.server.services.applying.applied import Slice


class ScheduleChange(Shape):
    id: int


class ScheduleFrame(Frame):
    meaning = "an item of `GET /me/scheduled` was added, changed, sent or deleted. Of several at once, the last."
    schedule: ScheduleChange


class ScheduleFeed(AccountFeed):
    flag, frames = "scheduled", (ScheduleFrame,)

    def applied(self, applied: Slice) -> None:
        for account, id in dict(applied.events(ScheduleChanged)).items():
            self.send(account, ScheduleFrame(ScheduleChange(id)), room=None)
