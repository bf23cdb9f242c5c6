"""Words the changes in DNS that follow when servers join or leave a cluster with `--domain`.

It names present addresses if the resolver tells them at once, and never fails. `raft-chat dns` checks the outcome.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress

from raftchat.chat.cluster.domain import node_name
from raftchat.net import dialling

_PATIENCE_S = 2.0
_SHARED = 0
"""Stands for the shared name among the ids of nodes."""


def for_joining(domain: str, node: int, others: Mapping[int, str], peer_host: str = "") -> list[str]:
    """Return a sentence for each step that a new server needs, also one that replaces a member. It blocks.

    `others` has the members' peer URLs. `peer_host` is the host of the new server's, once it has joined. That need not
    be its public address.
    """
    if not domain:
        return []
    found, name = _resolve(domain, [node, *others]), node_name(domain, node)
    own, shared = found.get(node), found.get(_SHARED, set())
    steps = [
        # A number alone would mislead, because a server that joins again may get another id.
        f"Add {node_name(domain, other)}, with the public address of node {other}, whose peer URL is {url}."
        for other, url in sorted(others.items())
        if found.get(other) == set()
    ]
    if own is None:
        steps.append(f"Point {name} at the public address of the new server.")
    elif not own:
        steps.append(f"Add {name}, with the public address of the new server.")
    elif peer_host not in own:
        steps.append(f"Change {name} from {_listed(own)} to the public address of the new server, if that differs.")
    if _floats(found, others) or (peer_host in shared and peer_host in (own or [peer_host])):
        return steps
    if old := _only_of([node], others, found) & shared:
        return [*steps, f"In {domain}, replace {_listed(old)} with the new server's public address, if that differs."]
    when = "" if peer_host else " once it has joined"
    doubt = "" if shared & _addresses(found, others) else ", unless that name has a floating address"
    return [*steps, f"Add the new server's public address to {domain}{when}{doubt}."]


def for_intranet(steps: Iterable[str]) -> list[str]:
    """Reword the steps for a cluster with certificates by DNS-01, whose names need no public addresses."""
    return [step.replace("public address", "address") for step in steps]


def for_leaving(domain: str, gone: Collection[int], staying: Collection[int]) -> list[str]:
    """Return a sentence for each step that is due when the nodes in `gone` are no members any more. It blocks."""
    if not domain or not gone:
        return []
    found = _resolve(domain, [*gone, *staying])
    shared, steps = found.get(_SHARED), []
    if shared and shared <= _only_of(gone, staying, found):
        steps.append(f"Add the public address of each remaining server to {domain}.")
    for node in sorted(gone):
        if shared is not None and (old := _only_of([node], staying, found)):
            if old & shared:
                steps.append(f"Delete {_listed(old & shared)} from {domain}.")
        elif shared is None or shared - _addresses(found, staying):
            steps.append(f"Delete the address of server {node} from {domain}, if it is there.")
        if found.get(node) != set():
            steps.append(f"Delete {node_name(domain, node)}.")
    return steps


def as_list(steps: Iterable[str]) -> list[str]:
    """Return the lines that show these steps to an administrator."""
    items = (f"- {step}" for step in steps)
    return ["At your DNS provider:", *items, "Afterwards, `raft-chat dns` checks the records."]


def _addresses(found: dict[int, set[str]], nodes: Iterable[int]) -> set[str]:
    return {address for node in nodes for address in found.get(node, ())}


def _only_of(nodes: Collection[int], others: Collection[int], found: dict[int, set[str]]) -> set[str]:
    """Return the addresses of these nodes' names that are surely not the others' too, as by a wildcard record."""
    return _addresses(found, nodes) - _addresses(found, others) if all(map(found.get, others)) else set()


def _floats(found: dict[int, set[str]], members: Collection[int]) -> bool:
    """Whether the shared name is known to have only addresses that belong to no node."""
    owned = _addresses(found, found.keys() - {_SHARED})
    return all(map(found.get, [_SHARED, *members])) and owned.isdisjoint(found[_SHARED])


def _listed(addresses: set[str]) -> str:
    return " and ".join(sorted(addresses))


def _resolve(domain: str, nodes: Iterable[int]) -> dict[int, set[str]]:
    """Return the addresses of the shared name and of each node's. A lookup that fails or is slow is left out."""
    found: dict[int, set[str]] = {}

    def look_up(node: int) -> None:
        with suppress(OSError, UnicodeError):
            found[node] = set(dialling.lookup(node_name(domain, node) if node else domain))

    # A lookup cannot be cancelled, and the threads of a pool would delay the exit.
    threads = [threading.Thread(target=look_up, args=(node,), daemon=True) for node in (_SHARED, *nodes)]
    deadline_s = time.monotonic() + _PATIENCE_S
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(deadline_s - time.monotonic())
    return dict(found)
