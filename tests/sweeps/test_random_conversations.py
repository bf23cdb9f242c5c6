"""Random conversations of ten users on three nodes that are killed in turn. At the end all nodes and clients agree.

Each user knows only what the stream delivered. Reactions, replies and read marks are also compared with what was
acknowledged. `TALK_SECONDS` sets the duration.
"""

from __future__ import annotations

import asyncio
import os
from collections import Counter, defaultdict
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from random import Random

import pytest

from raftchat.client import (
    Arrival,
    Changed,
    Client,
    Deleted,
    Edited,
    Message,
    MyRoom,
    Refused,
    Reset,
    Stream,
    TopicChanged,
    Unknown,
)
from tests.support.nodes.cluster import Cluster
from tests.support.nodes.people import account
from tests.support.waiting import until

SECONDS = int(os.environ.get("TALK_SECONDS", "6"))
KILL_EVERY_S = min(10, SECONDS / 2)
NAMES = ("ann", "ben", "cem", "dee", "eva", "fay", "gus", "hui", "yan", "yan.li")
EMOJI = ("👍", "🎉", "👍🏽", "🇩🇪")

pytestmark = pytest.mark.timeout(SECONDS + 600)


@dataclass
class Acknowledged:
    readers: dict[str, set[str]] = field(default_factory=lambda: {"hall": set(NAMES), "vault": set(NAMES[:4])})
    mentions: dict[int, tuple[str, ...]] = field(default_factory=dict)
    """Of each live message."""
    parents: dict[int, int | None] = field(default_factory=dict)
    reactions: set[tuple[int, str, str]] = field(default_factory=set)
    acts: Counter[str] = field(default_factory=Counter)


class Person:
    def __init__(self, name: str, token: str, urls: list[str], done: Acknowledged) -> None:
        self.name, self.token, self.done, self.random = name, token, done, Random(name)
        self.client = Client(self.random.sample(urls, len(urls)), token=token, patience_s=120)
        self.messages: dict[str, dict[int, Message]] = defaultdict(dict)
        self.topics: dict[str, str] = {}
        self.marks_told: dict[str, int] = {}
        self.marks_set: dict[str, int] = {}
        self.heard_of: set[str] = set()

    @property
    def rooms(self) -> list[str]:
        return sorted(room for room, readers in self.done.readers.items() if self.name in readers)

    async def listen(self, stream: Stream) -> None:
        async for event in stream:
            assert not isinstance(event, Reset)
            self.heard_of.add(event.room.name if isinstance(event, MyRoom) else getattr(event, "room", "hall"))
            match event:
                case Arrival(room, message) | Edited(room, message) | Changed(room, message):
                    self.messages[room][message.id] = message
                case Deleted(room, number):
                    self.messages[room].pop(number, None)
                case TopicChanged(room, text):
                    self.topics[room] = text
                case MyRoom(room, read_id=read_id):
                    self.marks_told[room.name] = read_id

    async def talk(self, over: asyncio.Event) -> None:
        random = self.random
        acts = {self.post: 6, self.react: 10, self.pin: 2, self.change: 3, self.read: 1, self.direct: 1, self.topic: 1}
        while not over.is_set():
            room = random.choice(("hall", *self.rooms[-2:], random.choice(self.rooms)))
            known = list(self.messages[room].values())[-random.choice((5, 5, 10_000)) :]
            act = random.choices(list(acts), list(acts.values()))[0] if known else self.post
            try:
                await act(room, random.choice(known) if known else None)
            except (Refused, Unknown) as error:
                if "no such message" not in str(error) and "limit of pins" not in str(error):
                    raise
            else:
                self.done.acts[act.__name__] += 1
            await asyncio.sleep(random.expovariate(3 if SECONDS > 60 else 20))

    def _text(self, room: str) -> tuple[str, tuple[str, ...]]:
        name = self.random.choice((*NAMES, "all", "all-hands", *[""] * 10))
        return f"hello @{name}\n{'and so on ' * self.random.randrange(200)}", (name,) if name in {
            "all",
            *self.done.readers[room],
        } else ()

    async def post(self, room: str, message: Message | None) -> None:
        text, mentions = self._text(room)
        parent = message.id if message and self.random.random() < 0.5 else None
        await self.client.typing(room)
        posted = await self.client.post(room, text, reply_to=parent)
        self.done.mentions[posted.id], self.done.parents[posted.id] = mentions, parent

    async def react(self, room: str, message: Message) -> None:
        reaction = message.id, self.random.choice(EMOJI), self.name
        await self.client.react(room, *reaction[:2], on=reaction not in self.done.reactions)
        self.done.reactions ^= {reaction}

    async def pin(self, room: str, message: Message) -> None:
        await self.client.pin(room, message.id, on=not message.pinned)

    async def change(self, room: str, message: Message) -> None:
        path = f"/rooms/{room}/messages/{message.id}"
        if message.user != self.name or message.id not in self.done.mentions:
            await self.client.messages(room, after=0, limit=1000)  # The cache must not serve this page at the end.
        elif self.random.random() < 0.5:
            text, self.done.mentions[message.id] = self._text(room)
            await self.client._request("PATCH", path, json={"Message": text})
        else:
            await self.client._request("DELETE", path)
            del self.done.mentions[message.id]

    async def read(self, room: str, message: Message) -> None:
        await self.client.set_my_room(room, read_id=message.id)
        self.marks_set[room] = max(self.marks_set.get(room, 0), message.id)

    async def direct(self, room: str, message: Message) -> None:
        others = [NAMES[NAMES.index(self.name) - back] for back in range(1, self.random.randint(2, 3))]
        self.done.readers[await self.client.direct(*others)] = {self.name, *others}

    async def topic(self, room: str, message: Message) -> None:
        await self.client.set_topic(room, f"about {message.id}")

    async def compare(self, url: str) -> None:
        assert self.heard_of <= set(self.rooms)
        async with Client([url], token=self.token) as node:
            records = {record.room.name: record async for record in node.my_rooms()}
            assert list(records) == self.rooms
            for room in self.done.readers:
                known = list(self.messages[room].values())
                assert [message async for message in node.history(room)] == known
                assert list(await node.pins(room)) == [message for message in known if message.pinned]
                for root in known:
                    if root.replies and root.user == self.name:
                        thread = [message async for message in node.history(room, thread=root.id)]
                        assert thread == [root, *(message for message in known if message.thread == root.id)]
            for room, record in records.items():
                unread = [m for m in self.messages[room].values() if m.id > record.read_id and m.user != self.name]
                mentions = sum(m.mentions in ((self.name,), ("all",)) for m in unread[-1000:])
                assert (record.unread, record.mentions) == (min(1000, len(unread)), mentions)
                assert record.read_id == self.marks_set.get(room, 0)
                # Records and topics do not come in the order of the log, so they may follow the last message.
                await until("the mark is told", lambda r=record: self.marks_told.get(r.room.name, 0) == r.read_id, 60)
                await until("the topic is told", lambda r=record: self.topics.get(r.room.name, "") == r.room.topic, 60)


async def kill_in_turn(cluster: Cluster, done: Acknowledged, over: asyncio.Event) -> None:
    loop = asyncio.get_running_loop()
    await until("reactions", lambda: done.acts["react"] > 10, 60)
    began_s = loop.time()
    for turn in range(int(SECONDS / KILL_EVERY_S)):
        node = cluster[turn % 3 + 1] if turn % 2 else await asyncio.to_thread(cluster.leader)
        node.kill()
        done.acts["kill"] += 1
        await until("no process is left", lambda node=node: not node.leftovers(), 60)
        node.start()
        await asyncio.to_thread(node.wait_ready)
        await asyncio.sleep(began_s + (turn + 1) * KILL_EVERY_S - loop.time())
    over.set()


def check_acknowledged(messages: dict[int, Message], done: Acknowledged) -> None:
    assert {number: message.mentions for number, message in messages.items()} == done.mentions
    reactions = {(m.id, each.emoji, user) for m in messages.values() for each in m.reactions for user in each.users}
    assert reactions == {reaction for reaction in done.reactions if reaction[0] in messages}
    threads = defaultdict(list)
    for number, message in sorted(messages.items()):
        threads[message.thread].append(number)
        if (parent := messages.get(done.parents[number])) is not None:
            assert (message.reply_to, message.thread) == (parent.id, parent.thread or parent.id)
    for number, message in messages.items():
        assert (message.replies, message.last_reply_id) == (len(threads[number]), max(threads[number], default=None))


async def run(cluster: Cluster, tokens: dict[str, str]) -> None:
    done, urls, over = Acknowledged(), [node.url for node in cluster], asyncio.Event()
    people = [Person(name, token, urls, done) for name, token in tokens.items()]
    async with AsyncExitStack() as stack, asyncio.TaskGroup() as tasks:
        first, listening = people[0].client, []
        await first.create_room("hall")
        await first.set_private("vault")
        for name in NAMES[1:4]:
            await first.add_member("vault", name)
        for person in people:
            client = await stack.enter_async_context(person.client)
            stream = client.stream(since=0, me=True, conversation=True, presence=True)
            listening.append(tasks.create_task(person.listen(await stack.enter_async_context(stream))))
        await asyncio.gather(kill_in_turn(cluster, done, over), *(person.talk(over) for person in people))
        end = (await first.post("hall", "end")).id
        done.mentions[end], done.parents[end] = (), None
        await until("the last message", lambda: all(end in person.messages["hall"] for person in people), 60)
        await asyncio.gather(*(person.compare(url) for person in people for url in urls))
        for task in listening:
            task.cancel()
    messages = {m.id: m for person in people for room in person.messages.values() for m in room.values()}
    check_acknowledged(messages, done)
    print(f"{dict(done.acts)}; {len(messages)} messages in {len(done.readers)} rooms")


@pytest.mark.sampled(1, group="stories of three nodes")
def test_all_nodes_and_clients_agree() -> None:
    # Small segments and a short grace bring snapshots and compaction into the run.
    with Cluster(3, "--segment-size", "1MiB", "--delete-grace", "2s") as cluster:
        cluster.start()
        asyncio.run(run(cluster, {name: account(cluster[1], name) for name in NAMES}))
        print("snapshots at", [node.get("/raft").json()["Store"]["SnapshotIndex"] for node in cluster])
