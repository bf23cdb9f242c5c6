"""On the leader, decides which names need a certificate and can get one now, and checks where they lead."""

from __future__ import annotations

from functools import partial
from typing import Any

from raftchat.chat.cluster.domain import Forget, node_name, node_of
from raftchat.chat.cluster.domain_names import (
    DnsFault,
    DnsVerdict,
    NoteDns,
    SetPresent,
    former_domain_of,
    former_domains,
)
from raftchat.chat.state import ChatState
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.probes import OTHER_CLUSTER, Probes
from raftchat.server.jobs.domain.records import Members, judge
from raftchat.server.jobs.domain.survey import Survey, survey

_SURVEY_MIN_S, _SURVEY_MAX_S = 1.0, 30.0
"""The pause between surveys begins short, for an administrator who is setting things up, and then grows."""
_SURVEY_WAITING_S = 5.0
"""The longest pause while a connected member does not listen yet. Its records can be judged only once it does."""


def dns_faults(state: ChatState) -> list[DnsFault]:
    """What the leader's last survey has found."""
    if state.domain_names.dns.domain:
        return list(state.domain_names.dns.faults)
    # Until the first survey, what the administrators were told still holds.
    return [DnsFault(each.node, each.detail) for each in state.health.open.values() if each.code == "dns_wrong"]


def members_of(state: ChatState, domain: str, rows: list[dict[str, Any]]) -> Members:
    """Convert the members of the Raft process's status. The certificate of a replaced server does not count."""
    urls = {row["ID"]: row["URL"] for row in rows} if len(rows) > 1 else {}
    nodes, moved = [row["ID"] for row in rows], state.domain_names.dns.moved(urls)
    certified = [node for node in nodes if node not in moved and state.domain.certificate(node_name(domain, node))]
    voters = [row["ID"] for row in rows if row["Role"] == "voter"]
    return Members(nodes, voters, certified, urls, was_recovered=bool(state.takeovers))


async def judged_survey(
    services: Services, wanted: list[str], members: Members, probing: list[int], last: DnsVerdict
) -> tuple[Survey, DnsVerdict]:
    """Survey the wanted names and those that `last` watches. Return that with the verdict that follows `last`."""
    names = sorted({*wanted, *(node_name(last.domain, node) for node in last.nodes)})
    take = partial(survey, Probes.of(services), names, probing, needs_port=not services.replica.state.domain.uses_dns)
    found = await take()
    if set(judge(found, members, last, _checksum(services)).stale) - set(last.stale):
        found = await take()  # A node may have stalled for a moment.
    return found, judge(found, members, last, _checksum(services))


def _checksum(services: Services) -> int:
    certificate = services.replica.state.domain.certificate(services.config.domain)
    return certificate.checksum if certificate else 0


class Names:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._domain = services.config.domain
        self._survey = Survey({}, {})
        self._survey_s, self._survey_pause_s = 0.0, _SURVEY_MIN_S
        self._verdict = DnsVerdict(self._domain)
        self._surveyed_for: object = None
        """The members and names at the last survey. When they change, the next one is due at once."""
        self._probing: list[int] = []
        """The connected members, which take part in a survey."""
        self._changed_ms: dict[str, int] = {}
        """For each name, the time of day at which a survey last found new addresses for it."""
        self._former: set[str] = set()
        self._dropped: set[str] = set()
        """The former names that were dropped under this leader. An order under way must not bring one back."""

    def reset(self) -> None:
        """Called while this node does not lead, so that it begins with a fresh survey when it does."""
        self._surveyed_for, self._former, self._dropped = None, set(), set()

    async def ready(self) -> list[str]:
        """Return the names that may be ordered now, and forget those that are no longer wanted. Call it each second."""
        services, state = self._services, self._services.replica.state
        rows = (await services.link.status(services.config.status_timeout_ms))["Members"]
        members = members_of(state, self._domain, rows)
        # A replaced server has the key of its name. The new order also shows whether DNS leads to its successor.
        moved = {node_name(self._domain, node) for node in state.domain_names.dns.moved(members.urls)}
        for name in sorted(moved & state.domain.names.keys()):
            await commit_change(services, Forget(name).command())
        self._probing = [row["ID"] for row in rows if row.get("Connected", True)]
        own = {self._domain: 0} | {node_name(self._domain, node): node for node in members.named}
        former = self._former_names(members)
        wanted = own | former
        for name in sorted(state.domain.names.keys() - wanted.keys()):
            await commit_change(services, Forget(name).command())
        if self._surveyed_for != (situation := (members, self._probing, wanted, _checksum(services))):
            self._surveyed_for, self._survey_s, self._survey_pause_s = situation, 0.0, _SURVEY_MIN_S
        if services.clock_s() >= self._survey_s:
            await self._take_survey(list(wanted), members)
        await self._publish()
        if not self._survey.views:
            return []  # No node serves port 80 yet, so nobody knows whose these names are.
        # A node that has just joined is connected long before it serves port 80.
        listening = [0, *(node for node in self._probing if node in self._survey.views)]
        return [
            name
            for name, node in wanted.items()
            if node in listening
            and name not in moved
            and not (self._is_taken(name) if name in own else self._is_given_up(name))
        ]

    def is_reachable(self, name: str) -> bool:
        """Whether all addresses of the name led to this cluster in the last survey, or need not for DNS-01."""
        return not self._survey.needs_port or self._survey.is_reachable(name)

    def changed_ms(self, name: str) -> int:
        """When the name was last seen to get new addresses. 0: this node has not seen that."""
        return self._changed_ms.get(name, 0)

    def needs_challenge(self, name: str) -> bool:
        """Whether the name looks stale, so that only a new challenge can show that it leads here after all."""
        is_stale = self._survey.needs_port and name in dict(self._verdict.stale)
        return is_stale and all(who <= 0 for who in self._survey.at(name).values())

    async def fresh_survey(self, name: str) -> Survey:
        """Find out anew where the name leads, to see why an authority might not reach it."""
        # The last survey may be older than the record that the authority has seen.
        names = sorted({name, *(each for each, found in self._survey.addresses.items() if found)})
        return await survey(Probes.of(self._services), names, self._probing)

    def _former_names(self, members: Members) -> dict[str, int]:
        """Return the names of former domains that are kept, each with its node, or with 0 if it is a shared name."""
        certificates = self._services.replica.state.domain
        domains = {name: former_domain_of(certificates, self._domain, name) for name in certificates.names}
        nodes = {name: node_of(domain, name) for name, domain in domains.items() if domain}
        self._dropped |= self._former - nodes.keys()
        self._former = set(nodes)
        return {name: node for name, node in nodes.items() if node in (0, *members.all) and name not in self._dropped}

    async def _take_survey(self, wanted: list[str], members: Members) -> None:
        services, state = self._services, self._services.replica.state
        last = state.domain_names.dns if state.domain_names.dns.domain == self._domain else self._verdict
        found, verdict = await judged_survey(services, wanted, members, self._probing, last)
        self._note_changes(found)
        self._survey = found
        reasons = {
            name: dict(last.lost).get(name, "") if found.addresses.get(name) is None else found.why_elsewhere(name)
            for name in (self._domain, *former_domains(state.domain, self._domain))
        }
        lost = tuple((name, why) for name, why in reasons.items() if why)
        self._verdict = verdict._replace(lost=lost)
        self._survey_s = services.clock_s() + self._survey_pause_s
        longest_s = _SURVEY_MAX_S if found.views.keys() >= set(self._probing) else _SURVEY_WAITING_S
        self._survey_pause_s = min(longest_s, 1.2 * self._survey_pause_s)

    def _note_changes(self, found: Survey) -> None:
        for name, row in self._services.replica.state.domain.names.items():
            # After a restart or an election, only the last failure tells that the record was missing.
            before = self._survey.addresses.get(name, [] if row.cause == "dns" else None)
            if before is not None and found.addresses.get(name) not in (None, before) and not found.why_elsewhere(name):
                self._changed_ms[name] = self._services.time_ms()

    async def _publish(self) -> None:
        services, state = self._services, self._services.replica.state
        if not services.link.leads:
            raise TimeoutError("another node was elected during the survey")
        if self._verdict != state.domain_names.dns:
            await commit_change(services, NoteDns(self._verdict).command())
        agreeing = {node for node, view in self._survey.views.items() if view.domain == self._domain}
        is_served = schedule.is_valid(state.domain.certificate(self._domain), services.time_ms())
        if state.domain_names.present != self._domain and is_served and agreeing >= set(self._probing):
            await commit_change(services, SetPresent(self._domain).command())

    def _is_taken(self, name: str) -> bool:
        """Whether another cluster serves a name that is new to this one, as after a first node lost its directory."""
        is_new = self._services.replica.state.domain.certificate(name) is None
        return is_new and OTHER_CLUSTER in self._survey.at(name).values()

    def _is_given_up(self, name: str) -> bool:
        """Whether a former name was just dropped, or is known to lead elsewhere, as on a copy under another name."""
        if self._services.replica.state.domain.certificate(name) is None:
            return True
        return name not in self._survey.unconfirmed and bool(self._survey.why_elsewhere(name))
