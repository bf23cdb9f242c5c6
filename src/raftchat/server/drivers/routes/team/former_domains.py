"""Lets administrators see who uses the chat's former domains, and drop one."""

from __future__ import annotations

from typing import Annotated

from msgspec import to_builtins
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.domain import Forget, node_of
from raftchat.chat.cluster.domain_names import ForgetUses, former_domains
from raftchat.common.units import rfc3339
from raftchat.server.core.access.administration import administrator, cluster_manager
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response, no_content
from raftchat.server.core.http import api
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain.former_users import Kind, User, users_of
from raftchat.server.jobs.domain.schedule import is_valid


class FormerDomainUser(Shape):
    kind: Kind
    name: Annotated[str, Rule("The hook's label, or the account's name. Empty for guests.")]
    room: Annotated[str | None, Rule("The hook's room.")]
    text: Annotated[str, Rule("The same in plain words.")]
    last_seen_at: Annotated[str | None, Rule("Up to an hour before the last use. null for `passkey` and `push`.")]


class FormerDomain(Shape):
    name: str
    watched: Annotated[
        bool, Rule("Whether `Users` is being recorded, which begins once the change of the domain is complete.")
    ]
    users: Annotated[list[FormerDomainUser], Rule("Who has used this domain or its nodes' names, at any node.")]


@api.Route(
    "GET /team/former-domains",
    "getFormerDomains",
    "The former values of `--domain` that are still served, and who uses them",
    call=api.Call("former_domains() -> list"),
    answers=api.answer(api.array(FormerDomain)),
    errors=(401, 403, 503),
    description=f"{api.ADMINISTRATORS} A node without a leader answers from what it knows.",
)
async def _get_former_domains(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    state = services.replica.state
    domains = [
        FormerDomain(name, name != state.domain_names.present, [*map(_shown, users_of(state, name))])
        for name in former_domains(state.domain, services.config.domain)
    ]
    return json_response(services, to_builtins(domains))


@api.Route(
    "DELETE /team/former-domains/{domain}",
    "dropFormerDomain",
    "Stop serving and renewing a former domain and its nodes' names",
    call=api.Call("drop_former_domain(name: domain)"),
    answers=api.COMMITTED,
    errors=(400, 401, 403, 404, 409, 503, 507),
    description=f"{api.ADMINISTRATORS} Refused until all running nodes serve the new domain.",
    parameters=[api.path("domain", {"type": "string"}, "A `Name` from `GET /team/former-domains`.")],
)
async def _drop_former_domain(services: Services, request: Request) -> Response:
    manager = cluster_manager(services, caller_of(request.scope))
    await services.wait_current()
    state, own = services.replica.state, services.config.domain
    name = request.path_params["domain"].lower().removesuffix(".")
    if own and name == own:
        raise Problem("change_refused", f"{name} is this node's --domain. Only a former domain can be dropped.")
    if name not in former_domains(state.domain, own):
        raise Problem("not_found", "The chat has no such former domain.")
    if state.domain_names.present != own or not is_valid(state.domain.certificate(own), services.time_ms()):
        why = f"First all nodes need the same --domain and a certificate for it. This node has {own}."
        raise Problem("change_refused", f"{name} cannot be dropped yet. {why}")
    await manager.audit(services, "drop domain", name)
    # The shared name goes last, so that a request that fails halfway can be repeated.
    for each in [*(each for each in state.domain.names if node_of(name, each) and each != own), name]:
        await commit_change(services, Forget(each).command(), principal=manager.principal())
    await commit_change(services, ForgetUses(name).command())
    return no_content(services)


def _shown(user: User) -> FormerDomainUser:
    seen_at = rfc3339(user.seen_ms).decode() if user.seen_ms else None
    return FormerDomainUser(user.kind, user.name, user.room or None, user.text, seen_at)
