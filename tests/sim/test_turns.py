"""Turns to restart in the simulator: they go on, never overlap, and outlive no dead node."""

from __future__ import annotations

from collections import Counter

import pytest

from raftchat.chat.cluster.restart_turns import RestartTurns
from raftchat.server.jobs.restart_turns import rules

from .faults.turns import Turns
from .run import FAULTS, run_seed


@pytest.fixture(autouse=True)
def in_every_seed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Turns, "share", 1.0)


def test_without_mishaps_one_restart_follows_another(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Turns, "mishap_share", 0.0)
    results = [run_seed(seed, faults=(Turns,)) for seed in range(4)]
    assert [result.violation for result in results] == [""] * 4
    assert sum(result.reached.get("turn: restart", 0) for result in results) >= 12


@pytest.mark.deep
def test_turns_hold_among_all_other_faults() -> None:
    reached: Counter[str] = Counter()
    for seed in range(40):
        result = run_seed(seed, faults=FAULTS)
        assert not result.violation, seed
        reached.update(result.reached)
    assert all(reached[f"turn: {outcome}"] for outcome in ("ready", "unused", "overdue", "reverted"))


@pytest.mark.deep
@pytest.mark.parametrize(
    ("owner", "name", "checker"), [(rules, "why_needed", "turns"), (RestartTurns, "_end", "healing")]
)
def test_simulator_finds_a_missing_rule(
    monkeypatch: pytest.MonkeyPatch, owner: object, name: str, checker: str
) -> None:
    monkeypatch.setattr(owner, name, lambda *_: None)
    assert any(run_seed(seed, faults=(Turns,)).checker == checker for seed in range(100))
