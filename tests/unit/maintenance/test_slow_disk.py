"""A node logs that its own disk is slow, because delayed posts do not show which node's disk is the cause."""

from __future__ import annotations

import pytest

from raftchat.maintenance.slow_disk import REPEAT_INTERVAL_S, SlowDisk


def test_it_is_told_when_it_lasts_and_when_it_is_over(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level("INFO")
    disk, now_s = SlowDisk("/data"), 0.0

    def flush(took_s: float, times: int) -> int:
        """How many lines there are by now."""
        nonlocal now_s
        for _ in range(times):
            now_s += took_s
            disk.flushed(took_s, now_s)
        return len(caplog.records)

    assert flush(0.01, 100) == 0
    assert flush(1000.0, 1) == 0, "one alone says nothing"
    assert flush(0.01, 20) == 0
    assert flush(0.8, 20) == 1
    assert "The disk is slow: flushes of the log take up to 0.8 s" in caplog.text
    assert flush(0.8, round(REPEAT_INTERVAL_S / 0.8)) == 2
    assert flush(0.01, 50) == 3
    assert "no longer slow" in caplog.text
