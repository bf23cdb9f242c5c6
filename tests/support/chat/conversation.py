"""Applies posts, replies, reactions and pins to a chat state and to its model."""

from __future__ import annotations

from functools import partial
from random import Random
from typing import Any

import orjson

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.apply import advance
from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.rendering import name_json
from raftchat.chat.state import ChatState
from tests.support.chat.conversation_model import Model, members_by_id
from tests.support.chat.memory_log import MemoryLog

EMOJI = [chr(0x1F600 + number) for number in range(60)]


class Chat:
    def __init__(self) -> None:
        self.log, self.state, self.model = MemoryLog(), ChatState(), Model()
        self.people = [self.do(accounts.register(f'"{letter}', "hash")) for letter in "abcdefghjkmn"]

    def do(self, command: Command) -> int:
        index = self.log.command(command)
        advance(self.state, self.log, index, index)
        self.model.follow(self.state, self.log.all[-1])
        return index

    def refusal(self, command: Command) -> str | None:
        return self.state.refusal(self.do(command))

    def post(self, key: bytes, root: int = 0) -> int:
        return self.do(Command(KIND_POST, key, encode_post("u", "m", {"Thread": root})))

    def checked(self, random: Random) -> dict[int, Any]:
        """What all messages show, in any order."""
        state, every = self.state, {}
        for key in state.rooms:
            every |= (expected := self.model.shown(state, key))
            for ids in (expected, random.sample(list(expected), len(expected))):
                page = orjson.dumps([{"ID": number, "Hook": {"ID": 1}, "Message": "}"} for number in ids])
                assert members_by_id(state.conversation.decorated(key, page, partial(name_json, state))) == expected
            assert list(state.conversation.pins(key)) == [number for number in expected if "Pinned" in expected[number]]
        return every

    def talk(self, random: Random, roots: list[tuple[bytes, int]]) -> None:
        key, number = random.choice(roots[-30:] if random.random() < 0.8 else roots[:2])
        by, on, draw = random.choice(self.people), random.random() < 0.8, random.random()
        if draw < 0.8:
            self.do(react(key, number, by, random.choice(EMOJI[:40]), on))
        elif draw < 0.85:
            self.do(pin(key, number, by, on))
        elif draw < 0.95:
            self.post(key, number)
        elif draw < 0.98:
            key = random.choice((b"a", b"b", b"c"))
            roots.append((key, self.post(key)))
        else:
            self.do(delete_message(key, random.choice(self.log.posts(key)[-20:]).index, by))
