"""The recovery state of a member that may have lost data: stores it, and explains what the member waits for.

`Recovery` is the driver's `IncarnationStore`. `raft/recovery.py` has the rule for when the log has recovered, and
`files/completeness.py` for when the files have.
"""

from __future__ import annotations

import logging
import shlex
import time
from collections.abc import Callable, Collection
from typing import Any

from raftchat.datadir import incarnation
from raftchat.datadir.incarnation import Incarnation
from raftchat.node.files.completeness import COMPARING, Completeness
from raftchat.raft import Status
from raftchat.raft.quorum import majority

log = logging.getLogger(__name__)

ELECTION_S = 1.5
"""Advice is logged only after this long without a leader."""
NO_MAJORITY_S = 10.0
"""A member with an empty directory that hears from no leader for this long says that it may need a takeover."""
LACKS_FILES = "files are missing"
"""The reason of a member that votes again."""


class Recovery:
    def __init__(
        self,
        data_dir: str,
        own: Incarnation,
        first_members: Collection[int],
        node_id: int,
        wake: Callable[[], None],
        clock_s: Callable[[], float] = time.monotonic,
    ) -> None:
        """`first_members`: the cluster's initial members, which may include this node. `wake()` wakes the driver."""
        self._data_dir = data_dir
        self._incarnation = own
        self._others = sorted(set(first_members) - {node_id})
        self._node_id = node_id
        self._wake = wake
        self._new: dict[int, bool] = {}
        """Peer heard since this process started → whether it has no history."""
        self._clock_s = clock_s
        self._leader_s = clock_s()
        """When a leader was last known, or else when this process started."""
        self._logged = ""
        self._failed = ""
        self._logged_files = False
        self.files: Completeness | None = None

    @property
    def recovering(self) -> bool:
        return self._incarnation.recovering != incarnation.NOT_RECOVERING

    @property
    def incarnation(self) -> int:
        return self._incarnation.incarnation

    def heard(self, peer: int, is_new: bool) -> None:
        """Record what a peer said in a handshake, incoming or outgoing."""
        self._new[peer] = is_new
        if self.recovering:
            self._wake()

    @property
    def may_be_new(self) -> bool:
        """Whether this node and all peers heard so far have no history."""
        return self._incarnation.recovering == incarnation.NEW and all(self._new.values())

    @property
    def may_join_instead(self) -> bool:
        """Whether this node has only assumed its cluster and epoch. A peer that agreed may have taken over since."""
        return self._incarnation.recovering == incarnation.NEW

    def is_new_cluster(self) -> bool:
        return self._incarnation.recovering == incarnation.NEW and all(self._new.get(other) for other in self._others)

    def end_recovery(self) -> bool:
        if self.files is not None and not self.files.may_end_recovery():
            return False
        try:
            self._incarnation = incarnation.end_recovery(self._data_dir, self._incarnation)
        except OSError as error:
            self._log_failure("Recovered, but cannot record that on disk", error)
            return False
        log.info("This node votes and counts", extra={"incarnation": f"{self._incarnation.incarnation:016x}"})
        return True

    def begin_incarnation(self) -> int:
        try:
            self._incarnation = incarnation.begin(self._data_dir, incarnation.ROLLED_BACK)
        except OSError as error:
            self._log_failure("This node has to recover, but cannot record that on disk", error)
            return 0
        log.error(
            "This node lacks entries that it had stored and acknowledged: its disk was put back to an earlier state, "
            "or loses what was flushed. It recovers from the others"
        )
        return self._incarnation.incarnation

    def _log_failure(self, what: str, error: OSError) -> None:
        if str(error) != self._failed:
            self._failed = str(error)
            log.error(what, extra={"error": str(error)})

    def log_progress(self, status: Callable[[], Status], connected: Callable[[int], bool]) -> None:
        """Log what this member waits for, whenever that changes."""
        if lacking := self._waits_for_files():
            # The number changes with every file.
            if not self._logged_files and lacking != COMPARING:
                self._logged_files = True
                log.warning("This node is not complete: %s. Do not replace another node's disk yet", lacking)
            return
        if not self.recovering:
            if self._logged_files:
                self._logged_files = False
                log.info("This node is complete: it has fetched every file that another member has")
            return
        now = status()
        if now.leader:
            self._leader_s = self._clock_s()
        lasts = self._clock_s() - self._leader_s > ELECTION_S
        if (waiting := self.waits_for(now, connected, lasts=lasts)) != self._logged:
            self._logged = waiting
            if self.may_be_new:
                log.info("This node is new: %s", waiting)
            elif self._incarnation.recovering == incarnation.JOINED:
                log.info("This node joins its cluster: %s", waiting)
            else:
                log.warning("This node is recovering (%s): %s", self._incarnation.recovering, waiting)

    def status(self, status: Status, connected: Callable[[int], bool]) -> dict[str, Any] | None:
        """For `GET /raft`; None: not recovering."""
        lacking = self._waits_for_files()
        if not self.recovering:
            return {"Reason": LACKS_FILES, "Waiting": lacking} if lacking else None
        return {"Reason": self._incarnation.recovering, "Waiting": lacking or self.waits_for(status, connected)}

    def as_member(self) -> dict[str, Any]:
        """What the leader cannot know of this member, for `Members` of `GET /raft`."""
        if lacking := self._waits_for_files():
            return {"Recovering": True, "Waiting": lacking}
        return {"Recovering": True} if self.recovering and not self.may_be_new else {}

    def _waits_for_files(self) -> str:
        if self.files is None or (self.recovering and not self.files.has_recovered_log):
            return ""
        return self.files.waits_for()

    def waits_for(self, status: Status, connected: Callable[[int], bool], *, lasts: bool = True) -> str:
        """Describe what this member waits for. `lasts`: there has been no leader for longer than an election takes."""
        if status.barrier_index:
            return f"it gets the entries up to {status.barrier_index} from node {status.leader}"
        if status.leader:
            return f"a majority must confirm node {status.leader} without it, by committing a new entry"
        if self.may_be_new:
            missing = [other for other in self._others if other not in self._new]
            if not missing:
                return "the cluster begins"
            return f"a new cluster begins once all its members have met; not heard yet: {_nodes(missing)}"
        voters = status.membership.voters
        if not voters:
            advice = (
                ". If the others are no majority without it, as in a cluster of two, it cannot recover: run "
                "`raft-chat recover` on a server that has the data"
            )
            has_waited = self._clock_s() - self._leader_s > NO_MAJORITY_S
            return f"it has to hear from a member who belongs to the cluster{advice * has_waited}"
        others = [voter for voter in voters if voter != status.node_id]
        silent = [voter for voter in others if not connected(voter)]
        need = f"{majority(len(voters))} of the {len(others)} other voters must be up and not recovering"
        if silent:
            return f"{need}, and {_nodes(silent)} cannot be reached"
        if not lasts:
            return f"{need}, and they choose a leader now"
        empty = [voter for voter in others if self._new.get(voter)]
        if empty and len(others) - len(empty) < majority(len(voters)):
            return (
                f"{need}, and {_nodes(empty)} started empty as well. To keep what the others hold, run "
                "`raft-chat recover` on one of them; to begin anew, start all nodes with an empty "
                "--data-dir"
            )
        trust = (
            "If their nodes wrote nothing since they were copied, or only a new kernel or mount makes them look like "
            f"copies, stop the nodes, run `raft-chat trust {shlex.quote(self._data_dir)}` for each, and start them. "
            "Else "
        )
        return (
            f"{need}, and they choose a leader now. Only if there is none for minutes, too many directories were "
            f"emptied or are copies. {trust if self._incarnation.recovering in incarnation.LOOKS_COPIED else 'Then '}"
            "run `raft-chat recover` on the server with the best copy"
        )


def _nodes(nodes: Collection[int]) -> str:
    return f"node{'s' * (len(nodes) > 1)} {', '.join(map(str, nodes))}"
