"""When a node may take over, who may tell a node that its epoch has ended, and what a takeover does to the state."""

from __future__ import annotations

from dataclasses import replace

import pytest

from raftchat._log import Entry
from raftchat.chat.apply import apply_command
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.cluster.health import Announce, Delivered, OpenProblem
from raftchat.chat.cluster.join_tokens import CreateToken
from raftchat.chat.cluster.takeovers import TakeOver
from raftchat.chat.hooks.commands import switch_outgoing
from raftchat.chat.state import ChatState
from raftchat.datadir import identity
from raftchat.datadir.cluster_view import Standing
from raftchat.node.takeover.verdict import Answer, NoView, Place, Verdict
from raftchat.peers.handshake import Accepted, Dialled, HandshakeFailed
from raftchat.peers.handshake_messages import Call
from raftchat.peers.key_proof import ClusterKeys
from raftchat.raft import Membership
from tests.support.cluster_views import cluster_view

URLS = [f"http://node-{node}.test:1" for node in range(1, 6)]
OWN = identity.bootstrap(1, URLS)
EQUAL = cluster_view(OWN.cluster_id, 1, 0, OWN.members, "", False, standing=Standing(3, 50))
EMPTY = replace(EQUAL, is_new=True, standing=Standing(0, 0, True))
KEYS = ClusterKeys([bytes(32)])


@pytest.mark.parametrize(
    ("rounds", "reason"),
    [
        ([[NoView.DARK, NoView.STOPPED, NoView.BROKEN, EQUAL]], ""),
        ([[EMPTY, EMPTY, replace(EQUAL, cluster_id="other"), EQUAL]], ""),
        ([[EQUAL, replace(EQUAL, standing=Standing(2, 99, is_recovering=True))]], ""),
        ([[NoView.HANGS], [EMPTY]], ""),
        ([[EQUAL, NoView.DARK], [NoView.STOPPED, EQUAL]], "3 of 5 voters"),
        ([[NoView.HANGS], [NoView.STOPPED]], "may only be slow"),
        ([[NoView.LOCKED]], "another cluster key"),
        ([[replace(EQUAL, standing=Standing(4, 10))]], "more recent"),
        ([[replace(EQUAL, standing=Standing(3, 51))]], "more recent"),
        ([[replace(EQUAL, standing=Standing(3, 50, has_leader=True))]], "has a leader"),
        ([[NoView.TOO_OLD]], "runs a version before 0.6.0. Upgrade it first"),
        ([[replace(EQUAL, epoch=9, ended_epochs=(1,))]], "recovered already"),
    ],
)
def test_verdict_on_the_answers_of_the_other_nodes(rounds: list[list[Answer]], reason: str) -> None:
    verdict = Verdict(OWN, Membership(OWN.members), Standing(3, 50))
    for answers in rounds:
        verdict.note({Place(node, URLS[node - 1]): answer for node, answer in enumerate(answers, 2)})
    assert reason in verdict.refusal() if reason else not verdict.refusal()


@pytest.mark.parametrize(("epoch", "is_new", "stops"), [(1, False, True), (1, True, False), (5, False, False)])
def test_only_a_node_with_data_of_an_ended_epoch_is_told_to_stop(epoch: int, is_new: bool, stops: bool) -> None:
    # The dialled address now belongs to a node with the dialler's own id.
    accepted = Accepted("c", 2, lambda: {1, 2}, epoch=9, keys=KEYS, nonce=bytes(32), ended_epochs=(1,))
    dialled = Dialled("c", 2, 3, "host", epoch=epoch, is_new=is_new, keys=KEYS, nonce=bytes(32))
    refused = accepted.feed(dialled.feed(accepted.feed(dialled.request).data).data)
    with pytest.raises(HandshakeFailed) as caught:
        dialled.feed(refused.reply)
    assert caught.value.has_epoch_ended == stops


@pytest.mark.parametrize("is_empty", [True, False])
def test_only_an_empty_node_follows_a_call_from_a_later_epoch(is_empty: bool) -> None:
    calls: list[Call] = []
    accepted = Accepted("c", 1, lambda: {1, 2}, epoch=1, is_new=lambda: is_empty, on_call=calls.append)
    accepted.feed(Dialled("c", 2, 1, "host", epoch=9, url=URLS[4]).request)
    assert calls == [Call(2, URLS[4], True)] * is_empty


def test_answer_without_the_cluster_key_stops_no_node() -> None:
    without_key = Accepted("c", 1, tuple, epoch=9, ended_epochs=(1,))
    refused = without_key.feed(Dialled("c", 2, 1, "host", epoch=1).request)
    with pytest.raises(HandshakeFailed, match="recovered without") as caught:
        Dialled("c", 2, 1, "host", epoch=1, keys=KEYS, nonce=bytes(32)).feed(refused.reply)
    assert (caught.value.has_epoch_ended, caught.value.not_member_at) == (False, None)


def test_takeover_drops_join_tokens_and_lost_nodes_problems_and_leaves_paused_hooks_off() -> None:
    state = ChatState()
    problems = [OpenProblem("member_down", 3, 0, "", False), OpenProblem("disk_low", 2, 0, "", False)]
    commands = [raise_level(5), Announce(0, "text", problems, True).command(), Delivered(2).command()]
    commands += [switch_outgoing(0, 1), CreateToken("0" * 64, 0).command(), TakeOver(2, 7, 9, 5, 0).command()]
    for index, (kind, key, value) in enumerate(commands, 1):
        apply_command(state, Entry(index, 1, 1000, kind, key, b"", value))
    assert (list(state.health.open), state.join_tokens.tokens, state.hooks.epoch) == ([("disk_low", 2)], {}, 1)
