"""`Client.conversation`: released names of calls that `Client` has itself."""

from __future__ import annotations

from raftchat.client.messages import MessageCalls


class Conversation:
    def __init__(self, calls: MessageCalls) -> None:
        self.message = calls.message
        self.react = calls.react
        self.pin = calls.pin
        self.pins = calls.pins
