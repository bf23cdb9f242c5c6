"""`POST /raft/join-tokens`: a token with which one more server joins the cluster."""

from __future__ import annotations

import asyncio
from ipaddress import ip_address
from itertools import count
from typing import Annotated
from urllib.parse import urlsplit

import msgspec
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.join_tokens import VALID_MS, CreateToken
from raftchat.common.units import rfc3339
from raftchat.net import dns_steps
from raftchat.net.join_token import SECRET_SIZE_BYTES, JoinToken
from raftchat.server.core.access.administration import cluster_manager, require_password_login
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.drivers.routes.request import query_of
from raftchat.server.jobs.health.members import ClusterStatus, Member

_ADDRESSES_MAX = 5


class NewJoinToken(Shape):
    token: Annotated[str, Rule("For `--join-token`. It is not shown again.")]
    expires_at: str
    local_only: Annotated[bool, Rule("The members listen on loopback, so only a node on their machine can join.")]
    replaces: Annotated[int, Rule("The member whose place the server takes; 0: none.")]
    down: Annotated[list[int], Rule("The other voters that are down. If one is lost, replace it instead of adding.")]
    voters: Annotated[int, Rule("The number of other voters that the server will find.")]
    node: Annotated[int, Rule("The id that a server at a new address gets, unless another one joins first.")]
    dns_steps: Annotated[list[str], Rule("What to add or change in DNS, as sentences. Empty without `--domain`.")]


@api.Route(
    "POST /raft/join-tokens",
    "createJoinToken",
    "A token with which a server joins",
    call=api.Call(is_repeatable=True),
    answers=api.answer(NewJoinToken, "Created", status=201),
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Not with an API token. It works once, within an hour, and while its maker is an"
        " administrator. Whoever uses it gets the cluster key and all messages."
    ),
    parameters=[
        api.query(
            "replace",
            api.INDEX | {"minimum": 1},
            "A member that is down. It is removed when the server joins with its id, unless it is up again by then.",
        )
    ],
    exclusive=True,
)
async def _create_join_token(services: Services, request: Request) -> Response:
    caller, timeout_ms = caller_of(request.scope), services.config.status_timeout_ms
    manager = cluster_manager(services, caller)
    require_password_login(manager.by, caller)
    members = await current_members(services)
    replaces = query_of(services, request).position("replace")
    if replaces is not None:
        _require_replaceable(services, members, replaces)
    replaced_url = members.pop(replaces).url if replaces else ""
    try:
        port = await services.link.join_port(timeout_ms)
    except TimeoutError, ConnectionError:
        raise Problem("raft_process_silent") from None
    if not port["Fingerprint"]:
        raise Problem("join_by_certificate")
    urls = [member.url for member in sorted(members.values(), key=lambda member: not member.connected)]
    token = JoinToken(
        services.random_bytes(SECRET_SIZE_BYTES), bytes.fromhex(port["Fingerprint"]), tuple(urls[:_ADDRESSES_MAX])
    )
    await manager.audit(services, "create join token", "", {"Replaces": replaces} if replaces else {})
    await commit_change(
        services,
        CreateToken(token.digest, manager.by.account, replaces or 0, replaced_url).command(),
        principal=manager.principal(),
    )
    is_local = not port["HasKey"] or any(_is_loopback(url) for url in urls)
    ends_ms = services.replica.state.join_tokens.tokens[token.digest].created_ms + VALID_MS
    voters = sum(member.role == "voter" for member in members.values())
    node, down = replaces or free_id(members), voters_down(services, members)
    peer_urls = {each: member.url for each, member in members.items()}
    steps = await asyncio.to_thread(dns_steps.for_joining, services.config.domain, node, peer_urls)
    steps = dns_steps.for_intranet(steps) if services.replica.state.domain.uses_dns else steps
    made = NewJoinToken(token.text(), rfc3339(ends_ms).decode(), is_local, replaces or 0, down, voters, node, steps)
    return json_response(services, made, 201)


async def current_members(services: Services) -> dict[int, Member]:
    """The members by id, with what the leader knows of them. Raises Problem."""
    status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent", view=True)
    return {member.id: member for member in msgspec.convert(status, ClusterStatus).members}


def free_id(members: dict[int, Member]) -> int:
    return next(node for node in count(1) if node not in members)


def voters_down(services: Services, members: dict[int, Member]) -> list[int]:
    timeout_ms = services.config.election_timeout_ms
    return [node for node, member in members.items() if member.role == "voter" and member.is_down(timeout_ms)]


def require_down(services: Services, member: Member) -> None:
    """Raise Problem `member_not_replaceable` if the member is up."""
    if not member.is_down(services.config.election_timeout_ms):
        raise Problem(
            "member_not_replaceable",
            f"Node {member.id} is up, so it is not replaced. To move it, add the new server with a token from "
            f"`raft-chat member invite`, and then run `raft-chat member remove {member.id}`.",
        )


def _require_replaceable(services: Services, members: dict[int, Member], node: int) -> None:
    if node not in members:
        raise Problem("member_not_found", f"There is no member {node}.")
    require_down(services, members[node])


def _is_loopback(url: str) -> bool:
    host = str(urlsplit(url).hostname)
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
