"""Measures the machine's own stalls, so that benchmarks of pauses can subtract them."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, nullcontext
from pathlib import Path

from tests.support.timing import Span


class Machine:
    """How long the machine holds up somebody who has nothing to do with any node, but shares its disk and processors.

    Flushes a page of a file of its own and sleeps, again and again.
    """

    SLEEP_S = 0.01
    STALL_S = 0.1

    def __init__(self, directory: Path | None) -> None:
        """None: what the disk holds up is to count, and only the processors are the machine's."""
        self._path = directory / "nobody's" if directory else None
        self._stopping = threading.Event()
        self._delays: list[tuple[float, float]] = []
        """Began, held up."""

    @contextmanager
    def watched(self) -> Iterator[None]:
        self._stopping.clear()
        thread = threading.Thread(target=self._watch)
        thread.start()
        try:
            yield
        finally:
            self._stopping.set()
            thread.join()

    def _watch(self) -> None:
        with self._path.open("wb", buffering=0) if self._path else nullcontext() as file:
            while not self._stopping.is_set():
                if file:
                    file.seek(0)
                    file.write(b"\1" * 4096)
                began = time.monotonic()
                if file:
                    os.fdatasync(file.fileno())
                flushed = time.monotonic()
                time.sleep(self.SLEEP_S)
                self._delays += [(began, flushed - began), (flushed, time.monotonic() - flushed - self.SLEEP_S)]

    def held_up_s(self, began: float, ended: float) -> float:
        """In the time between."""
        return sum(self._between(began, ended))

    def longest_s(self, spans: Iterable[Span]) -> float:
        """Of the longest span, without the machine's stalls. Delays that are usual on a busy machine count."""
        return max(
            ended - began - sum(delay for delay in self._between(began, ended) if delay >= self.STALL_S)
            for began, ended in spans
        )

    def _between(self, began: float, ended: float) -> list[float]:
        return [delay for at, delay in list(self._delays) if at < ended and at + delay > began]
