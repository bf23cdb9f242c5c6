"""What `--domain` provides: the nodes' own URLs, and for administrators the certificates."""

from __future__ import annotations

from typing import Annotated

from msgspec import to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.domain import Name, OrderNow, Replace, ReplaceStolen
from raftchat.common.units import rfc3339
from raftchat.server.core.access.administration import administrator, cluster_manager
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.body import read_shape
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.blocking_steps import new_key
from raftchat.server.jobs.domain.schedule import pause_end_ms, planned_ms


class NamedCertificate(Shape):
    name: str
    expires_at: Annotated[str | None, Rule("null: there is no certificate yet.")]
    next_attempt_at: Annotated[str | None, Rule("null: as soon as possible.")]
    error: Annotated[str, Rule("Why the last attempt failed; empty: it did not.")]
    replacing: Annotated[bool, Rule("`POST /team/certificates/replace` is not carried out for this name yet.")]


class PendingRevocation(Shape):
    name: Annotated[str | None, Rule("The name of the old certificate; null: it is the old ACME account.")]
    error: Annotated[str, Rule("Why the last attempt failed; empty: it did not.")]


class Replacement(Shape):
    revoke: Annotated[
        bool, Rule("For stolen keys: also change the ACME account, and revoke each certificate once it is replaced.")
    ] = False


class Certificates(Shape):
    paused: Annotated[bool, Rule("After a restore, nothing is ordered until `POST /team/certificates/order`.")]
    names: list[NamedCertificate]
    revoking: Annotated[list[PendingRevocation], Rule("What is replaced, and still to be revoked.")]


@api.Route(
    "GET /team/nodes",
    "getNodeUrls",
    "The URLs of the nodes' own names",
    call=None,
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
    if services.is_ready:
        await services.keeps_up()  # Otherwise a replacement that was just asked for could look finished.
    administrator(services, caller_of(request.scope))
    domain = services.replica.state.domain
    names = [_shown(name, domain.names[name], services.time_ms()) for name in sorted(domain.names, key=_by_length)]
    revoking = [PendingRevocation(each.name or None, each.error) for each in domain.revocations.values()]
    return json_response(services, to_builtins(Certificates(domain.is_paused, names, revoking)))


@api.Route(
    "POST /team/certificates/order",
    "orderCertificates",
    "Order the certificates that are missing or due, now",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=(401, 403, 409, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} It ends the pause after a restore, and those after failed attempts. Let's Encrypt allows"
        " five failures an hour for a name."
    ),
)
async def _order_certificates(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    _require_domain(services)
    await manager.audit(services, "order certificates", "")
    await commit_change(services, OrderNow().command(), principal=manager.principal())
    return no_content(services)


@api.Route(
    "POST /team/certificates/replace",
    "replaceCertificates",
    "Replace all certificates and their keys, now",
    call=api.Call(is_repeatable=True),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 408, 409, 413, 415, 422, 503, 507),
    description=(
        f"{api.ADMINISTRATORS} The leader orders them after the answer, and `GET /team/certificates` shows how far it "
        "is. Without `Revoke`, the old ones stay valid until they expire. It also ends the pause after a restore. "
        "Let's Encrypt issues five certificates a week for a name."
    ),
    body=api.json_body(Replacement),
)
async def _replace_certificates(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    revokes = (await read_shape(request, services.config, Replacement)).revoke
    _require_domain(services)
    await services.wait_current()
    if revokes and services.replica.state.domain.is_paused:
        raise Problem(
            "change_refused",
            "This cluster was restored from a backup, and a drill must not revoke the real chat's certificates. If it "
            "is the real chat, run `raft-chat certificate order` first.",
        )
    await manager.audit(services, "revoke certificates" if revokes else "replace certificates", "")
    act = ReplaceStolen(new_key(), services.config.acme_directory) if revokes else Replace()
    await commit_change(services, act.command(), principal=manager.principal())
    return no_content(services)


def _require_domain(services: Services) -> None:
    if not services.config.domain:
        raise Problem("change_refused", "This node has no --domain, so it orders no certificates.")


def _by_length(name: str) -> tuple[int, str]:
    """The shared name first, and n2 before n10."""
    return len(name), name


def _shown(name: str, row: Name, now_ms: int) -> NamedCertificate:
    next_ms = 0 if row.is_under_way else max(pause_end_ms(row), planned_ms(row))
    expires_at = rfc3339(row.certificate.ends_ms).decode() if row.certificate else None
    next_at = rfc3339(next_ms).decode() if next_ms > now_ms else None
    return NamedCertificate(name, expires_at, next_at, row.error, bool(row.forced))
