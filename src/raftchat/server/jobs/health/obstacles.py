"""Finds what keeps a node from taking posts in the members' reports, and words it for a phone's screen."""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from raftchat.config import Config
from raftchat.languages.catalog import Catalog, Phrase
from raftchat.server.jobs.health.members import ClusterStatus, Member


class Obstacle(NamedTuple):
    """Why a node takes no posts, in the words of the push to the administrators."""

    title: Phrase
    cause: Phrase
    remedy: Phrase
    others_tell: bool = False
    """Whether the rest of the cluster is known to work. Its leader then tells the administrators of this node."""


def _chat_stopped(words: Catalog) -> str:
    return words.t("Nobody can post")


def _see_status(words: Catalog) -> str:
    # Translators: "there" is on that server.
    return words.t("Run “{command}” there.", command="raft-chat status")


def only_here(node: int) -> Phrase:
    """Return the title for a node that cannot know whether the others still take posts."""
    return lambda words: words.t("Server {number} takes no posts", number=node)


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
        return Obstacle(
            _chat_stopped, partial(_hanging_disks, hanging), lambda words: words.t("Check the storage, or reboot.")
        )
    if full and (stops_all or status.id in full):
        title = _chat_stopped if stops_all else only_here(status.id)
        return Obstacle(
            title,
            partial(_full_disks, full),
            lambda words: words.t("Delete old backups there, or add space."),
            not stops_all,
        )
    return None


def _hanging_disks(nodes: list[int], words: Catalog) -> str:
    *others, last = map(str, nodes)
    if others:
        # Translators: {numbers} is "1" or "1, 2", and {last} is one more server's number.
        return words.t(
            "The disks of servers {numbers} and {last} are not answering.", numbers=", ".join(others), last=last
        )
    return words.t("The disk of server {number} is not answering.", number=last)


def _full_disks(nodes: list[int], words: Catalog) -> str:
    *others, last = map(str, nodes)
    if others:
        # Translators: {numbers} is "1" or "1, 2", and {last} is one more server's number.
        return words.t("The disks of servers {numbers} and {last} are full.", numbers=", ".join(others), last=last)
    return words.t("The disk of server {number} is full.", number=last)


def _unreachable(nodes: list[int], words: Catalog) -> str:
    *others, last = map(str, nodes)
    if others:
        # Translators: {numbers} is "1" or "1, 2", and {last} is one more server's number.
        return words.t("It cannot reach server {numbers} or {last}.", numbers=", ".join(others), last=last)
    return words.t("It cannot reach server {number}.", number=last)


def leader_obstacle(status: ClusterStatus) -> Obstacle:
    """Explain why no leader has confirmed that the node is up to date."""
    title = only_here(status.id)
    if status.leader not in (0, status.id):
        is_leader_heard = any(each.match_index is not None for each in status.members)
        # Translators: "It" is a server.
        return Obstacle(title, lambda words: words.t("It is behind the other servers."), _see_status, is_leader_heard)
    silent = [each.id for each in status.voters if each.id != status.id and not each.version]
    if 2 * len(silent) < len(status.voters):
        # Translators: "It" is a server.
        return Obstacle(title, lambda words: words.t("It has no working leader."), _see_status)
    return Obstacle(
        title,
        partial(_unreachable, silent),
        lambda words: words.t(
            "Either the whole chat has stopped, or this server is cut off. Start the others, or check the network."
        ),
    )
