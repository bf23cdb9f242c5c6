"""Which frames tell a socket the avatars of a team that is too large for one frame."""

from __future__ import annotations

import json
from types import SimpleNamespace
from typing import Any

import pytest

from raftchat.chat.commands import Command
from raftchat.chat.files.commands import remove_picture, set_picture
from raftchat.config import Config
from raftchat.server.core.feeds import pictures
from raftchat.server.core.feeds.feed import Subscription
from tests.support.chat.conversation import Chat
from tests.support.server.faults import strict_faults


class Socket:
    def __init__(self) -> None:
        self.frames: list[Any] = []

    def write(self, data: bytes) -> None:
        self.frames.append(json.loads(data[2 if data[1] < 126 else 4 :]))

    def avatars(self) -> dict[str, str]:
        first, *rest = self.frames
        known = dict(first["Pictures"]["Avatars"])
        for frame in rest:
            known |= frame["PicturesChanged"]["Avatars"]
        return {name: digest for name, digest in known.items() if digest}


def test_a_compact_socket_gets_parts_and_then_only_changes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pictures, "FRAME_AVATARS_MAX", 4)
    monkeypatch.setattr(pictures, "_PART", 3)
    chat, compact, late, released = Chat(), Socket(), Socket(), Socket()
    faults = strict_faults()
    replica = SimpleNamespace(state=chat.state, replayed=True, subscribe=lambda *_, **__: None)
    guest = SimpleNamespace(session=None)
    service = pictures.PictureFeed(SimpleNamespace(config=Config(), replica=replica, faults=faults))
    chat.state.journal.turn_on()

    def do(command: Command) -> None:
        chat.do(command)
        events = chat.state.journal.take()
        service._note_changes(SimpleNamespace(events=lambda kind: [each for each in events if type(each) is kind]))

    for account in chat.people:
        do(set_picture(account, "a" * 64, 1))
    service.opened(Subscription(compact, guest, None, 0, is_compact=True, history=None, faults=faults))
    service.opened(Subscription(released, guest, None, 0, is_compact=False, history=None, faults=faults))
    do(remove_picture(chat.people[-1]))
    do(set_picture(chat.people[0], "b" * 64, 1))
    service.opened(Subscription(late, guest, None, 0, is_compact=True, history=None, faults=faults))
    do(set_picture(chat.people[0], "a" * 64, 1))
    for _ in range(4):
        service.tick()
    whole = json.loads(service.body(None))["Avatars"]
    assert len(whole) == len(chat.people) - 1
    assert compact.avatars() == late.avatars() == whole
    assert all(len(frame["PicturesChanged"]["Avatars"]) <= 3 for frame in compact.frames[1:])
    assert [len(frame["Pictures"]["Avatars"]) for frame in released.frames] == [4, 4, 4]

    compact.frames.clear()
    do(remove_picture(chat.people[0]))
    service.tick()
    assert compact.frames == [{"PicturesChanged": {"Logo": None, "Avatars": {'"a': None}}}]
