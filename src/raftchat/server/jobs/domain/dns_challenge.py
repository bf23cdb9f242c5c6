"""On the leader, adds and removes the TXT records of the challenge DNS-01, by the program of `--acme-dns-command`.

Each record is committed before the program adds it, so that any later leader can remove it.
"""

from __future__ import annotations

import asyncio
import logging
import re
import threading
from contextlib import suppress
from functools import partial
from importlib import import_module

from raftchat.chat.cluster.domain import Name, Presenting, RecordKept, RecordRemoved, SetChallenge
from raftchat.net import dns_command
from raftchat.net.dns_command import Action, CommandFailed
from raftchat.server.core.access.commits import commit_change
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.services.services import Services
from raftchat.server.jobs.domain import schedule
from raftchat.server.jobs.domain.blocking_steps import in_thread
from raftchat.server.jobs.domain.failures import AuthorityFailed

log = logging.getLogger(__name__)

_POLL_S = 2.0
_PLAIN_NAME = re.compile(r"(\w[\w-]*\.)+", re.ASCII)
"""The target of an alias comes from DNS, and a script may put it into a command without quotes."""


class DnsChallenge:
    def __init__(self, services: Services) -> None:
        self._services = services
        self.lock = asyncio.Lock()
        """Held from a record's `present` to its `cleanup`. Scripts for lego may rely on one record at a time."""
        self.sightings: dict[str, str] = {}
        """For each name, a sentence on whether this node saw its last record in DNS."""

    async def may_order(self) -> bool:
        """Commit which challenge the cluster uses, and return whether this node can meet it.

        Where the others use DNS-01, an order by HTTP-01 would only use up the authority's limit of failures.
        """
        services, state = self._services, self._services.replica.state
        if services.config.acme_dns_command:
            if not state.domain.uses_dns:
                await commit_change(services, SetChallenge(uses_dns=True).command())
            return state.domain.uses_dns
        if state.domain.uses_dns:
            rows = (await services.link.status(services.config.status_timeout_ms, view=True))["Members"]
            if all("Version" in row and "DnsCommand" not in row for row in rows):
                await commit_change(services, SetChallenge(uses_dns=False).command())
        return not state.domain.uses_dns

    async def present(self, name: str, value: str) -> None:
        """Add the record for the name, and wait for it. The caller holds `lock`. Raises AuthorityFailed, Problem."""
        await asyncio.to_thread(import_module, "raftchat.server.jobs.domain.name_servers")
        from raftchat.server.jobs.domain.name_servers import last_alias

        services = self._services
        if value in services.replica.state.domain.txt_records:
            await self._remove(value)  # Many providers refuse to add a record that exists.
        fqdn = await last_alias(f"_acme-challenge.{name}.")
        if not _PLAIN_NAME.fullmatch(fqdn):
            raise AuthorityFailed("record", f"_acme-challenge.{name} is an alias of a name with unusual characters")
        await commit_change(services, Presenting(value, name, fqdn).command())
        try:
            await self._run("present", fqdn, value)
        except CommandFailed as failure:
            raise AuthorityFailed("command", self._located(failure)) from None
        await self._wait_for(name, fqdn, value)

    async def _wait_for(self, name: str, fqdn: str, value: str) -> None:
        """Wait until DNS has the record, or the time is up. Under split DNS, only the authority may ever see it."""
        from raftchat.server.jobs.domain.name_servers import has_text

        services, is_seen = self._services, False
        # If the authority has missed the last record, its name servers may be slower than those that this node asks.
        waits_longest = services.replica.state.domain.names.get(name, Name()).cause == "record"
        with suppress(TimeoutError):
            async with asyncio.timeout(services.config.acme_dns_timeout_ms / 1000):
                while not is_seen or waits_longest:
                    is_seen = is_seen or await has_text(fqdn, value)
                    await asyncio.sleep(_POLL_S if waits_longest or not is_seen else 0)
        self.sightings[name] = (
            f"The leader {'saw' if is_seen else 'did not see'} the TXT record at {fqdn.removesuffix('.')}."
        )
        if not is_seen:
            log.info("The TXT record %s is not visible from here. Asking the authority anyway", fqdn)

    def unneeded(self) -> list[str]:
        """Return the values of the records that are due for removal."""
        domain, now_ms = self._services.replica.state.domain, self._services.time_ms()
        return [
            value
            for value, record in domain.txt_records.items()
            if not domain.names.get(record.name, Name()).is_under_way and schedule.is_removal_due(record, now_ms)
        ]

    async def remove_unneeded(self) -> None:
        """Remove the records that are due. The caller holds `lock`. Raises Problem."""
        for value in self.unneeded():
            await self._remove(value)

    async def remove_left_over(self) -> None:
        """Remove the records of former leaders, and those whose removal has failed before. Raises Problem."""
        async with self.lock:
            await self.remove_unneeded()

    async def _remove(self, value: str) -> None:
        services = self._services
        record = services.replica.state.domain.txt_records[value]
        try:
            await self._run("cleanup", record.fqdn, value)
        except CommandFailed as failure:
            if not record.error:
                log.warning("Cannot remove the TXT record %s: %s", record.fqdn, failure)
            if not record.is_last_try:
                pause_ms = schedule.first_pause_ms(services.replica.state.domain, services.config.acme_directory)
                kept = RecordKept(value, self._located(failure), services.time_ms() + pause_ms)
                await commit_change(services, kept.command())
                return
        await commit_change(services, RecordRemoved(value).command())

    def _located(self, failure: CommandFailed) -> str:
        return f"On node {self._services.link.node_id}, {failure}"

    async def _run(self, action: Action, fqdn: str, value: str) -> None:
        """Run the program. A node that stops leading ends it, since the next leader runs it. Raises CommandFailed."""
        services, cancelled = self._services, threading.Event()
        data_dir = WorkerFiles.of(services).data_dir
        try:
            await in_thread(partial(dns_command.run, services.config, data_dir, action, fqdn, value, cancelled.is_set))
        finally:
            cancelled.set()
