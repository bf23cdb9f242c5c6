"""A random story at feature level 3, with many replies, marks and saves, whose table moves into files all the time."""

from __future__ import annotations

from raftchat.chat.apply import advance
from raftchat.chat.attention.threads import BeginThread, mark_thread
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.messages.saved import save
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.table.layers import Run
from tests.support.chat.random_story import ROOMS, Story


class TableStory(Story):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.apply(raise_level(3))

    def apply(self, command: Command) -> int:
        index = self.log.command(command)
        advance(self.state, self.log, index, index)
        if index % 23 == 0:
            table = self.state.table
            start = self.random.randint(0, min(4, len(table.runs)))
            data = b"".join(table.file(start, len(table.runs) + 1, index, 0))
            table.adopt([*table.runs[:start], Run(data, "table", index)], index)
        if index % 97 == 0:
            self.state = self.state.copy()
        return index

    def next(self) -> Command:
        pick, accounts = self.random.choice, self.state.accounts.by_id
        key = pick(ROOMS)
        ids = [entry.index for entry in self.log.posts(key)]
        if not ids or not accounts or self.random.random() < 0.45:
            return super().next()
        account, other = pick([*accounts.values()]), pick([*accounts.values()])
        root = pick([each for each in ids if each % 3 == 0][-4:] or ids)
        read_id = pick((None, pick(ids), self.log.last_index))
        reply = {**pick(({}, {"Mentions": [other.name]})), "ReplyTo": root, "Thread": root}
        notify = pick((None, "all", "nothing"))
        mark = Mark(account.id, pick([*account.sessions] or [1]), key.decode(), None, None, notify, read_id)
        return pick(
            [
                Command(KIND_POST, key, encode_post(account.name, "hi", reply)),
                *[Command(KIND_POST, key, encode_post(account.name, "hi", reply | {"ThreadOnly": True}))] * 2,
                BeginThread(root, [account.id, other.id]).command(key),
                mark_thread(key, root, account.id, pick((True, False)), read_id),
                mark_thread(key, root, account.id, None, read_id),
                save(key, pick(ids[-4:]), account.id, on=self.random.random() < 0.9),
                set_marks([mark]),
            ]
        )
