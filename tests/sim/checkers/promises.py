"""Checks that votes, terms and entries are durable before a node sends the reply that reports them.

The four safety checkers see such a bug only after a crash at the right moment. This one sees it immediately.
"""

from __future__ import annotations

from raftchat.raft.messages import AppendReply, PeerMessage, Role, VoteReply

from ..node import SimNode
from . import Checker


class Promises(Checker):
    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        durable = node.storage.durable_hard_state
        if type(message) is AppendReply:
            if not message.success:
                return
            durable_index = node.storage.durable_index
            if message.term > durable.term:
                self.fail(f"node {node.id} accepts entries in a term that it may forget: {message}")
            if message.match_index > durable_index:
                self.fail(f"node {node.id} says entry {message.match_index} is durable, and {durable_index} is")
        elif type(message) is VoteReply and message.granted and not message.pre:
            self.require(
                (durable.term, durable.vote) == (message.term, target) or durable.term > message.term,
                f"node {node.id} tells of a vote for {target} in term {message.term}; durable: {durable}",
            )

    def turned(self, node: SimNode) -> None:
        if node.role is Role.LEADER:
            durable = node.storage.durable_hard_state
            if durable.term != node.term or durable.vote != node.id:
                self.fail(f"node {node.id} leads term {node.term} by a vote that it may forget; durable: {durable}")
