"""Records the other members' public addresses, so that `raft-chat recover` can probe them (`liveness_probe.py`)."""

from __future__ import annotations

import asyncio
import contextlib

from raftchat.config import Config
from raftchat.datadir import histories, notes
from raftchat.datadir.histories import Addresses
from raftchat.datadir.ownership import Ask

_PAUSE_S = 1.0
"""The pause between updates. Members shake hands twice, and one that restarts in a loop must not cause much work."""


class MemberAddresses:
    def __init__(self, config: Config, data_dir: str, ask: Ask) -> None:
        self._data_dir, self._ask = data_dir, ask
        self._stored = notes.read(data_dir, histories.ADDRESSES, Addresses) or Addresses()
        self._domain, self._public_urls = config.domain, list(config.public_urls)
        self._urls: set[str] = set()
        self._has_news = asyncio.Event()

    def heard(self, url: str | None) -> None:
        """Schedule a query for the public address of the member at this peer URL.

        Call it after each handshake, because a restarted member may have another port.
        """
        if url:
            self._urls.add(url)
            self._has_news.set()

    async def run(self) -> None:
        while await self._has_news.wait():
            self._has_news.clear()
            urls, self._urls = self._urls, set()
            await asyncio.to_thread(self._note, urls)
            await asyncio.sleep(_PAUSE_S)

    def _note(self, urls: set[str]) -> None:
        known = Addresses(self._domain, self._public_urls, dict(self._stored.apis))
        for url in urls:
            with contextlib.suppress(OSError, ValueError):
                known.apis[url] = self._ask(url).api
        if known != self._stored:
            with contextlib.suppress(OSError):  # The next handshake tries again.
                notes.write(self._data_dir, histories.ADDRESSES, known)
                self._stored = known
