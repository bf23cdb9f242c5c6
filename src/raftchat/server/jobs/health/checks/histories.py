"""Checks that no other history serves under this chat's name, and reports data that only an ended history holds."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import groupby

from raftchat.chat.state import ChatState
from raftchat.common.units import format_duration
from raftchat.config import Config
from raftchat.datadir.histories import export_command
from raftchat.server.jobs.domain.probes import OTHER_CLUSTER
from raftchat.server.jobs.domain.survey import who_is
from raftchat.server.jobs.health.facts import Facts, Finding, format_time
from raftchat.server.jobs.health.members import ClusterStatus, OtherHistory
from raftchat.server.jobs.reachability.routes import Route

HISTORY_ENDED = "history_ended"
_SERVICE_DIRECTORY = "/var/lib/raft-chat"
_PLAIN_PATH = re.compile(r"/[^`\x00-\x1f\x7f]{0,1000}")
"""The paths from another node that a remedy may quote. Remedies are not escaped."""
_SECRET = "Keep that file secret: it also has the accounts and private rooms."
_STOP = "`systemctl disable --now raft-chat`, if it is a service"


def _histories(status: ClusterStatus) -> Iterator[list[OtherHistory]]:
    """Yield a list of nodes for each other history. In each list, the node with the most posts comes first."""
    # Members may disagree on a node: one that has missed its end still reports it as silent or stopped.
    heard = sorted(
        (each for member in status.members for each in member.other_histories),
        key=lambda each: (
            *(each.presence == "running", each.presence != "silent", each.presence == "ended"),
            *(each.posts, not each.is_count_stale),
        ),
    )
    nodes = {(each.epoch, each.node): each for each in heard}.values()
    ranked = sorted(
        nodes, key=lambda each: (each.epoch, -each.posts, -len(each.holds or ""), each.holds == "", each.node)
    )
    return (list(group) for _, group in groupby(ranked, lambda each: each.epoch))


def _named(nodes: list[OtherHistory]) -> str:
    return " and ".join(f"node {each.node} at {each.url}" for each in sorted(nodes, key=lambda each: each.node))


def _running(status: ClusterStatus) -> list[list[OtherHistory]]:
    return [nodes for nodes in _histories(status) if any(each.presence == "running" for each in nodes)]


def _at_domain(config: Config, state: ChatState) -> str:
    """Return the last survey's sentence on another cluster at an address of `--domain`, or an empty string."""
    why = "" if state.domain.is_paused else dict(state.domain_names.dns.lost).get(config.domain, "")
    return why if who_is(OTHER_CLUSTER) in why else ""


def _shared_urls(routes: Sequence[Route]) -> list[str]:
    return [route.target for route in routes if route.other_history_checks]


def has_two_histories(config: Config, state: ChatState, status: ClusterStatus, routes: Sequence[Route]) -> bool:
    return bool(_running(status) or _at_domain(config, state) or _shared_urls(routes))


def two_histories_detail(status: ClusterStatus) -> str:
    """Describe the other histories that run, or return an empty string."""
    sentences = []
    for nodes in _running(status):
        running, fullest = [each for each in nodes if each.presence == "running"], nodes[0]
        sentences.append(f"Since a recovery, another history of this chat runs on {_named(running)}.")
        for where, held in (("there", fullest.holds), ("here", fullest.own_holds)):
            sentences += [] if held is None else [f"Only {where}: {held or 'nothing'}."]
    return " ".join(sentences)


def _two_histories(facts: Facts) -> Iterator[Finding]:
    if detail := two_histories_detail(facts.status):
        remedy = (
            f"Decide which of the two goes on. Stop the other's nodes ({_STOP}), and take their addresses out of your "
            "DNS records or your proxy. The one that goes on then says how to get the other's messages."
        )
        yield Finding("two_histories", 0, detail, remedy, True)
    elif why := _at_domain(facts.config, facts.state):
        yield Finding(
            "two_histories",
            0,
            f"{facts.config.domain} leads to a chat with another history. {why}",
            f"Decide which of the two goes on. Stop the other's nodes ({_STOP}), or give it another `--domain`, and "
            "correct the records that `raft-chat dns` names. Keep its data directory: `raft-chat export` reads it.",
            True,
        )
    elif urls := _shared_urls(facts.routes):
        yield Finding(
            "two_histories",
            0,
            f"A chat with another history answers at {' and '.join(urls)}.",
            f"Decide which of the two goes on. Stop the other's nodes ({_STOP}), or give it other `--public-urls`, and "
            "take it out of your proxy. Keep its data directory: `raft-chat export` reads it.",
            True,
        )


def _ended(facts: Facts) -> Iterator[Finding]:
    details, remedies = [], []
    for nodes in _histories(facts.status):
        fullest, presences = nodes[0], {each.presence for each in nodes}
        may_hold_more = "silent" in presences or all(each.is_count_stale for each in nodes)
        if "running" in presences or (fullest.holds == "" and not may_hold_more):
            continue
        where = f"Another history of this chat, on {_named([fullest])},"
        if "silent" in presences:
            details.append(f"{where} no longer answers, and may still take posts.")
            remedies.append(f"If its nodes still run, stop them ({_STOP}).")
        else:
            details.append(f"{where} has {'ended' if presences == {'ended'} else 'stopped'}.")
        if fullest.holds is None:
            details.append("It may have posts and changes that this one lacks.")
        elif fullest.holds:
            details.append(f"Only there: {fullest.holds}.")
        if fullest.holds is not None and may_hold_more:
            details.append("What was posted or changed there after its last answer is not counted.")
        remedies.append(_how_to_get(fullest))
    if details:
        remedies += _deadline_of_files(facts)
        remedies.append(f"Repeat here the changes that matter, and run `raft-chat dismiss {HISTORY_ENDED}`.")
        yield Finding(HISTORY_ENDED, 0, " ".join(details), " ".join(remedies))


def _deadline_of_files(facts: Facts) -> Iterator[str]:
    """Yield when the bucket loses the files that only another history needs. Nothing if the team has no bucket."""
    if not (bucket := facts.state.bucket):
        return
    use, why = bucket.use, "because this chat then deletes that history's files in the bucket"
    if not bucket.is_claimed_in(facts.status.epoch):
        yield f"Export within {format_duration(use.keep_ms)} of `raft-chat bucket claim`, {why}."
    elif claimed_ms := dict(use.starts_ms).get(use.spared):
        yield f"Export before {format_time(claimed_ms + use.keep_ms)}, {why}."
    else:
        yield "This chat may have deleted that history's files in the bucket by now. The export names the missing ones."


def _how_to_get(node: OtherHistory) -> str:
    is_known = _PLAIN_PATH.fullmatch(node.data_dir)
    command = export_command(node.data_dir if is_known else _SERVICE_DIRECTORY, node.epoch, node.after)
    doubt = "" if is_known else ", or name its own data directory"
    return f"To get its messages, run `{command}` as root on the machine of node {node.node}{doubt}. " + _SECRET


OF_MEMBER = ()
OF_CLUSTER = (_two_histories, _ended)
