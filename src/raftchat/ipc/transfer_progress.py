"""Reports the progress of a snapshot download, as log lines or as steps of a progress bar.

The receiver's thread calls it. The clock is passed in.
"""

from __future__ import annotations

import logging
from collections.abc import Callable

log = logging.getLogger(__name__)

LOG_INTERVAL_S = 5.0

OnProgress = Callable[[int, int, int | None], object]
"""Arguments: bytes received, total bytes, seconds left if known."""


class TransferProgress:
    """The progress of one download. If `on_percent` is given, it is called once per percent and nothing is logged.

    So few messages fit into the socket's buffer even if the reader is stalled.
    """

    def __init__(
        self,
        sender: int,
        received_bytes: int,
        total_bytes: int,
        clock_s: Callable[[], float],
        on_percent: OnProgress | None = None,
    ) -> None:
        """`received_bytes`: bytes left by earlier attempts. They do not count towards the speed."""
        self._sender = sender
        self._before_bytes = received_bytes
        self._total_bytes = total_bytes
        self._clock_s = clock_s
        self._on_percent = on_percent
        self._began_s = self._logged_s = clock_s()
        self._percent = -1

    def report(self, received_bytes: int) -> None:
        total_bytes = max(1, self._total_bytes)
        percent = 100 * received_bytes // total_bytes
        if self._on_percent is not None:
            if percent != self._percent:
                self._percent = percent
                self._on_percent(received_bytes, total_bytes, self._left_s(received_bytes))
            return
        if self._clock_s() - self._logged_s >= LOG_INTERVAL_S:
            self._logged_s = self._clock_s()
            log.info(
                "Receiving a snapshot",
                extra={
                    "from": self._sender,
                    "percent": percent,
                    "seconds_left": self._left_s(received_bytes),
                    "received_bytes": received_bytes,
                    "total_bytes": self._total_bytes,
                },
            )

    def _left_s(self, received_bytes: int) -> int | None:
        new_bytes = received_bytes - self._before_bytes
        if new_bytes <= 0:
            return None
        return round((self._clock_s() - self._began_s) * (self._total_bytes - received_bytes) / new_bytes)
