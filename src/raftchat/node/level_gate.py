"""Holds a higher feature level back until every member serves with its new version.

The previous version cannot read a log of the higher level. A version whose Raft process starts but whose workers do not
must therefore not raise it, or nothing but a backup would lead back. Up to `FEATURE_LEVEL_OLDEST` nothing is held back:
workers serve only from that level on, and every member that can connect understands it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Coroutine
from dataclasses import dataclass, field
from typing import Any

from raftchat.config import FEATURE_LEVEL_OLDEST
from raftchat.datadir.cluster_view import ClusterView

_ASK_INTERVAL_S = 0.1
_ASK_INTERVAL_MAX_S = 2.0


@dataclass
class LevelGate:
    is_new: Callable[[], bool]
    """Whether the cluster has only just begun, so that there is no previous version to go back to."""
    understood: Callable[[], int]
    """The highest level that all members understand, by their last handshakes."""
    may_rise: Callable[[], bool]
    """Whether this node leads, reaches all members, and the cluster's level is below the one that all understand."""
    is_serving: Callable[[], bool]
    other_urls: Callable[[], Collection[str]]
    ask: Callable[[str], ClusterView]
    """Fetches a member's view, and may block for seconds."""
    spawn: Callable[[Coroutine[Any, Any, None]], object]
    on_open: Callable[[], None]
    _is_asking: bool = field(default=False, init=False)
    _is_open: bool = field(default=False, init=False)

    def level(self) -> int:
        """Return the level that the cluster may have now. Begins to ask the members if it could rise."""
        if self.is_new() or (self._is_open and self.may_rise()):
            return self.understood()
        if not self._is_asking and self.may_rise():
            self._is_asking = True
            self.spawn(self._ask_until_raised())
        return FEATURE_LEVEL_OLDEST

    async def _ask_until_raised(self) -> None:
        pause_s = _ASK_INTERVAL_S
        try:
            while self.may_rise():
                self._is_open = self.is_serving() and await asyncio.to_thread(self._all_serve, self.other_urls())
                if self._is_open:
                    self.on_open()
                await asyncio.sleep(pause_s)
                pause_s = min(1.1 * pause_s, _ASK_INTERVAL_MAX_S)
        finally:
            self._is_asking = self._is_open = False

    def _all_serve(self, urls: Collection[str]) -> bool:
        try:
            return all(self.ask(url).is_serving for url in urls)
        except OSError, ValueError:
            return False
