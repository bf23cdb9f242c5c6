"""What `--domain` provides: the nodes' own URLs, and for administrators the certificates."""

from __future__ import annotations

from typing import Annotated

from msgspec import to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.domain import Name, OrderNow
from raftchat.server.access.administration import administrator, cluster_manager
from raftchat.server.access.commits import commit_change
from raftchat.server.access.identity import caller_of
from raftchat.server.access.respond import json_response, no_content
from raftchat.server.domain.schedule import renewal_ms
from raftchat.server.http import api
from raftchat.server.http.problems import Problem
from raftchat.server.http.shape import Rule, Shape
from raftchat.server.services.services import Services
from raftchat.units import rfc3339


class NamedCertificate(Shape):
    name: str
    expires_at: Annotated[str | None, Rule("null: there is no certificate yet.")]
    next_attempt_at: Annotated[str | None, Rule("null: as soon as possible.")]
    error: Annotated[str, Rule("Why the last attempt failed; empty: it did not.")]


class Certificates(Shape):
    paused: Annotated[bool, Rule("After a restore, nothing is ordered until `POST /team/certificates/order`.")]
    names: list[NamedCertificate]


@api.Route(
    "GET /team/nodes",
    "getNodeUrls",
    "The URLs of the nodes' own names",
    answers=api.answer({"type": "array", "items": {"type": "string"}}, "By id"),
    errors=(401, 503),
    description="For clients that fail over. Empty without `--domain`, and for a single node. It needs no leader.",
    access=api.Access.GUESTS,
)
async def _get_node_urls(services: Services, request: Request) -> Response:
    return json_response(services, services.node_urls)


@api.Route(
    "GET /team/certificates",
    "getCertificates",
    "The certificates of `--domain`",
    answers=api.answer(Certificates),
    errors=(401, 403, 503),
    description=f"{api.ADMINISTRATORS} A node without a leader answers from what it knows.",
)
async def _get_certificates(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    domain = services.replica.state.domain
    names = [_shown(name, domain.names[name], services.time_ms()) for name in sorted(domain.names, key=_by_length)]
    return json_response(services, to_builtins(Certificates(domain.is_paused, names)))


@api.Route(
    "POST /team/certificates/order",
    "orderCertificates",
    "Order the certificates that are missing or due, now",
    answers=api.COMMITTED,
    errors=(401, 403, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} It ends the pause after a restore, and those after failed attempts. Let's Encrypt allows"
        " five failures an hour for a name."
    ),
)
async def _order_certificates(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    if not services.config.domain:
        raise Problem("change_refused", "This node has no --domain, so it orders no certificates.")
    await manager.audit(services, "order certificates", "")
    await commit_change(services, OrderNow().command())
    return no_content(services)


def _by_length(name: str) -> tuple[int, str]:
    """The shared name first, and n2 before n10."""
    return len(name), name


def _shown(name: str, row: Name, now_ms: int) -> NamedCertificate:
    next_ms = max(row.next_ms, renewal_ms(row.certificate) if row.certificate else 0)
    expires_at = rfc3339(row.certificate.ends_ms).decode() if row.certificate else None
    return NamedCertificate(name, expires_at, rfc3339(next_ms).decode() if next_ms > now_ms else None, row.error)
