"""Tests when a node that lost its directory drops its new, empty chat and rejoins its former cluster."""

import asyncio

import pytest

from raftchat.chat.state import COMMANDS
from raftchat.datadir import identity
from raftchat.node.membership.second_chat import OWN_KINDS, SecondChat
from raftchat.peers.handshake_messages import Call
from tests.support.cluster_views import cluster_view

OWN, OTHER = "http://own.test:1", "http://other.test:1"
KINDS_OF_A_USED_CHAT = {
    17,
    18,
    *range(20, 24),
    *range(25, 43),
    44,
    45,
    46,
    48,
    50,
    51,
    53,
    54,
    56,
    58,
    59,
    61,
    *range(63, 76),
    77,
    78,
    81,
    83,
    85,
    *range(98, 101),
    106,
    *range(108, 115),
    120,
    124,
    125,
    *(130, 134, 135, 140, 142, 150, 151),
    *(160, 161, 164, 168, 173, 174, 177, 180, 181),
}


def test_each_kind_of_entry_is_classed_as_a_sign_of_use_or_not():
    assert COMMANDS.keys() - OWN_KINDS == KINDS_OF_A_USED_CHAT, (
        "add a new kind to OWN_KINDS if a node without accounts and messages writes it by itself, and otherwise here"
    )


def test_caller_without_the_key_neither_stops_an_unused_node_nor_displaces_its_cluster():
    members = {1: OWN, 2: OTHER}
    views = {OTHER: cluster_view("former", 0, 5, members, "", False, {1: OWN})}
    chat = SecondChat(identity.bootstrap(1, [OWN], "new"), views.__getitem__, lambda: True)

    async def rejoin(former):
        raise InterruptedError(former.cluster_id)

    chat.called(Call(2, "http://stranger.test:1", is_proved=False))
    assert chat.as_member() == {}
    chat.called(Call(2, OTHER, is_proved=True))
    with pytest.raises(InterruptedError, match="former"):
        asyncio.run(chat.watch(rejoin))
