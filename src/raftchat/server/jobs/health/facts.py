"""What the checks of health read (`Facts`), and what they return (`Finding`).

A detail is plain text, and may quote other programs. A remedy is only our own text, with commands between backticks.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from msgspec import Struct

from raftchat.chat.cluster.domain_names import DnsFault
from raftchat.chat.cluster.health import GoodBackup, ProblemID
from raftchat.chat.cluster.offsite import NoteOffsite
from raftchat.chat.hooks.registry import Hook
from raftchat.chat.state import ChatState
from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.server.core.services.job_failures import JobFailure, Work
from raftchat.server.jobs.health.members import ClusterStatus, Member
from raftchat.server.jobs.reachability.routes import Route

DAY_MS = 86_400_000
READ_LOG = "read its log (`journalctl -u raft-chat`)"
COPY_AGE_MAX_INTERVALS = 8
"""A copy elsewhere counts for this many intervals between backups. So a weekly one is enough."""
_LISTED_MAX = 3


class Finding(NamedTuple):
    code: str
    node: int
    """0: it concerns the whole cluster."""
    detail: str
    remedy: str
    is_critical: bool = False
    """People cannot post, or soon cannot."""
    cause: str = ""
    """The code of another problem that explains this finding, beyond those that `causes.py` lists for its code."""

    @property
    def id(self) -> ProblemID:
        return self.code, self.node


class Facts(Struct, frozen=True):
    config: Config
    status: ClusterStatus
    state: ChatState
    now_ms: int
    lag_ms: Mapping[int, int]
    """By member: the age of the oldest committed entry that it lacks."""
    hooks: Sequence[Hook]
    """The outgoing hooks that nobody has turned off."""
    dns: Sequence[DnsFault]
    job_failures: Sequence[JobFailure] = ()
    failing_bots: Mapping[str, str] = {}
    """By name: why the requests to a bot fail."""
    routes: Sequence[Route] = ()
    """The result of the reachability check for each public address and URL."""
    has_turn_secret: bool = False
    call_failed_ms: int = 0
    """When a participant of a built-in call last could not connect, under the present settings. 0: never."""

    def job_failure(self, work: Work, node: int = 0) -> str:
        """Return why `work` keeps failing on `node`, or an empty string. Node 0 stands for the leader."""
        return next((each.reason for each in self.job_failures if (each.work, each.node) == (work, node)), "")

    def is_down(self, member: Member) -> bool:
        return member.is_down(self.config.election_timeout_ms)

    def is_behind(self, member: Member) -> bool:
        return self.lag_ms.get(member.id, 0) > self.config.member_lag_max_ms

    @property
    def rejects_leader(self) -> bool:
        """Whether the node that answers does not follow the leader, because their logs contradict each other."""
        return any(each.rejects_leader for each in self.status.members if each.id == self.status.id)

    @property
    def majority(self) -> int:
        return len(self.status.voters) // 2 + 1

    @property
    def survives(self) -> int:
        """How many more voters may fail."""
        able = [
            member
            for member in self.status.voters
            if not (self.is_down(member) or member.recovering or member.disk_full or self.is_behind(member))
            and not member.rejects_leader
        ]
        return max(0, len(able) - self.majority) if self.status.leader else 0

    @property
    def backups(self) -> dict[int, GoodBackup]:
        """The last backup of each present or former member, as the log shall remember it.

        A backup counts as lost if its member was removed, or answers and knows nothing of it: the server was replaced.
        """
        silent = {member.id for member in self.status.members if not member.version}
        known = {node: each if node in silent else each.lost() for node, each in self.state.health.backups.items()}
        reported = {member.id: member.backup for member in self.status.members if member.backup.time_ms}
        backups = known | {node: GoodBackup(each.time_ms, each.index) for node, each in reported.items()}
        return {node: self._not_dated_ahead(node, backup) for node, backup in backups.items()}

    def _not_dated_ahead(self, node: int, backup: GoodBackup) -> GoodBackup:
        """Return the backup, redated to its first report if a wrong clock dated it in the future.

        A future date would hide that later backups are overdue.
        """
        latest_ms, noted = self.now_ms + self.config.clock_leap_max_ms, self.state.health.backups.get(node)
        # The note is itself an entry, so a later backup has a higher index.
        if noted and noted.last_index == backup.last_index > 0 and noted.time_ms <= latest_ms:
            return noted if noted.time_ms < backup.time_ms - self.config.clock_leap_max_ms else backup
        return backup if backup.time_ms <= latest_ms else backup._replace(time_ms=int(self.now_ms))

    @property
    def kept_backups(self) -> dict[int, GoodBackup]:
        """The last backup of each member, without the lost ones."""
        return {node: backup for node, backup in self.backups.items() if backup.last_index}

    @property
    def offsite(self) -> NoteOffsite:
        """Which members copy their backups off the machine now, and whose copies have ended by accident."""
        noted = self.state.offsite_copies.noted
        if copying := sorted(member.id for member in self.status.members if self._copies_offsite(member)):
            return NoteOffsite(copying, [])
        # A member that still knows of its copies has kept its directory, so somebody has ended them on purpose.
        on_purpose = {each.id for each in self.status.members if each.offsite.turned_off or each.offsite.time_ms}
        return NoteOffsite([], [node for node in noted.copying if node not in on_purpose] or noted.lost)

    def _copies_offsite(self, member: Member) -> bool:
        """Whether the member has --after-backup, or has lately copied by hand. A silent member stays as noted."""
        if not member.version:
            return member.id in self.state.offsite_copies.noted.copying
        recent_ms = self.now_ms - COPY_AGE_MAX_INTERVALS * self.config.backup_interval_ms
        return bool(member.offsite.expected_ms) or member.offsite.time_ms > recent_ms


def format_time(time_ms: int) -> str:
    return f"{rfc3339(time_ms)[:16].decode().replace('T', ' ')} UTC"


def counted(number: int, noun: str) -> str:
    return f"{number} {noun}{'s' * (number != 1)}"


def listed(items: Sequence[str]) -> str:
    more = f"; and {len(items) - _LISTED_MAX} more" if len(items) > _LISTED_MAX else ""
    return f"{'; '.join(item.rstrip('.') for item in items[:_LISTED_MAX])}{more}."
