"""Finds what keeps a node from taking posts in the members' reports, and words it for a phone's screen."""

from __future__ import annotations

from typing import NamedTuple

from raftchat.config import Config
from raftchat.server.health.members import ClusterStatus, Member

CHAT_STOPPED = "Nobody can post"
SEE_STATUS = "Run “raft-chat status” there."


class Obstacle(NamedTuple):
    """Why a node takes no posts, in the words of the push to the administrators."""

    title: str
    cause: str
    remedy: str
    others_tell: bool = False
    """Whether the rest of the cluster is known to work. Its leader then tells the administrators of this node."""


def only_here(node: int) -> str:
    """Return the title for a node that cannot know whether the others still take posts."""
    return f"Server {node} takes no posts"


def is_hanging(config: Config, member: Member) -> bool:
    """Whether the member has waited for its disk for longer than a post may take."""
    return member.flushing_ms > config.request_timeout_ms


def lacks_working_disks(config: Config, status: ClusterStatus) -> bool:
    """Whether the voters that are connected and can store a post are no majority."""
    able = [
        each
        for each in status.voters
        if _is_up(config, each) and not (each.disk_full or each.recovering or is_hanging(config, each))
    ]
    return 2 * len(able) <= len(status.voters)


def _is_up(config: Config, member: Member) -> bool:
    if member.match_index is None:
        return member.connected  # The leader's view is missing.
    silent_ms = member.last_contact_ms
    return silent_ms is not None and silent_ms <= config.leader_wait_max_ms


def disk_obstacle(config: Config, status: ClusterStatus) -> Obstacle | None:
    """Return the obstacle if full or hanging disks keep the node that reported `status` from taking posts."""
    full = [each.id for each in status.members if each.disk_full]
    hanging = [each.id for each in status.members if is_hanging(config, each)]
    stops_all = lacks_working_disks(config, status) or status.leader in full
    if hanging and lacks_working_disks(config, status):
        return Obstacle(CHAT_STOPPED, f"{_disks(hanging)} not answering.", "Check the storage, or reboot.")
    if full and (stops_all or status.id in full):
        title = CHAT_STOPPED if stops_all else only_here(status.id)
        return Obstacle(title, f"{_disks(full)} full.", "Delete old backups there, or add space.", not stops_all)
    return None


def _disks(nodes: list[int]) -> str:
    *others, last = map(str, nodes)
    return f"The disks of servers {', '.join(others)} and {last} are" if others else f"The disk of server {last} is"


def leader_obstacle(status: ClusterStatus) -> Obstacle:
    """Explain why no leader has confirmed that the node is up to date."""
    title = only_here(status.id)
    if status.leader not in (0, status.id):
        is_leader_heard = any(each.match_index is not None for each in status.members)
        return Obstacle(title, "It is behind the other servers.", SEE_STATUS, is_leader_heard)
    silent = [str(each.id) for each in status.voters if each.id != status.id and not each.version]
    if 2 * len(silent) < len(status.voters):
        return Obstacle(title, "It has no working leader.", SEE_STATUS)
    return Obstacle(
        title,
        f"It cannot reach server {' or '.join(silent)}.",
        "Either the whole chat has stopped, or this server is cut off. Start the others, or check the network.",
    )
