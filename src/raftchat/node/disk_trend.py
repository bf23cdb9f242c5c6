"""Estimates how fast the disk fills, from a week of hourly samples of its free space in the file `disk-trend`."""

from __future__ import annotations

import contextlib
from itertools import pairwise
from statistics import median

from raftchat.datadir import notes

FILE_NAME = "disk-trend"
SAMPLES_MAX = 7 * 24
SAMPLES_MIN = 24
_DAY_MS = 86_400_000
_PARTS = 4

Sample = tuple[int, int]
"""The time in milliseconds since 1970, and the free bytes."""


class DiskTrend:
    def __init__(self, data_dir: str, interval_ms: int) -> None:
        self._data_dir = data_dir
        self._interval_ms = interval_ms
        self._samples = notes.read(data_dir, FILE_NAME, list[Sample]) or []
        self.bytes_per_day = _bytes_per_day(self._samples)

    def add(self, time_ms: int, free_bytes: int) -> None:
        """Ignores a sample that is not due."""
        if self._samples and abs(time_ms - self._samples[-1][0]) < self._interval_ms:
            return
        # After the clock was set back, the samples from its future are dropped.
        earlier = [sample for sample in self._samples if sample[0] < time_ms]
        self._samples = [*earlier, (time_ms, free_bytes)][-SAMPLES_MAX:]
        self.bytes_per_day = _bytes_per_day(self._samples)
        with contextlib.suppress(OSError):
            notes.write(self._data_dir, FILE_NAME, self._samples)


def _bytes_per_day(samples: list[Sample]) -> int:
    """0 if the disk does not fill, or if it is too early to tell.

    Each quarter of the samples counts with its most free space, which ignores temporary files. The median of the three
    slopes between them ignores a single step, such as a large upload.
    """
    if len(samples) < SAMPLES_MIN:
        return 0
    parts = [samples[len(samples) * at // _PARTS : len(samples) * (at + 1) // _PARTS] for at in range(_PARTS)]
    points = [(part[0][0], max(free for _, free in part)) for part in parts]
    slopes = [(free - later) * _DAY_MS // max(1, end - begin) for (begin, free), (end, later) in pairwise(points)]
    return max(0, int(median(slopes)))
