"""On the leader, decides which names need a certificate and can get one now, and checks where they lead."""

from __future__ import annotations

from typing import Any

from raftchat.chat.domain import Forget, node_name, node_of
from raftchat.server.access.commits import commit_change
from raftchat.server.domain import schedule
from raftchat.server.domain.survey import OTHER_CLUSTER, DnsFault, Survey, dns_faults, survey
from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services

_TICK_S = 1.0
_SURVEY_MAX_S = 30.0
"""Surveys begin a tick apart, for an administrator who is setting things up, and slow down to this."""
_SIGNAL = "dns"


class DnsFaults(Feature):
    """What the leader's last survey has found, in every worker of the cluster."""

    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.found: list[DnsFault] = []
        services.signals.on(_SIGNAL, self._heard, list)

    def share(self, found: list[DnsFault]) -> None:
        self._services.signals.send(_SIGNAL, [list(each) for each in found])

    def _heard(self, found: list[Any]) -> None:
        self.found = [DnsFault(*each) for each in found]


class Names:
    def __init__(self, services: Services) -> None:
        self._services = services
        self._domain = services.config.domain
        self._survey = Survey({}, {})
        self._survey_s, self._survey_pause_s = 0.0, _TICK_S
        self._connected: list[int] = []

    def reset(self) -> None:
        """Called while this node does not lead, so that it begins with a fresh survey when it does."""
        self._connected = []

    async def ready(self) -> list[str]:
        """Return the names that may be ordered now, and forget those that are no longer wanted. Call it each second."""
        services = self._services
        members = (await services.link.status(services.config.status_timeout_ms))["Members"]
        nodes = [member["ID"] for member in members] if len(members) > 1 else []
        names = [self._domain, *(node_name(self._domain, node) for node in nodes)]
        connected = [member["ID"] for member in members if member.get("Connected", True)]
        if connected != self._connected or names != list(self._survey.addresses):
            self._connected, self._survey_s, self._survey_pause_s = connected, 0.0, _TICK_S
        if services.clock_s() >= self._survey_s:
            self._survey = await survey(names, services.replica.cluster_id)
            self._survey_s = services.clock_s() + self._survey_pause_s
            self._survey_pause_s = min(_SURVEY_MAX_S, 1.2 * self._survey_pause_s)
        voters = [member["ID"] for member in members if member["Role"] == "voter"]
        DnsFaults.of(services).share(list(dns_faults(self._survey, self._domain, voters, nodes)))
        await self._forget_others(names)
        # No authority can reach a node that is down.
        return [name for name in names if node_of(self._domain, name) in (0, *connected) and not self._is_taken(name)]

    def is_reachable(self, name: str) -> bool:
        """Whether all addresses of the name led to this cluster in the last survey."""
        return self._survey.is_reachable(name)

    async def diagnosis(self, name: str) -> str:
        """Say why an authority might not reach the name. Empty if there is no visible reason."""
        # The last survey may be older than the record that the authority has seen.
        return (await survey([name], self._services.replica.cluster_id)).diagnosis(name)

    def _is_taken(self, name: str) -> bool:
        """A first node that has lost its directory begins an empty cluster, which must not take over the name."""
        is_new = self._services.replica.state.domain.certificate(name) is None
        return is_new and OTHER_CLUSTER in self._survey.at(name).values()

    async def _forget_others(self, names: list[str]) -> None:
        """Those of another domain stay until they expire: this node's --domain may be the mistyped one."""
        now_ms = self._services.time_ms()
        for name, row in list(self._services.replica.state.domain.names.items()):
            if name not in names and (node_of(self._domain, name) or not schedule.is_valid(row.certificate, now_ms)):
                await commit_change(self._services, Forget(name).command())
