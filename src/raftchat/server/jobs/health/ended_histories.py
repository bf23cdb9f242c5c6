"""Dismisses the problem `history_ended`. Each member has its own note of it, so the request goes to all of them."""

from __future__ import annotations

import contextlib

from raftchat.datadir import histories, notes
from raftchat.server.core.files.worker_files import WorkerFiles
from raftchat.server.core.services.feature import Feature
from raftchat.server.core.services.services import Services

_SIGNAL = "dismiss histories"


class EndedHistories(Feature):
    def __init__(self, services: Services) -> None:
        super().__init__(services)
        services.signals.on(_SIGNAL, self._dismissed)

    def dismiss(self) -> None:
        """Have all members dismiss `history_ended` within a second. A member that is down will report it again."""
        self._services.signals.send(_SIGNAL)

    def _dismissed(self) -> None:
        data_dir = WorkerFiles.of(self._services).data_dir
        noted = notes.read(data_dir, histories.OTHERS, histories.Others)
        # Without a noted history, the dismissal would linger and apply to a history that ends later.
        if noted is not None and noted.nodes:
            with contextlib.suppress(OSError):  # If the write fails, `history_ended` just stays open.
                notes.write(data_dir, histories.DISMISSED, True)
