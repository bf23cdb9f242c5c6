"""The limits of version 0.2 hold below feature level 3, and are gone or higher from then on."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import Command
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.files.commands import set_picture
from raftchat.chat.migrations import old_limits
from raftchat.chat.rooms import direct, topics
from raftchat.chat.state import ChatState
from tests.support.chat.conversation import Chat

Next = Callable[[Chat, int], Command]
"""The command that adds one more, by their number."""


def _direct(chat: Chat, number: int) -> Command:
    return direct.open_direct(b"dm-%d" % number, (chat.people[0], chat.people[number + 1]))


def _topic(chat: Chat, number: int) -> Command:
    chat.post(key := b"%d" % number)
    return topics.set_topic(key, "news")


def _avatar(chat: Chat, number: int) -> Command:
    return set_picture(chat.people[number], "0" * 64, 1)


def _pin(chat: Chat, number: int) -> Command:
    return pin(b"a", chat.post(b"a"), chat.people[0])


def _reaction(chat: Chat, number: int) -> Command:
    room = chat.state.room(b"a")
    return react(b"a", chat.post(b"a") if room is None else room.last_id, chat.people[number], "👍")


@pytest.mark.parametrize("restarts", [False, True])
@pytest.mark.parametrize(
    ("module", "name", "value", "one_more", "refusal"),
    [
        (old_limits, "PRIVATE_ROOMS_MAX", 1, _direct, "too_many_private_rooms"),
        (old_limits, "MEMBERS_MAX", 2, _direct, "too_many_members"),
        (old_limits, "TOPICS_MAX", 1, _topic, "too_many_topics"),
        (old_limits, "AVATARS_MAX", 1, _avatar, "too_many_files"),
        (old_limits, "PINS_MAX", 1, _pin, "too_many_pins"),
        (old_limits, "REACTIONS_PER_MESSAGE_MAX", 1, _reaction, "too_many_reactions"),
    ],
)
def test_a_limit_ends_with_level_3(
    monkeypatch: pytest.MonkeyPatch, module: object, name: str, value: int, one_more: Next, refusal: str, restarts: bool
) -> None:
    monkeypatch.setattr(module, name, value)
    chat = Chat()
    assert [chat.refusal(one_more(chat, number)) for number in (0, 1)] == [None, refusal]
    chat.do(raise_level(3))
    if restarts:
        chat.state = ChatState.decode(chat.state.encode())
    assert chat.refusal(one_more(chat, 1)) is None
