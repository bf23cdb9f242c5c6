"""Describes the chat's public reachability, for health and `raft-chat dns`."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Annotated, Literal

from raftchat.common.units import rfc3339
from raftchat.config import Config
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.jobs.reachability.routes import NOT_THE_CHAT, Route, State, is_url


class PublicAccess(Shape):
    state: Annotated[
        Literal["confirmed", "blocked", "unchecked"],
        Rule(
            "`confirmed`: a node on another machine gets in at every public address and URL. `blocked`: at least one"
            " does not answer although it should. `unchecked`: the nodes cannot know for all of them."
        ),
    ]
    detail: Annotated[str, Rule("What was checked, and what was not. Plain text.")]
    last_visitor: Annotated[
        str | None,
        Rule("When a WebSocket or `/team/check` last came by a public name from another machine; null: not known."),
    ]


_SENTENCES: dict[State, str] = {
    "failing": "The last request to {} has failed, and is being repeated.",
    "open": "The nodes get in at {}. They cannot see a firewall that admits only them.",
    "local": "Only the same machine has tried {}, and it does not pass its own firewall.",
    "visited": "The nodes do not get in at {}, but visitors have.",
    "unknown": "The nodes cannot check {}: NAT or a firewall may hide it, or its node is down or older.",
}


def summary(config: Config, routes: Sequence[Route], visit_ms: int) -> PublicAccess:
    visitor = rfc3339(visit_ms).decode() if visit_ms else None
    if not config.public_urls:
        return PublicAccess("unchecked", "Without --domain or --public-urls, the nodes know no public address.", None)
    if not routes:
        return PublicAccess("unchecked", "The leader has not checked the public addresses lately.", visitor)
    if blocked := why_blocked(routes):
        return PublicAccess("blocked", blocked, visitor)
    sentences = [
        sentence.format(_listed(found))
        for state, sentence in _SENTENCES.items()
        if (found := [route for route in routes if route.state == state])
    ]
    sentences += [
        f"At {route.target}, {route.error}."
        for route in routes
        if route.state == "unknown" and NOT_THE_CHAT in route.error
    ]
    is_confirmed = all(route.state == "open" for route in routes)
    if not any(route.state in ("open", "failing") for route in routes):
        sentences.append("A monitor that asks /team/check would notice if it were blocked.")
        sentences += ["Pings would go on."] * bool(config.ping_url)
    return PublicAccess("confirmed" if is_confirmed else "unchecked", " ".join(sentences), visitor)


def why_blocked(routes: Sequence[Route]) -> str:
    """Name the blocked routes. Empty if there are none."""
    blocked = [route for route in routes if route.is_blocked]
    return " ".join(
        f"The chat cannot be reached at {_listed([each for each in blocked if each.error == error])}: {error}."
        for error in dict.fromkeys(route.error for route in blocked)
    )


def remedy(routes: Sequence[Route]) -> str:
    kinds = {is_url(route.target) for route in routes if route.is_blocked}
    steps = ["Let port 443 through the firewalls of the server, the provider and the router."] * (False in kinds)
    steps += ["Check the proxy, its certificate and firewall, and the DNS record of the URL."] * (True in kinds)
    return " ".join([*steps, "If only the nodes are kept out, this ends when somebody opens the chat there."])


def _listed(routes: Sequence[Route]) -> str:
    addresses = [f"node {each.node} at " * bool(each.node) + each.target for each in routes if not is_url(each.target)]
    ports = [f"port 443 of {', '.join(addresses)}"] if addresses else []
    return " and ".join([*ports, *(each.target for each in routes if is_url(each.target))])
