"""Decides for each public address and URL whether people can reach the chat there.

A failed request alone proves nothing: a NAT may hide the address from the nodes. It takes a second sign: a node answers
on port 80 of the same address, or the same request has worked before. And a real visitor outweighs both, since a
firewall may admit the office and not the nodes.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from typing import Literal

from msgspec import Struct
from msgspec.structs import replace

FAILURES_MIN = 3
"""A route is blocked once this many checks in a row have failed. Fewer may be a restart or an election."""
NOT_THE_CHAT = "and not the chat's"
"""Ends the error of an attempt that another server has answered."""
VISIT_VALID_MS = 14 * 86_400_000
OTHER_HISTORY_CHECKS = 8
"""For how many checks a URL counts as leading to another history. A proxy may send only some requests there."""

State = Literal["open", "local", "visited", "failing", "unknown"]
"""A route's state. `open`: reached from another machine. `local`: only from its own. `visited`: only by visitors."""


class Attempt(Struct):
    error: str = ""
    is_local: bool = False
    node: int = 0
    """The member that has answered on port 80 of the address, if any."""
    history: str = ""
    """The cluster and epoch that have answered. A `Report` names only another history's."""
    serves_metrics: bool = False


class Report(Struct):
    """The results of one node's probes."""

    serves_https: bool
    attempts: dict[str, Attempt]


class Route(Struct):
    target: str
    """An address of the domain's names, or a URL."""
    node: int = 0
    """The member that was last seen at the address. 0: none, or it is a URL."""
    state: State = "unknown"
    error: str = ""
    witnesses: list[int] = []
    """The nodes whose probes succeeded in the last check in which any did."""
    failures: int = 0
    failing_since_ms: int = 0
    peer_url: str = ""
    """The peer URL of `node`. A server that replaces it elsewhere is not expected at this address."""
    other_history_checks: int = 0
    """For how many more checks the URL counts as leading to another history, too."""
    serves_metrics: bool = False
    """Whether a node has got `/metrics` from a public address of the URL."""

    @property
    def is_blocked(self) -> bool:
        return self.state == "failing" and self.failures >= FAILURES_MIN

    @property
    def entrance(self) -> str:
        """The key under which visits by this route are recorded."""
        return self.target if is_url(self.target) else entrance_at(self.node, self.target)


def is_url(target: str) -> bool:
    return "://" in target


def entrance_at(node: int, address: str) -> str:
    """Return the key for visits to a node's port 443 over IPv4 or IPv6. Behind NAT, a connection tells no more."""
    return f"{node}/{6 if ':' in address.removeprefix('::ffff:') else 4}"


def judge(
    targets: Sequence[str],
    reports: Mapping[int, Report],
    last: Sequence[Route],
    visits: Mapping[str, int],
    now_ms: int,
    members: Mapping[int, str],
    *,
    awaits_visitors: bool = False,
) -> list[Route]:
    """Return each target's route, updated from `last` with the nodes' new reports.

    `visits`: the time of the last visitor at each entrance. `members`: the peer URL of each. `awaits_visitors`: an
    earlier version has served people without noting them, so a route that has never worked proves nothing yet.
    """
    known = {route.target: route for route in last if route.peer_url == members.get(route.node, "")}
    routes = [_judged(known.get(target, Route(target)), reports, visits, now_ms) for target in targets]
    for route in routes:
        attempts = [each.attempts.get(route.target) for each in reports.values()]
        left = known[route.target].other_history_checks - 1 if route.target in known else 0
        route.other_history_checks = (
            OTHER_HISTORY_CHECKS if any(each and each.history for each in attempts) else max(left, 0)
        )
        route.serves_metrics = any(each and each.serves_metrics for each in attempts)
        route.peer_url = members.get(route.node, "")
    states, is_complete = {route.state for route in routes}, reports.keys() >= members.keys()

    def is_excused(route: Route) -> bool:
        may_be_of_missing_member = is_url(route.target) and not is_complete and bool(states & {"open", "local"})
        # A firewall that keeps only the nodes out usually stands before all of them, while people use only one.
        may_admit_people = "visited" in states or (awaits_visitors and not route.witnesses)
        return route.state == "failing" and (may_admit_people or may_be_of_missing_member)

    return [_undecided(route) if is_excused(route) else route for route in routes]


def _judged(last: Route, reports: Mapping[int, Report], visits: Mapping[str, int], now_ms: int) -> Route:
    attempts = {node: each.attempts[last.target] for node, each in reports.items() if last.target in each.attempts}
    owner = max((each.node for each in attempts.values()), default=0) or last.node
    passed = sorted(node for node, each in attempts.items() if not each.error)
    if any(node != owner and not attempts[node].is_local for node in passed):
        return Route(last.target, owner, "open", witnesses=passed)
    failed = {node: each for node, each in attempts.items() if each.error}
    telling = [each.error for node, each in failed.items() if each.node or node in last.witnesses]
    route = replace(last, node=owner, error=next(iter(telling or (each.error for each in failed.values())), ""))
    # A node closes port 443 by itself while it starts or is cut off, and health reports that as another problem.
    if not is_url(last.target) and not (owner in reports and reports[owner].serves_https):
        return _undecided(replace(route, error=""))
    if not telling:
        if passed:
            return Route(last.target, owner, "local", witnesses=passed)
        return _undecided(route)
    since_ms, visit_ms = last.failing_since_ms or now_ms, visits.get(route.entrance, 0)
    # If the nodes never got in, nothing has changed since earlier visitors did.
    is_visited = visit_ms > max(now_ms - VISIT_VALID_MS, since_ms if last.witnesses else 0)
    return replace(
        route,
        state="visited" if is_visited else "failing",
        failures=min(last.failures + 1, FAILURES_MIN),
        failing_since_ms=since_ms,
    )


def _undecided(route: Route) -> Route:
    """Return the route as `unknown`. A blocked one keeps its failure count, so that a restart does not clear it."""
    if route.failures >= FAILURES_MIN:
        return replace(route, state="unknown")
    return replace(route, state="unknown", failures=0, failing_since_ms=0)


def is_shut_out(routes: Sequence[Route], nodes: Collection[int]) -> bool:
    """Whether, as far as is known, nobody gets to any of these nodes."""

    def of(node: int) -> list[Route]:
        return [each for each in routes if each.node == node or is_url(each.target)]

    if any(route.state in ("open", "local", "visited") for node in nodes for route in of(node)):
        return False
    return bool(nodes) and all(any(route.is_blocked for route in of(node)) for node in nodes)
