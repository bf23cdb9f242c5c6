"""`GET /team/dns`: the DNS records that `--domain` needs, and those that exist."""

from __future__ import annotations

import asyncio
from importlib import import_module
from typing import Annotated, Literal

import msgspec
from starlette.requests import Request
from starlette.responses import Response

from raftchat.chat.cluster.domain import node_name, node_of
from raftchat.chat.cluster.domain_names import DnsVerdict, former_domains
from raftchat.server.core.access.administration import administrator
from raftchat.server.core.access.identity import caller_of
from raftchat.server.core.access.respond import json_response
from raftchat.server.core.http import api
from raftchat.server.core.http.shape import Rule, Shape
from raftchat.server.core.services.services import Services
from raftchat.server.drivers.routes.cluster import raft_status
from raftchat.server.jobs.domain.corrections import Corrections, DnsRecord
from raftchat.server.jobs.domain.failures import OF_ADDRESSES
from raftchat.server.jobs.domain.names import judged_survey, members_of
from raftchat.server.jobs.domain.survey import Survey
from raftchat.server.jobs.health.checks.histories import two_histories_detail
from raftchat.server.jobs.health.members import ClusterStatus
from raftchat.server.jobs.reachability.routes import Route
from raftchat.server.jobs.reachability.summary import PublicAccess, remedy, summary, why_blocked
from raftchat.server.jobs.reachability.watch import Reachability


class DnsReport(Shape):
    domain: Annotated[str | None, Rule("This node's `--domain`. Without one, there are no records to check.")]
    verdict: Annotated[Literal["ok", "wrong", "unknown"], Rule("`unknown`: no fault is known, but a check has failed.")]
    records: Annotated[list[DnsRecord], Rule("The records of the domain and its nodes, then those of former domains.")]
    problems: Annotated[list[str], Rule("What is wrong, in the words of health.")]
    notes: Annotated[list[str], Rule("What to know before changing records, such as that a name is an alias.")]
    public_access: Annotated[PublicAccess, Rule("Whether port 443 answers. `blocked` makes the verdict `wrong`.")]


@api.Route(
    "GET /team/dns",
    "getDns",
    "The DNS records of `--domain`, and which to add, change or delete",
    answers=api.answer(DnsReport),
    errors=(401, 403, 503),
    description=(
        f"{api.ADMINISTRATORS} It makes the check of health at once, and needs no leader. That takes some seconds if an"
        " address is silent, and up to a minute if DNS is."
    ),
)
async def _get_dns(services: Services, request: Request) -> Response:
    administrator(services, caller_of(request.scope))
    if services.config.domain:
        return json_response(services, await _report(services))
    access = _access(services, Reachability.of(services).routes)
    return json_response(services, DnsReport(None, "ok", [], [], [], access))


def _access(services: Services, routes: list[Route]) -> PublicAccess:
    return summary(services.config, routes, Reachability.of(services).visit_ms)


async def _routes_now(services: Services) -> list[Route]:
    try:
        return await Reachability.of(services).check_now()
    except TimeoutError, ConnectionError:
        return []


async def _report(services: Services) -> DnsReport:
    status = await raft_status(services, services.config.status_timeout_ms, "raft_process_silent")
    rows = status["Members"]
    state, domain = services.replica.state, services.config.domain
    members, formers = members_of(state, domain, rows), former_domains(state.domain, domain)
    names = [domain, *(node_name(domain, node) for node in members.named), *formers]
    names += [name for name in state.domain.names if any(node_of(each, name) in members.all for each in formers)]
    probing = [row["ID"] for row in rows if row.get("Connected", True)]
    last = state.domain_names.dns if state.domain_names.dns.domain == domain else DnsVerdict(domain)
    (found, verdict), routes = await asyncio.gather(
        judged_survey(services, names, members, probing, last), _routes_now(services)
    )
    corrections = Corrections(found, members, verdict, {row["ID"]: row["URL"] for row in rows})
    records = [record for each in (domain, *formers) for record in corrections.of_domain(each)]
    for record in records:
        # Where NAT hides the addresses from the nodes, only the authority can tell that one is wrong.
        row, is_silent = state.domain.names.get(record.name), not any(found.at(record.name).values())
        if record.action == "keep" and is_silent and row and row.error and row.cause in OF_ADDRESSES:
            record.action = "check"
            record.note = (
                "Neither a node nor the certificate authority has reached this name. Check the address and its port "
                "80, and run `raft-chat certificate order`."
            )
    problems = [fault.detail for fault in verdict.faults]
    problems += [
        f"The former domain {each} is failing. {why}" for each in formers if (why := found.why_elsewhere(each))
    ]
    # NAT may hide the other history's address from the survey.
    problems += filter(None, [two_histories_detail(msgspec.convert(status, ClusterStatus))])
    if blocked := why_blocked(routes):
        problems.append(f"{blocked} {remedy(routes)}")
    to_mend = dict.fromkeys(each.name for each in records if each.action != "keep")
    notes = [*filter(None, await asyncio.gather(*(_note_on(name, found) for name in to_mend)))]
    if not found.views:
        notes.append("No node listens on port 80, so no address was checked. `raft-chat status` says why.")
    outcome: Literal["ok", "unknown"] = "unknown" if to_mend or not found.views else "ok"
    return DnsReport(domain, "wrong" if problems else outcome, records, problems, notes, _access(services, routes))


async def _note_on(name: str, found: Survey) -> str:
    """Say why the DNS provider may show something else for this name than the survey. Empty if nothing is known."""
    if (resolved := found.addresses[name]) is None:
        return ""
    await asyncio.to_thread(import_module, "raftchat.server.jobs.domain.name_servers")
    from raftchat.server.jobs.domain.name_servers import alias_of, lookup

    target, published = await asyncio.gather(alias_of(name), lookup(name))
    if published is not None and set(published) != set(resolved):
        return (
            f"The name servers of {name} answer {', '.join(sorted(published)) or 'that it has no record'}, unlike this "
            "node's resolver. If you have just changed it, wait until its TTL has passed. Under split DNS, the "
            "changes are for the internal zone only."
        )
    if target:
        return (
            f"{name} is an alias (CNAME) of {target}, and cannot have other records beside that. Replace the alias "
            "with the records that the name should have."
        )
    return ""
