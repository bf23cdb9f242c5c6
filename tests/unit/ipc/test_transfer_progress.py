"""Progress of a snapshot transfer: periodic lines with the share done and the time left, or one step for
each percent.
"""

from __future__ import annotations

import logging
from typing import Any

import pytest

from raftchat.ipc.transfer_progress import TransferProgress

MIB = 2**20


def test_lines_tell_the_share_and_the_time_left(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    now_s = 100.0
    # Half of it was here before, which says nothing about how fast the rest comes.
    progress = TransferProgress(3, 500 * MIB, 1000 * MIB, lambda: now_s)
    for second in range(1, 13):
        now_s = 100.0 + second
        progress.report((500 + 10 * second) * MIB)
    told = [vars(record) for record in caplog.records]
    assert [(line["percent"], line["seconds_left"], line["received_bytes"]) for line in told] == [
        (55, 45, 550 * MIB),
        (60, 40, 600 * MIB),
    ]


def test_steps_are_whole_percents_and_few(caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.INFO)
    now_s, steps = 0.0, list[tuple[Any, ...]]()
    progress = TransferProgress(3, 0, 1000 * MIB, lambda: now_s, lambda *step: steps.append(step))
    progress.report(0)
    for part in range(1, 10_001):
        now_s = part / 100
        progress.report(part * 1000 * MIB // 10_000)
    assert len(steps) == 101
    assert steps[0] == (0, 1000 * MIB, None)
    assert steps[25] == (250 * MIB, 1000 * MIB, 75)
    assert steps[-1] == (1000 * MIB, 1000 * MIB, 0)
    assert not caplog.records
