"""What every worker remembers of the forms and homes that bots have shown lately, so that any can take an update."""

from __future__ import annotations

import asyncio
from collections import OrderedDict
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from typing import NamedTuple

from msgspec import convert

from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_KEPT_MAX = 10_000
_ECHO_S = 1.0
HOLD_S = 0.5
"""How long an update waits for the acknowledgement of a submission. Bolt gives a listener three seconds for that."""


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
        self._submitted: OrderedDict[tuple[int, str], asyncio.Event] = OrderedDict()
        """The forms whose submission the bot has not acknowledged yet, by bot and ID."""
        services.signals.on("view submitted", self._on_submitted, int, str)
        services.signals.on("view acknowledged", self._release, int, str)

    def find(self, bot: int, id: str) -> ShownView | None:
        return self._views.get((bot, id))

    def named(self, bot: int, external_id: str) -> ShownView | None:
        return self._views.get((bot, f" {external_id}"))

    async def note(self, bot: int, view: ShownView) -> None:
        """It returns when the signal is back. By then the other workers usually have it too."""
        await self._announce((view.id, view.revision), "view shown", bot, list(view))

    @asynccontextmanager
    async def submitting(self, bot: int, id: str) -> AsyncIterator[None]:
        """Tell all workers that a form awaits its bot's acknowledgement until the block ends."""
        try:
            await self._announce((id, 0), "view submitted", bot, id)
            yield
        finally:
            self._services.signals.send("view acknowledged", bot, id, ordered=True)

    async def wait_acknowledged(self, bot: int, id: str) -> None:
        """Hold an update of a submitted form until the acknowledgement has taken effect, or for `HOLD_S`.

        Bolt starts a lazy listener before it sends the acknowledgement, so a result can overtake its waiting text.
        Ignoring the late acknowledgement would break the bots that update first, and acknowledge with the result.
        """
        if (acknowledged := self._submitted.get((bot, id))) is not None:
            try:
                await asyncio.wait_for(acknowledged.wait(), HOLD_S)
            except TimeoutError:
                self._release(bot, id)
                self._services.signals.send("view acknowledged", bot, id, ordered=True)  # No worker holds the next.

    async def _announce(self, key: tuple[str, int], name: str, *values: object) -> None:
        echo = self._echoes.setdefault(key, asyncio.Event())
        self._services.signals.send(name, *values, ordered=True)
        try:
            with suppress(TimeoutError):
                await asyncio.wait_for(echo.wait(), _ECHO_S)
        finally:
            self._echoes.pop(key, None)

    def _on_submitted(self, bot: int, id: str) -> None:
        self._submitted.setdefault((bot, id), asyncio.Event())
        if len(self._submitted) > _KEPT_MAX:  # Signals can be lost.
            self._submitted.popitem(last=False)
        if (echo := self._echoes.get((id, 0))) is not None:
            echo.set()

    def _release(self, bot: int, id: str) -> None:
        if (acknowledged := self._submitted.pop((bot, id), None)) is not None:
            acknowledged.set()

    def _on_signal(self, bot: int, values: object) -> None:
        view = convert(values, ShownView)
        for name in (view.id, f" {view.external_id}") if view.external_id else (view.id,):
            self._views.pop((bot, name), None)
            self._views[bot, name] = view
        while len(self._views) > _KEPT_MAX:
            self._views.popitem(last=False)
        if (echo := self._echoes.get((view.id, view.revision))) is not None:
            echo.set()
