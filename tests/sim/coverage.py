"""Coverage counters: how often a run reached each rare branch. A run of many seeds must reach all in `EXPECTED`.

Observes events like a checker, but never reports a violation.
"""

from __future__ import annotations

from raftchat.raft.messages import (
    AppendEntries,
    AppendReply,
    PeerMessage,
    ReadIndexReply,
    ReadIndexRequest,
    RequestVote,
    Role,
    TimeoutNow,
    VoteReply,
)

from .checkers import Checker
from .node import SimNode
from .simulation import Simulation

EXPECTED = (
    "access: closed with its room",
    "access: forbidden",
    "access: last_owner",
    "access: make",
    "access: member",
    "access: note",
    "access: open",
    "access: remove",
    "access: room_in_use",
    "access: room_not_empty",
    "access: room_not_found",
    "access: room_private",
    "account renamed",
    "ballast given up",
    "ballast made again",
    "change: change_in_progress",
    "change: done",
    "change: not_committed",
    "change: outcome_unknown",
    "checked quorum and stepped down",
    "clock leap not followed",
    "commit of earlier terms' entries",
    "conflict truncation",
    "disk filling",
    "disk lost",
    "disk lost after a vote",
    "disk lost after an entry was committed by it",
    "edit kept by compaction",
    "fast back-up over a run of terms",
    "file torn",
    "key known, its post committed",
    "leader left a full disk",
    "leader deposed with uncommitted entries",
    "learner promoted",
    "log prefix dropped",
    "mark changed a record",
    "member moved",
    "member removed",
    "membership changed",
    "message amended",
    "message deleted",
    "message doubled",
    "message edited",
    "message lost",
    "message moved",
    "message not amended: void",
    "message not deleted: it was gone",
    "message not edited: it was gone",
    "message not moved: void copy",
    "old disk put back",
    "only voter moved",
    "old text blanked",
    "old text found",
    "old text gone",
    "removed text gone",
    "post overwritten",
    "post went with its room, and is posted anew",
    "post repeated under its key",
    "power lost within a disk operation",
    "pre-vote refused to one that is behind",
    "pre-vote refused",
    "probe refused",
    "read asked of a follower",
    "read index failed",
    "read needed no iteration",
    "short iteration",
    "durable without an iteration",
    "post refused by its room",
    "read refused by one that does not lead",
    "read waited to be applied",
    "records dropped",
    "recovering member healed",
    "refused: disk full",
    "refused: lost",
    "refused: no leader",
    "refused: one by one",
    "refused: overloaded",
    "repair: a member that waits for its own answered",
    "repair: a start waits",
    "repair: another member's snapshot and table",
    "repair: at a start",
    "repair: filled in place",
    "repair: log replaced by a snapshot",
    "repair: segment rewritten",
    "repair: the log's end was lost",
    "restart with a longer log than committed",
    "retention planned",
    "room created",
    "segment compacted",
    "segment rolled",
    "search: found",
    "search: found as edited",
    "snapshot installed",
    "snapshot taken",
    "snapshot that contradicts a log",
    "snapshot transfer begun",
    "snapshot transfer broken",
    "snapshot transfer resumed",
    "snapshot with changed messages installed",
    "snapshot with private rooms installed",
    "snapshot's segments hold more than it",
    "sync outlived by a tail cut",
    "table: file pruned",
    "table: files adopted",
    "table: files adopted below newer changes",
    "table: flush refused by a full disk",
    "table: flushed",
    "table: level rose above rows",
    "table: merged",
    "table: merged above the oldest file",
    "table: snapshot refused by a full disk",
    "table: snapshot with files installed",
    "table: start from files",
    "table: start from files and newer rows",
    "torn tail cut",
    "transfer aborted",
    "transfer begun",
    "transfer done",
    "turn: ready",
    "turn: restart",
    "turn: unused",
    "vote granted",
    "vote lost",
    "vote of an earlier term",
    "vote refused",
    "vote without a winner",
)


class Coverage(Checker):
    def __init__(self, simulation: Simulation) -> None:
        super().__init__(simulation)
        self._reached = simulation.trace.reached
        self._before: dict[int, tuple[Role, int, int]] = {}
        """Node → role, term and commit index after its last iteration."""
        self._handing_over: dict[int, int] = {}
        """Term → node that was told to campaign."""

    def booted(self, node: SimNode) -> None:
        self._before.pop(node.id, None)
        if node.storage.log.recovery is not None and node.storage.log.recovery.torn:
            self._reached["torn tail cut"] += 1
        if node.view.last_index > self.simulation.committed.last_index:
            self._reached["restart with a longer log than committed"] += 1

    def truncated(self, node: SimNode, last_index: int) -> None:
        self._reached["conflict truncation"] += 1

    def sending(self, node: SimNode, target: int, message: PeerMessage) -> None:
        if type(message) is AppendEntries:
            return
        if type(message) is AppendReply:
            if not message.success and message.conflict_index:
                self._reached["probe refused"] += 1
                if message.hint_index < message.conflict_index - 1:
                    self._reached["fast back-up over a run of terms"] += 1
        elif type(message) is VoteReply:
            if message.pre:
                if not message.granted:
                    self._reached["pre-vote refused"] += 1
                    if message.term > self.simulation.nodes[target].term:
                        self._reached["pre-vote refused to one that is behind"] += 1
            else:
                self._reached["vote granted" if message.granted else "vote refused"] += 1
        elif type(message) is RequestVote:
            if message.transfer and not message.pre:
                self._handing_over[message.term] = node.id
        elif type(message) is TimeoutNow:
            self._reached["told to campaign"] += 1
        elif type(message) is ReadIndexRequest:
            self._reached["read asked of a follower"] += 1
        elif type(message) is ReadIndexReply and message.index == 0:
            self._reached["read refused by one that does not lead"] += 1

    def turned(self, node: SimNode) -> None:
        role, term, commit = node.role, node.term, node.commit_index
        before = self._before.get(node.id)
        self._before[node.id] = role, term, commit
        if before is None or before == (role, term, commit):
            return
        was, old_term, old_commit = before
        if was is Role.LEADER and role is not Role.LEADER:
            if term == old_term:
                self._reached["checked quorum and stepped down"] += 1
            elif node.storage.disk.full:
                self._reached["leader left a full disk"] += 1
            if node.view.last_index > commit:
                self._reached["leader deposed with uncommitted entries"] += 1
        elif was is Role.CANDIDATE and role is Role.FOLLOWER:
            self._reached["vote lost"] += 1
        elif was is Role.CANDIDATE and role is Role.PRECANDIDATE:
            self._reached["vote without a winner"] += 1
        if role is Role.LEADER:
            if was is not Role.LEADER and self._handing_over.get(term) == node.id:
                self._reached["transfer done"] += 1
            if commit > old_commit and node.view.terms[min(old_commit + 1, commit)] < term:
                self._reached["commit of earlier terms' entries"] += 1
