"""Polls on real nodes: votes that race through a failover, and a cluster with a node of 0.4.0."""

import asyncio
from contextlib import AsyncExitStack

import pytest

from raftchat.chat.conversation.polls import OPTION_EMOJI
from raftchat.client import Client
from tests.support.nodes.people import account

NAMES = ("ada", "bob", "cyd", "dan")
OPTIONS = ("Pizza", "Soup", "Salad")
ROUNDS = 6


@pytest.mark.sampled(3, group="features in a failover")
def test_votes_that_race_through_a_failover_are_each_counted_once(three_nodes):
    """Each person has a device at each node, and all three vote for different options at the same time."""
    leader, survivors = three_nodes.leader(), three_nodes.followers()
    urls = [node.url for node in (*survivors, leader)]
    tokens = {name: account(leader, name) for name in NAMES}

    async def vote(name, device, emoji, singles, multiples):
        for number, (single, multiple) in enumerate(zip(singles, multiples, strict=True)):
            await asyncio.gather(device.react("hall", single, emoji), device.react("hall", multiple, emoji))
            if number == ROUNDS // 2 and leader.running():
                leader.kill()  # The other devices are in the middle of their requests.
            assert sum(name in users for users in (await device.message("hall", single)).votes.values()) == 1

    async def race():
        async with AsyncExitStack() as stack:
            devices = [
                (name, await stack.enter_async_context(Client(urls[at:] + urls[:at], token=token)), OPTION_EMOJI[at])
                for name, token in tokens.items()
                for at in range(3)
            ]
            author = devices[0][1]
            singles = [await author.post_poll("hall", "One?", OPTIONS, key=f"k{number}") for number in range(ROUNDS)]
            multiples = [await author.post_poll("hall", "Any?", OPTIONS, multiple=True) for _ in range(ROUNDS)]
            await asyncio.gather(*(vote(*device, singles, multiples) for device in devices))
            assert await author.post_poll("hall", "One?", OPTIONS, key="k0") == singles[0]

    asyncio.run(race())
    assert not leader.running()
    leader.start()
    leader.wait_ready()
    polls, *others = (node.history("hall") for node in three_nodes)
    assert others == [polls, polls]
    voters = [sorted(user for each in poll["Reactions"] for user in each["Users"]) for poll in polls]
    assert voters == [sorted(NAMES)] * ROUNDS + [sorted(NAMES * 3)] * ROUNDS
