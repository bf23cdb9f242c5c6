"""What every worker remembers of the forms and homes that bots have shown lately, so that any can take an update."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from contextlib import suppress
from typing import NamedTuple

from msgspec import convert

from raftchat.server.services.feature import Feature
from raftchat.server.services.services import Services

_KEPT_MAX = 10_000
_ECHO_S = 1.0


class ShownView(NamedTuple):
    id: str
    revision: int
    """It grows with each update."""
    stack: tuple[str, ...]
    """The IDs of the forms below it."""
    external_id: str


class ShownViews(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        self._views: OrderedDict[tuple[int, str], ShownView] = OrderedDict()
        """By bot and ID, and by bot and `external_id` after a space."""
        self._echoes: dict[tuple[str, int], asyncio.Event] = {}
        services.signals.on("view shown", self._on_signal, int, list)

    def find(self, bot: int, id: str) -> ShownView | None:
        return self._views.get((bot, id))

    def named(self, bot: int, external_id: str) -> ShownView | None:
        return self._views.get((bot, f" {external_id}"))

    async def note(self, bot: int, view: ShownView) -> None:
        """It returns when the signal is back. By then the other workers usually have it too."""
        echo = self._echoes[view.id, view.revision] = asyncio.Event()
        self._services.signals.send("view shown", bot, list(view), ordered=True)
        try:
            with suppress(TimeoutError):
                await asyncio.wait_for(echo.wait(), _ECHO_S)
        finally:
            self._echoes.pop((view.id, view.revision), None)

    def _on_signal(self, bot: int, values: object) -> None:
        view = convert(values, ShownView)
        for name in (view.id, f" {view.external_id}") if view.external_id else (view.id,):
            self._views.pop((bot, name), None)
            self._views[bot, name] = view
        while len(self._views) > _KEPT_MAX:
            self._views.popitem(last=False)
        if (echo := self._echoes.get((view.id, view.revision))) is not None:
            echo.set()
