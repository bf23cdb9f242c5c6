"""Builds the data directory of a team whose counts all scale with `size`. At size 10 it has 2,000 people.

The amount of data per person stays the same, except for the administrator `BOSS`, who has a share of everything.
Everybody is in the room `hall`, which has the longest thread and the message with most reactions.
"""

from __future__ import annotations

import asyncio
import contextlib
import shutil
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from itertools import accumulate
from pathlib import Path

from bench.decade import team
from bench.decade.build import History, add_direct_rooms, history_in
from bench.decade.probe import PATIENCE_S, cpu_s, node_on
from bench.decade.team import ADMIN, Shown, name_of, room_name, token_of
from bench.team.team import each
from raftchat.chat.accounts.account_commands import By
from raftchat.chat.attention.threads import BeginThread
from raftchat.chat.conversation.commands import pin, react
from raftchat.chat.messages.saved import save
from raftchat.chat.rooms import access_commands as access
from raftchat.chat.rooms.my_rooms import Mark, set_marks
from raftchat.chat.state import ChatState
from raftchat.chat.tasks.commands import SetTask
from raftchat.client import Client
from tests.support.nodes.cluster import Node
from tests.support.stand_ins.website import png
from tests.support.waiting import wait_for

PEOPLE, ROOMS, SHIFTS = 200, 100, 5
"""The counts at size 1, which are multiplied by the team's size. A shift is a period with 2,000 messages."""
BOSS = name_of(ADMIN)
POPULAR = "Who is coming?"
"""The text of the message that most people have answered and reacted to."""
_ROOMS_OF_A_PERSON, _PRIVATE_EVERY, _MARKED_PER_SHIFT = 10, 10, 20


class Team(team.Team):
    def __init__(self, shifts: int, store_file: Callable[[str, bytes], None]) -> None:
        super().__init__(shifts, store_file)
        self._last_shift, size = shifts, shifts // SHIFTS
        self._names = self._names[: PEOPLE * size]
        self._rooms = [b"hall", b"lobby", *(room_name(number).encode() for number in range(2, ROOMS * size))]
        # The first five rooms get the same share of messages at each size, so their histories grow with the team.
        self._weights = list(accumulate(10 * size if rank < 5 else 1 for rank in range(len(self._rooms))))

    def _person(self) -> int:
        return ADMIN if self._random.random() < 0.05 else super()._person()

    def _talk(self) -> list[tuple[bytes, int, int]]:
        posts, boss = super()._talk(), self._accounts[ADMIN]
        for key, id, person in posts[-_MARKED_PER_SHIFT:]:
            author = self._accounts[person]
            self._add(*SetTask(id, author, author, "open", assignee=boss if id % 2 else author).command(key))
            self._add(*save(key, id, boss))
            self._add(*pin(key, id, author))
        return posts

    def _mark(self) -> None:
        """Write no read marks during a shift. People join their rooms once, after the last one."""

    def shift(self, first_index: int) -> tuple[bytes, list[Shown]]:
        _, shown = super().shift(first_index)
        if self._shifts == self._last_shift:
            self._join_rooms()
            self._gather_in_the_hall()
        return b"".join(self._records), shown

    def _join_rooms(self) -> None:
        private, by = self._rooms[_PRIVATE_EVERY::_PRIVATE_EVERY], By(self._accounts[ADMIN], "::1")
        for key in private:
            self._add(*access.make_private(key, by))
        for person, (account, session) in enumerate(zip(self._accounts, self._sessions, strict=True)):
            for key in self._rooms if person == ADMIN else self._random.sample(self._rooms, _ROOMS_OF_A_PERSON):
                if key in private and person != ADMIN:
                    self._add(*access.set_member(key, account, access.RoomRole.MEMBER, by))
                self._add(*set_marks([Mark(account, session, key.decode(), joined=True, read_id=self.progress_id)]))

    def _gather_in_the_hall(self) -> None:
        root = self._post(b"hall", ADMIN, POPULAR, {"Confirm": True})
        self._add(*BeginThread(root, [self._accounts[ADMIN]]).command(b"hall"))
        for person in range(1, len(self._names), 2):
            self._post(b"hall", person, self._text(), {"ReplyTo": root, "Thread": root, "ThreadOnly": True})
            self._add(*react(b"hall", root, self._accounts[person], team.EMOJI[person % 3]))

    def check_counts(self, state: ChatState) -> None:
        assert state.rooms.message_count > self._shifts * team.MESSAGES


def built(folder: Path, size: int) -> History:
    """Return a team of this size in `folder`. It is built unless an earlier run has completed it."""
    if (done := folder / "done").exists():
        return history_in(folder, SHIFTS * size, Team)
    shutil.rmtree(folder, ignore_errors=True)
    history = history_in(folder, SHIFTS * size, Team)
    add_direct_rooms(history, PEOPLE * size)
    with contextlib.ExitStack() as stack:
        stack.callback((node := node_on(history, "--workers", "1")).kill)
        node.start()
        node.wait_ready()
        asyncio.run(_furnish(node.url, size))
        wait_until_idle(node)
        assert node.stop() == 0
    done.touch()
    return history


def wait_until_idle(node: Node) -> None:
    """Wait for a second in which the log does not grow and the worker hardly runs."""
    worker = node.wait_processes().workers[0].pid

    def is_idle() -> bool:
        index, before_s = node.get("/team/profile").headers["X-Raft-Index"], cpu_s(worker)
        time.sleep(1)
        return cpu_s(worker) - before_s < 0.06 and node.get("/team/profile").headers["X-Raft-Index"] == index

    wait_for("the node is idle", is_idle, PATIENCE_S)


async def _furnish(url: str, size: int) -> None:
    """Add profiles, tokens, invites, hooks, bots and the like through the API, which also fills the audit log."""
    later = datetime.now(UTC) + timedelta(days=300)

    async def furnish(number: int) -> None:
        name, room = name_of(number), room_name(2 + number % (ROOMS * size - 2))
        await boss.set_profile(user=name, display_name=f"Person {number}", title="Driver", email=f"{name}@example.org")
        await boss.create_token("script", user=name, expires_in="300d")
        await boss.create_invite(expires_in="30d")
        if number % 4 == 0:
            await boss.create_hook(room, f"hook {number}")
            await boss.schedule(room, "later", later)
            await boss.set_topic(room, f"Topic {number}")
            await boss.set_note(room, f"Note {number}", overwrite=True)
            await boss.set_emoji(f"emoji-{number}", png(8, 8 + number // 4))
        if number % 20 == 0:
            await boss.set_group(f"group-{number}", map(name_of, range(number, number + 20)))
            await boss.create_bot(f"bot-{number}", commands=[f"/do-{number}"])

    async with Client(url, token=token_of(ADMIN), timeout_s=120) as boss:
        await each(range(1, PEOPLE * size - 20), furnish, 16)
