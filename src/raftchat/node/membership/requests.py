"""Carries membership change requests from a worker to the leader's log, and their results back.

`Driver` calls it each iteration. Like a post, a request waits a limited time for a leader. It also waits briefly for
the previous change, which may be an automatic promotion. If the answer is lost, the result is `outcome_unknown`. A
leader that must leave the voters transfers leadership first, and its successor gets the request.

`rules.py` maps requests to steps. `raft/membership_change.py` decides which steps are safe.
"""

from __future__ import annotations

import logging
from collections.abc import Callable
from dataclasses import dataclass
from math import inf
from typing import Protocol

from raftchat.config import Config
from raftchat.datadir.errors import DISK_FULL
from raftchat.ipc.membership_requests import DONE, IN_PROGRESS, RETRY, Action, Change, ChangeResult
from raftchat.node.driver_interfaces import Network, NodeLog
from raftchat.node.membership import rules
from raftchat.peers.codec import ChangeAnswer, ChangeRequest
from raftchat.raft import ChangeRefused, Membership, Raft, Role

log = logging.getLogger(__name__)

NOT_DECIDED = ChangeResult(
    "outcome_unknown",
    "The change was handed to the leader, but no decision came in time. It may be made, now or later: look at the "
    "members before asking for it again.",
)
HANDOVERS_MAX = 2
"""Limits the attempts, because posts wait during each leadership transfer."""
NO_LEADER = ChangeResult("no_leader", "No leader is known: an election is under way, or a majority is not reachable.")
OVERWRITTEN = ChangeResult(
    "not_committed", "The leader changed before this was committed. It was not done and will not be."
)
Reply = Callable[[ChangeResult], None]


class Requester(Protocol):
    """A worker."""

    def changed(self, context: int, result: ChangeResult) -> None: ...


@dataclass(slots=True)
class _Request:
    """An unanswered request from a worker of this node."""

    requester: Requester
    context: int
    change: Change
    wait_until_ms: float = 0.0
    """Deadline for finding a leader. Both deadlines count from the next iteration, since the last may be hours ago."""
    decide_until_ms: float = 0.0
    not_before_ms: float = 0.0
    sent_to: int = 0
    """Node that was asked; 0: nobody yet."""
    conflict_until_ms: float = inf
    """Deadline for the previous change to commit. Set by the first IN_PROGRESS answer."""
    handovers: int = 0
    """Number of failed leadership transfers for this request."""


@dataclass(slots=True)
class _Appended:
    """An undecided change that this node appended as the leader."""

    index: int
    term: int
    reply: Reply
    decide_until_ms: float


@dataclass(slots=True)
class _Transfer:
    to: int
    reply: Reply
    decide_until_ms: float
    leaves: bool = False
    """The transfer only prepares this node's removal or demotion, which the successor carries out."""


class MembershipRequests:
    def __init__(
        self,
        config: Config,
        node_id: int,
        raft: Raft,
        log: NodeLog,
        transport: Network,
        request: int = 0,
        own_url: str = "",
    ) -> None:
        """`request`: see `Forwards`. `own_url`: this node's peer URL, which it announces if it is the only voter."""
        self._own_url = own_url
        self._config = config
        self._node_id = node_id
        self._raft = raft
        self._log = log
        self._transport = transport
        self._request = request
        self._arrived: list[_Request] = []
        """Since the last iteration."""
        self._pending: dict[int, _Request] = {}
        """By request number, oldest first."""
        self._forwarded: list[tuple[int, int, Change]] = []
        self._answers: list[tuple[int, ChangeResult]] = []
        self._broken: list[int] = []
        self._appended: list[_Appended] = []
        self._transfers: list[_Transfer] = []
        self._now_ms = 0.0
        self.stopping = False

    # Input

    def ask(self, requester: Requester, context: int, change: Change) -> None:
        """A worker's request: answered by `changed`, once."""
        self._arrived.append(_Request(requester, context, change))

    def forwarded(self, follower: int, request: int, change: Change) -> None:
        """A follower forwards a request, because it takes this node for the leader."""
        self._forwarded.append((follower, request, change))

    def answered(self, request: int, result: ChangeResult) -> None:
        """The leader answered a request of this node."""
        self._answers.append((request, result))

    def broken(self, peer: int) -> None:
        """The connection to or from this peer is gone: requests or their answers may have been on it."""
        self._broken.append(peer)

    # In each iteration

    def iterate(self, now_ms: float, wall_ms: int) -> None:
        """Forward or append pending requests. Called before `Raft.ready`."""
        self._now_ms = now_ms
        if self._own_url and self._raft.is_ready:
            self._announce_own_url(wall_ms)
        if not (self._arrived or self._pending or self._forwarded or self._answers or self._broken):
            return
        self._accept_new()
        answers, self._answers = self._answers, []
        for request, result in answers:
            self._finish(request, result)
        broken, self._broken = self._broken, []
        for request, pending in list(self._pending.items()):
            if pending.sent_to in broken and pending.sent_to:
                self._finish(request, NOT_DECIDED)
        forwarded, self._forwarded = self._forwarded, []
        for follower, request, change in forwarded:
            self._lead(change, wall_ms, self._answer_to(follower, request))
        for request, pending in list(self._pending.items()):
            self._advance(request, pending, wall_ms)

    def committed(self) -> None:
        """Answer the requests that are decided. Called after `Raft.ready`."""
        raft = self._raft
        if self._appended:
            appended, self._appended = self._appended, []
            for change in appended:
                if change.index <= raft.commit_index:
                    same = self._log.term_at(change.index) == change.term
                    change.reply(DONE if same else OVERWRITTEN)
                elif change.index > self._log.last_index or self._log.term_at(change.index) != change.term:
                    change.reply(OVERWRITTEN)
                elif self._now_ms >= change.decide_until_ms:
                    change.reply(NOT_DECIDED)
                else:
                    self._appended.append(change)
        if self._transfers:
            transfers, self._transfers = self._transfers, []
            for transfer in transfers:
                if (result := self._transferred(transfer)) is not None:
                    transfer.reply(result)
                else:
                    self._transfers.append(transfer)

    @property
    def deadline_ms(self) -> float:
        """When the next iteration is due, on the clock of `iterate`; inf if only input requires one."""
        deadline_ms = inf
        if not (self._pending or self._appended or self._transfers):
            return deadline_ms
        for pending in self._pending.values():
            if pending.sent_to:
                deadline_ms = min(deadline_ms, pending.decide_until_ms)
            else:
                later_ms = pending.not_before_ms if pending.not_before_ms > self._now_ms else pending.wait_until_ms
                deadline_ms = min(deadline_ms, later_ms, pending.wait_until_ms)
        due = [appended.decide_until_ms for appended in self._appended]
        due += [transfer.decide_until_ms for transfer in self._transfers]
        return min([deadline_ms, *due])

    # Requests from this node's workers

    def _accept_new(self) -> None:
        config = self._config
        patience_ms = config.leader_wait_max_ms + 2 * config.election_timeout_ms
        arrived, self._arrived = self._arrived, []
        for pending in arrived:
            self._request += 1
            pending.wait_until_ms = self._now_ms + patience_ms
            pending.decide_until_ms = pending.wait_until_ms + config.request_timeout_ms
            self._pending[self._request] = pending

    def _advance(self, request: int, pending: _Request, wall_ms: int) -> None:
        now_ms, leader = self._now_ms, self._raft.leader
        if pending.sent_to:
            if now_ms >= pending.decide_until_ms:
                self._finish(request, NOT_DECIDED)
        elif now_ms >= pending.wait_until_ms:
            self._finish(request, NO_LEADER)
        elif now_ms < pending.not_before_ms or leader == 0:
            pass
        elif leader == self._node_id:
            pending.sent_to = leader
            self._lead(pending.change, wall_ms, lambda result: self._finish(request, result))
        elif self._transport.connected(leader) and self._transport.send(leader, ChangeRequest(request, pending.change)):
            pending.sent_to = leader

    def _finish(self, request: int, result: ChangeResult) -> None:
        pending = self._pending.get(request)
        if pending is None:
            return
        if self._may_ask_again(pending, result):
            pending.sent_to = 0
            pending.not_before_ms = self._now_ms + self._config.heartbeat_interval_ms
            return
        if result.code == RETRY:
            result = ChangeResult("transfer_failed", result.detail) if result.detail else NO_LEADER
        del self._pending[request]
        pending.requester.changed(pending.context, result)

    def _may_ask_again(self, pending: _Request, result: ChangeResult) -> bool:
        """Whether to retry. Only an answer that guarantees that nothing was done allows it."""
        now_ms = self._now_ms
        if result.code == IN_PROGRESS:
            # Give up before a leader without a majority steps down, or the client would get that error instead.
            pending.conflict_until_ms = min(pending.conflict_until_ms, now_ms + self._config.election_timeout_ms / 2)
            return now_ms < pending.conflict_until_ms and not self.stopping
        pending.handovers += bool(result.detail)
        return (
            result.code == RETRY
            and pending.handovers < HANDOVERS_MAX
            and now_ms < pending.wait_until_ms
            and not self.stopping
        )

    # As the leader

    def _answer_to(self, follower: int, request: int) -> Reply:
        def reply(result: ChangeResult) -> None:
            # If this cannot be sent, the follower times out and reports an unknown outcome.
            self._transport.send(follower, ChangeAnswer(request, result))

        return reply

    def _lead(self, change: Change, wall_ms: int, reply: Reply) -> None:
        """Carry out or refuse a request. `committed` answers an appended change."""
        raft, config = self._raft, self._config
        if self.stopping:
            reply(ChangeResult("shutting_down", "This node is shutting down. Ask another one."))
            return
        status = raft.status()
        if not raft.is_ready or status.transfer_to:
            reply(ChangeResult(RETRY))
            return
        if change.action is Action.TRANSFER:
            self._transfer(change, reply)
            return
        step = rules.step(status, change, self._now_ms, config.election_timeout_ms)
        if isinstance(step, ChangeResult):
            reply(step)
            return
        if self._node_id not in step.voters:
            successor = rules.successor(status, self._now_ms, config.election_timeout_ms)
            if successor:
                log.info("Handing leadership over before leaving the voters", extra={"to": successor})
                self._hand_over(successor, reply, leaves=True)
            else:
                reply(ChangeResult("would_lose_quorum", "No other voter answers to whom leadership could be given."))
            return
        try:
            index = raft.propose_membership(step, wall_ms)
        except ChangeRefused as refused:
            # Temporary refusals were handled above.
            reply(ChangeResult("change_refused", f"Not now: {refused}."))
        except OSError as error:
            if error.errno not in DISK_FULL or self._log.failed:
                raise
            reply(ChangeResult("disk_full", "The leader's disk is full: the change cannot be stored."))
        else:
            log.info("Changing the members", extra={"change": change.action, "member": change.node, "index": index})
            self._appended.append(_Appended(index, raft.term, reply, self._now_ms + config.request_timeout_ms))

    def _announce_own_url(self, wall_ms: int) -> None:
        """If the only voter was started at a new URL, append that URL for present and future members."""
        membership, node = self._raft.membership, self._node_id
        if membership.voters.keys() != {node} or membership.voters[node] == self._own_url:
            self._own_url = ""
            return
        after = Membership({node: self._own_url}, membership.learners, membership.promoting)
        try:
            index = self._raft.propose_membership(after, wall_ms)
        except ChangeRefused:
            return  # A later iteration retries.
        except OSError as error:
            if error.errno not in DISK_FULL or self._log.failed:
                raise
            return
        log.info("This node is reached at another URL now", extra={"url": self._own_url, "index": index})

    def _transfer(self, change: Change, reply: Reply) -> None:
        status, config = self._raft.status(), self._config
        to = rules.transfer_target(status, change.node, self._now_ms, config.election_timeout_ms)
        if isinstance(to, ChangeResult):
            reply(to)
            return
        self._hand_over(to, reply)

    def _hand_over(self, to: int, reply: Reply, *, leaves: bool = False) -> None:
        self._raft.transfer_leadership(to)
        decide_until_ms = self._now_ms + 3 * self._config.election_timeout_ms
        self._transfers.append(_Transfer(to, reply, decide_until_ms, leaves))

    def _transferred(self, transfer: _Transfer) -> ChangeResult | None:
        raft = self._raft
        if raft.role is Role.LEADER:
            if raft.status().transfer_to:
                return None
            return ChangeResult(
                RETRY if transfer.leaves else "transfer_failed",
                f"Node {transfer.to} did not take over in time; node {self._node_id} still leads.",
            )
        if transfer.leaves:
            return ChangeResult(RETRY)  # The new leader will make the change.
        if raft.leader == transfer.to:
            return DONE
        if raft.leader or self._now_ms >= transfer.decide_until_ms:
            who = f"node {raft.leader} leads" if raft.leader else "no leader is known yet"
            return ChangeResult("transfer_failed", f"Node {transfer.to} did not take over; {who}.")
        return None
