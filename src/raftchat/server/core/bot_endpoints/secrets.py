"""Keeps the secrets of bots, mail and TURN servers on every node, but out of the log, backups and exports.

The log has each secret's hash. A node that lacks a secret asks the others for it, by a signal.

The cluster key could not seal them instead, because that key is optional and can be replaced.
"""

from __future__ import annotations

import asyncio
import logging
from contextlib import suppress

from raftchat.datadir import signing_secrets
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

log = logging.getLogger(__name__)

UNUSED_S = 600.0
"""A secret that no bot has is kept at least this long, because it is stored before its entry is committed."""
_SIZE_BYTES = 16
"""The size of a signing secret, as at Slack."""
_STORE_INTERVAL_S = 1.0


class SigningSecrets(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._known: dict[str, tuple[str, float]] = {}
        """By digest: the secret, and when this worker learnt it."""
        services.signals.on("signing secret", self._learn, str)
        services.signals.on("signing secrets wanted", self._share, list)

    def get(self, digest: str) -> str | None:
        if digest and digest not in self._known and (secret := signing_secrets.read(self._data_dir, digest)):
            self._learn(secret)
        return self._known[digest][0] if digest in self._known else None

    async def create(self) -> tuple[str, str]:
        """Store a new secret for a bot, and return it with its digest. Raises Problem."""
        secret = self._services.random_bytes(_SIZE_BYTES).hex()
        return secret, await self.store(secret)

    async def store(self, secret: str) -> str:
        """Write a secret to this disk, send it to the other nodes, and return its digest. Raises Problem."""
        try:
            await asyncio.to_thread(signing_secrets.write, self._data_dir, secret)
        except OSError as error:
            raise Problem("disk_full", f"This node cannot store the secret: {error.strerror}.") from None
        # Through the leader, so that it is ahead of its entry.
        self._services.signals.send("signing secret", secret, ordered=True)
        return signing_secrets.digest_of(secret)

    def tick(self) -> None:
        used, oldest_s = self._used(), self._services.clock_s() - UNUSED_S
        self._known = {digest: each for digest, each in self._known.items() if digest in used or each[1] > oldest_s}
        if missing := [digest for digest in used if self.get(digest) is None]:
            self._services.signals.send("signing secrets wanted", missing)

    async def run(self) -> None:
        """Keep this node's files up to date. Only one worker of a node does."""
        services, swept_s = self._services, self._services.clock_s()
        stored: set[str] = set()
        has_warned = False
        while True:
            await asyncio.sleep(_STORE_INTERVAL_S)
            try:
                for digest in self._used() - stored:
                    if secret := self.get(digest):
                        await asyncio.to_thread(signing_secrets.write, self._data_dir, secret)
                        stored.add(digest)
            except OSError as error:
                if not has_warned:
                    log.warning("A signing secret cannot be stored, so it is only in memory: %s", error.strerror)
                has_warned = True
            if services.clock_s() - swept_s >= UNUSED_S:
                swept_s, stored, has_warned = services.clock_s(), set(), False
                if await services.keeps_up():  # A node that is behind does not know all bots.
                    with suppress(OSError):
                        await asyncio.to_thread(signing_secrets.remove_unused, self._data_dir, self._used(), UNUSED_S)

    @property
    def _data_dir(self) -> str:
        return WorkerFiles.of(self._services).data_dir

    def _used(self) -> set[str]:
        state = self._services.replica.state
        of_bots = (each.secret for each in state.bot_endpoints.by_bot.values())
        others = state.mail_settings.current.secret, state.built_in_calls.settings.secret
        return {digest for digest in (*of_bots, *others) if digest}

    def _learn(self, secret: str) -> None:
        self._known.setdefault(signing_secrets.digest_of(secret), (secret, self._services.clock_s()))

    def _share(self, digests: list[str]) -> None:
        for secret in filter(None, map(self.get, self._used().intersection(digests))):
            self._services.signals.send("signing secret", secret)
