"""Tests the soak test's report, and runs a short soak."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.support.nodes.checker import Anomaly
from tests.support.nodes.history import Outcome, Post
from tests.support.nodes.namespaces import AVAILABLE
from tests.sweeps.soak.meters import Meter
from tests.sweeps.soak.report import Fault, Run, faults_of, text
from tests.sweeps.soak.run import soak

SEED = 5
SECONDS = 12.0


def a_run(minutes: int, acks_per_s: int, bytes_h: float = 0.0) -> Run:
    """Steady posts, a fault of a minute in the middle, one process."""
    run = Run(SEED, 0.0, 60.0 * minutes)
    middle = 30.0 * minutes
    run.faults.append(Fault("worker killed", middle, middle + 60, 3.0))
    for n in range(60 * minutes * acks_per_s):
        at = n / acks_per_s
        run.history.posts.append(Post("general", str(n), 1, at, at + 0.5 / acks_per_s, Outcome.OK, n + 1))
    samples = [(at, 2**24 + int(at / 3600 * bytes_h), 20) for at in map(float, range(0, 60 * minutes + 1, 10))]
    run.meters.append(Meter(1, "raft", 77, samples))
    return run


@pytest.mark.deep
def test_a_good_run_is_none_to_complain_of() -> None:
    run = a_run(30, 120)
    assert not faults_of(run)
    assert run.quiet_s() == 29 * 60
    assert len(run.quiet()) == pytest.approx(29 * 60 * 120, abs=2)
    assert "worker killed                 1   3.0 s" in text(run)
    assert text(run).endswith("nothing found")


@pytest.mark.deep
def test_what_a_run_fails_by() -> None:
    slow = a_run(30, 90)
    assert ["a second outside faults" in each for each in faults_of(slow)] == [True]
    leaking = a_run(30, 120, bytes_h=1.5 * 2**20)
    assert [each[:56] for each in faults_of(leaking)] == ["memory of node 1, raft (pid 77) rises by 1.50 MiB an hou"]
    leaking.meters[0].segments = list(range(len(leaking.meters[0].samples)))
    assert not faults_of(leaking), "so many segments explain it"
    wrong = a_run(30, 120)
    wrong.anomalies.append(Anomaly("lost", "message 7"))
    assert faults_of(wrong) == ["anomaly: lost: message 7"]


@pytest.mark.deep
@pytest.mark.skipif(not AVAILABLE, reason="network namespaces need root and iproute2")
def test_a_short_one_finds_nothing(figure: Callable[[str], None]) -> None:
    said: list[str] = []
    run = soak(SECONDS, SEED, said.append, quiet_s=1.0)
    figure(f"soak: {len(run.faults)} faults, {len(run.quiet())} posts outside them; {said[-1].strip()}")
    assert not run.anomalies
    assert len(run.faults) >= 2
    assert len(run.quiet()) >= 20
    assert {meter.role for meter in run.meters} == {"supervisor", "raft", "worker 1"}
