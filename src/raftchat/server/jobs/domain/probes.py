"""Asks addresses who they are, on port 80 (`http_port.py`), from all nodes at once.

One node's view would mislead: it may lack IPv6, or sit behind a NAT that hides its own public address from it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from contextlib import closing, suppress
from typing import NamedTuple
from uuid import uuid4

from raftchat.net import probe_answer
from raftchat.net.public_ports import HTTP_PORT
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

SILENT, STRANGER, OTHER_CLUSTER = 0, -1, -2
"""What may answer at an address, if no member does. Another history of this cluster counts as another cluster."""
_TIMEOUT_S = 2.0
_ASK, _REPLY = "probe", "probed"


class View(NamedTuple):
    domain: str
    """The `--domain` of the node that has probed."""
    answers: dict[str, int]
    """For each address, the id of the member that answers there, or one of the constants above."""


class Probes(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self.is_listening = False
        """Whether this worker serves port 80. Only then does it reply, so a reply proves that its node listens."""
        self.serves_https = False
        """Whether this worker has port 443 open."""
        self._rounds: dict[str, asyncio.Queue[tuple[int, View]]] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        services.signals.on(_ASK, self._asked, str, list)
        services.signals.on(_REPLY, self._replied, str, int, str, dict)

    async def views(self, addresses: Sequence[str], nodes: Collection[int]) -> dict[int, View]:
        """Have all nodes probe these addresses, and return the views by node. It waits a few seconds for `nodes`."""
        views: dict[int, View] = {}
        round_id = uuid4().hex
        replies = self._rounds[round_id] = asyncio.Queue()
        try:
            self._services.signals.send(_ASK, round_id, addresses)
            with suppress(TimeoutError):
                async with asyncio.timeout(2 * _TIMEOUT_S):
                    while not views.keys() >= set(nodes):
                        views.update([await replies.get()])
        finally:
            del self._rounds[round_id]
        return views

    def _asked(self, round_id: str, addresses: list[str]) -> None:
        if self.is_listening and self._services.replica.cluster_id:
            self._tasks.add(task := asyncio.create_task(self._reply(round_id, addresses)))
            task.add_done_callback(self._tasks.discard)

    async def _reply(self, round_id: str, addresses: list[str]) -> None:
        services, domain = self._services, self._services.config.domain
        with services.faults.contained("probing the addresses of --domain"):
            found = await asyncio.gather(*(probe(each, domain, services) for each in addresses))
            answers = dict(zip(addresses, found, strict=True))
            services.signals.send(_REPLY, round_id, services.link.node_id, domain, answers)

    def _replied(self, round_id: str, node: int, domain: str, answers: dict[str, int]) -> None:
        if round_id in self._rounds:
            self._rounds[round_id].put_nowait((node, View(domain, answers)))


async def probe(address: str, host: str, services: Services) -> int:
    """Return the id of the member that answers at the address, or SILENT, STRANGER or OTHER_CLUSTER."""
    try:
        async with asyncio.timeout(_TIMEOUT_S):
            reader, writer = await asyncio.open_connection(address, HTTP_PORT)
            with closing(writer):
                writer.write(f"GET {probe_answer.PATH} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
                answer = await reader.read(1024)
    except OSError:
        return SILENT
    if (found := probe_answer.parse(answer.partition(b"\r\n\r\n")[2])) is None:
        return STRANGER if answer else SILENT
    return who_answers(found, services.replica.cluster_id, services.replica.epoch)


def who_answers(found: probe_answer.ProbeAnswer, cluster_id: str, epoch: int) -> int:
    """Return the id of the member that sent `found`, or SILENT or OTHER_CLUSTER.

    `cluster_id` and `epoch` are those of the node that has asked.
    """
    if not found.cluster_id:
        return SILENT
    has_other_epoch = found.epoch not in (0, epoch)
    return OTHER_CLUSTER if found.cluster_id != cluster_id or has_other_epoch else found.node
