"""Direct rooms, topics, typing, presence and notifications across three real nodes, of which the leader is killed."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from contextlib import AsyncExitStack

import pytest

from raftchat.client import (
    Arrival,
    Changed,
    Client,
    Event,
    MarkRefused,
    MyRoom,
    Presence,
    Reacted,
    Stream,
    TopicChanged,
    Typing,
)
from tests.support.nodes.cluster import Cluster, Node
from tests.support.nodes.people import account
from tests.support.waiting import wait_for


async def until(stream: Stream, wanted: Event, repeat: Client | None = None) -> list[Event]:
    """The events before `wanted`. Signals may be lost, so `repeat` types again and again."""

    async def keep_typing() -> None:
        while repeat is not None and isinstance(wanted, Typing):
            await repeat.typing(wanted.room)
            await asyncio.sleep(0.5)

    before, typing = [], asyncio.create_task(keep_typing())
    while (event := await anext(stream)) != wanted:
        before.append(event)
    typing.cancel()
    return before


async def talk(nodes: list[Node], tokens: dict[str, str]) -> None:
    async with AsyncExitStack() as stack, asyncio.timeout(120):
        enter = stack.enter_async_context
        devices = [await enter(Client([node.url], token=tokens["yan"])) for node in nodes]
        zoe, bob = [await enter(Client([nodes[n].url], token=tokens[name])) for n, name in ((0, "zoe"), (2, "bob"))]
        yan = devices[1]
        await yan.create_room("hall")
        yans, bobs, _ = [await enter(each.stream(conversation=True, presence=True)) for each in (yan, bob, zoe)]
        await until(yans, Presence("zoe", True))

        (room,) = set(await asyncio.gather(zoe.direct("yan"), *(each.direct("zoe") for each in devices)))
        await zoe.set_topic(room, "plans")
        await until(yans, TopicChanged(room, "plans"))
        await until(yans, Typing(room, "zoe"), zoe)
        posted = [(await zoe.post(room, f"psst {n}")).id for n in range(10)]
        term = (await yan.status())["Term"]
        claims = [await asyncio.gather(*(each.claim_notification(room, n) for each in devices)) for n in posted]
        assert [sum(won) for won in claims] == [1] * len(posted) or (await yan.status())["Term"] > term

        nodes[0].kill()
        assert not await yan.claim_notification(room, posted[0])
        assert await devices[2].direct("zoe") == room
        listed = (await devices[2].rooms(prefix=room)).rooms[0]
        assert (listed.direct, listed.topic, await yan.topic(room)) == (("yan", "zoe"), "plans", "plans")
        overheard = await until(bobs, Typing("hall", "yan"), yan)
        assert all(isinstance(event, Presence) for event in overheard)
        heard = await until(yans, Presence("zoe", False))
        assert [event.message.id for event in heard if isinstance(event, Arrival)] == posted
        assert yans.online == {"bob", "yan"} <= set(await yan.online())


@pytest.mark.sampled(3, group="features in a failover")
def test_people_meet_across_workers_and_nodes(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3, "--workers", "2").start()
    wait_for("level 2", lambda: all(node.get("/raft").json()["FeatureLevel"] >= 2 for node in cluster), 30)
    leader = cluster.leader()
    tokens = {name: account(leader, name) for name in ("zoe", "yan", "bob")}
    asyncio.run(talk(sorted(cluster, key=lambda node: node is not leader), tokens))


async def applaud(nodes: list[Node], tokens: dict[str, str]) -> None:
    async with AsyncExitStack() as stack, asyncio.timeout(120):
        enter, urls = stack.enter_async_context, [node.url for node in nodes]
        yan = await enter(Client(urls, token=tokens["yan"]))
        zoe, bob = [await enter(Client(urls[1:], token=tokens[name])) for name in ("zoe", "bob")]
        message = (await zoe.post("hall", "done")).id
        yans = await enter(yan.stream(me=True, conversation=True, presence=True, compact=True))
        await enter(zoe.stream(presence=True))
        await until(yans, Presence("zoe", True))
        await zoe.react("hall", message, "👍")
        await until(yans, Reacted("hall", message, "👍", ("zoe",), ()))
        await bob.react("hall", message, "👍")
        nodes[0].kill()
        await zoe.unreact("hall", message, "👍")
        people = {"zoe"}
        while people != {"bob"}:
            match await anext(yans):
                case Reacted(added=added, removed=removed):
                    people = people.union(added).difference(removed)
                case Changed(message=changed):
                    people = {user for reaction in changed.reactions for user in reaction.users}
        assert await yans.mark_read("nowhere", message)
        await until(yans, MarkRefused("nowhere", message, "room_not_found", retryable=False))
        assert await yans.mark_read("hall", message)
        while not isinstance(record := await anext(yans), MyRoom):
            pass
        assert (record.read_id, record.unread) == (message, 0)


@pytest.mark.deep
def test_a_compact_stream_ends_with_the_right_reactions_when_its_node_dies(new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster(3).start()
    wait_for("level 2", lambda: all(node.get("/raft").json()["FeatureLevel"] >= 2 for node in cluster), 30)
    leader = cluster.leader()
    tokens = {name: account(leader, name) for name in ("zoe", "yan", "bob")}
    asyncio.run(applaud(sorted(cluster, key=lambda node: node is leader), tokens))
