"""`Client.social`: released names of calls that `Client` has itself."""

from __future__ import annotations

from raftchat.client.accounts import AccountCalls
from raftchat.client.messages import MessageCalls
from raftchat.client.rooms import RoomCalls


class Social:
    def __init__(self, rooms: RoomCalls, messages: MessageCalls, accounts: AccountCalls) -> None:
        self.direct = rooms.direct
        self.topic = rooms.topic
        self.set_topic = rooms.set_topic
        self.typing = messages.typing
        self.claim_notification = messages.claim_notification
        self.online = accounts.online
