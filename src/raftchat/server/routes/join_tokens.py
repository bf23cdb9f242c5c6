"""`POST /raft/join-tokens`: a token with which one more server joins the cluster."""

from __future__ import annotations

from ipaddress import ip_address
from typing import Annotated
from urllib.parse import urlsplit

from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.join_tokens import LEVEL, VALID_MS, CreateToken
from raftchat.join_token import SECRET_SIZE_BYTES, JoinToken
from raftchat.server.access.administration import cluster_manager, require_password_login
from raftchat.server.access.commits import commit_change
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response
from raftchat.server.http import api
from raftchat.server.http.problems import Problem
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.routes.cluster import raft_status
from raftchat.server.services.services import Services
from raftchat.units import rfc3339

_ADDRESSES_MAX = 5


class NewJoinToken(Shape):
    token: Annotated[str, Rule("For `--join-token`. It is not shown again.")]
    expires_at: str
    local_only: Annotated[bool, Rule("The members listen on loopback, so only a node on their machine can join.")]


@api.Route(
    "POST /raft/join-tokens",
    "createJoinToken",
    "A token with which a server joins",
    answers=api.answer(NewJoinToken, "Created", status=201),
    errors=(401, 403, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} Not with an API token. It works once, within an hour, and while its maker is an"
        " administrator. Whoever uses it gets the cluster key and all messages."
    ),
    exclusive=True,
)
async def _create_join_token(services: Services, request: Request) -> Response:
    caller, timeout_ms = caller_of(request.scope), services.config.status_timeout_ms
    manager = cluster_manager(services, caller)
    require_password_login(manager.by, caller)
    await services.require_level(LEVEL)
    members = (await raft_status(services, timeout_ms, "raft_process_silent"))["Members"]
    try:
        port = await services.link.join_port(timeout_ms)
    except (TimeoutError, ConnectionError):
        raise Problem("raft_process_silent") from None
    if not port["Fingerprint"]:
        raise Problem("join_by_certificate")
    urls = [member["URL"] for member in sorted(members, key=lambda member: not member.get("Connected", True))]
    token = JoinToken(
        services.random_bytes(SECRET_SIZE_BYTES), bytes.fromhex(port["Fingerprint"]), tuple(urls[:_ADDRESSES_MAX])
    )
    await manager.audit(services, "create join token", "")
    await commit_change(services, CreateToken(token.digest, manager.by.account).command())
    is_local = not port["HasKey"] or any(_is_loopback(url) for url in urls)
    ends_ms = services.replica.state.join_tokens.tokens[token.digest].created_ms + VALID_MS
    made = NewJoinToken(token.text(), rfc3339(ends_ms).decode(), is_local)
    return json_response(services, made, 201)


def _is_loopback(url: str) -> bool:
    host = str(urlsplit(url).hostname)
    try:
        return ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"
