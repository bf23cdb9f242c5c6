"""The rings of urgent messages, for open pages. Devices that get pushes have them from `server/jobs/push/`."""

from __future__ import annotations

import orjson

from raftchat.chat.urgent.messages import Rang
from raftchat.server.core.feeds.feed import AccountEventFeed
from raftchat.server.core.feeds.frame import Frame, Message
from raftchat.server.core.http.shape import Shape


class UrgentRing(Shape):
    room_name: str
    post: Message


class UrgentRingFrame(Frame):
    meaning = "an urgent message rings the account, also in a quiet time. It is sent anew until the message is read."
    urgent_ring: UrgentRing


class UrgentFeed(AccountEventFeed):
    flag, frames, events = "urgent", (UrgentRingFrame,), (Rang,)

    def tell(self, account: int, events: list[Rang]) -> None:
        replica, (_, key, id) = self._services.replica, events[-1]
        # A worker that catches up must not ring for what has been read, or has ended, since.
        message = replica.state.urgent.by_id.get(id)
        if message is not None and message.waits_for(replica.state, account, replica.log_time_ms):
            (post,) = orjson.loads(replica.messages(key, [id]))
            self.send(account, UrgentRingFrame(UrgentRing(key.decode(), post)), room=key)
