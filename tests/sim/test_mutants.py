"""Tests that the simulator finds each planted bug.

Those in `RARE` run only with `SIM_MUTANTS=all`, or with `python -m tests.sim --mutants --mutant NAME`.
"""

from __future__ import annotations

import os

import pytest

from raftchat.raft import quorum

from .__main__ import main
from .checkers import Checker
from .mutants import Edit, Mutant, StaleMutant, without_short_iterations
from .mutants.planted import MUTANTS
from .mutants.table import RARE, print_table
from .run import CHECKERS, OUTSIDE, run_seed
from .simulation import Result

SEEDS_MAX = 1000
LIKELY = {
    ("access-missing-from-snapshot", False): 21,
    ("ack-before-fsync", True): 158,
    ("change-before-own-term-commit", False): 11,
    ("changes-missing-from-snapshot", False): 9,
    ("conflicting-suffix-kept-on-snapshot-install", False): 15,
    ("duplicate-votes-counted", False): 150,
    ("last-term-ignored", False): 46,
    ("learners-counted", False): 30,
    ("member-dialled-at-its-former-url", False): 66,
    ("merged-file-claims-newer-changes", False): 37,
    ("my-rooms-missing-from-snapshot", False): 9,
    ("old-term-committed-by-count", False): 226,
    ("old-term-committed-by-count", True): 226,
    ("old-term-votes-counted", False): 44,
    ("pre-vote-refusal-keeps-the-term", False): 24,
    ("read-without-a-round", False): 66,
    ("recovered-tail-not-synced", False): 30,
    ("recovering-member-counted", False): 264,
    ("recovering-member-votes", False): 28,
    ("repair-forgets-a-lost-end-of-the-log", False): 127,
    ("repair-takes-a-snapshot-below-acknowledged-entries", False): 467,
    ("repair-trusts-entries-above-the-commit-index", False): 55,
    ("sealed-segment-not-synced", False): 8,
    ("snapshot-leaves-out-removals-in-memory", False): 37,
    ("sync-of-a-cut-tail-believed", False): 116,
    ("text-blanked-before-both-snapshots-know", False): 37,
    ("unverified-tail-committed", False): 21,
    ("vote-not-durable", True): 114,
}
"""(Mutant, seen from outside): the seed that found it last, where those before it take a minute. If the simulator has
changed since, the search only takes longer."""
CHECKED = [name for name in MUTANTS if name not in RARE or os.environ.get("SIM_MUTANTS") == "all"]


def found(name: str, checkers: tuple[type[Checker], ...]) -> Result:
    """What a seed says that finds the bug. The seed is clean without it."""
    likely = LIKELY.get((name, checkers is OUTSIDE), 0)
    for seed in (*range(likely, SEEDS_MAX), *range(likely)):
        with MUTANTS[name].planted():
            result = run_seed(seed, checkers=checkers)
        if result.violation:
            with without_short_iterations():
                assert not run_seed(seed, checkers=checkers).violation, "not the mutant's fault"
            print(f"found by seed {seed}")
            return result
    pytest.fail(f"{name} is not found within {SEEDS_MAX} seeds")


@pytest.mark.deep
@pytest.mark.parametrize("name", CHECKED)
@pytest.mark.timeout(900)
def test_a_planted_bug_is_found(name: str) -> None:
    found(name, CHECKERS)


@pytest.mark.deep
@pytest.mark.parametrize(
    ("name", "found_by"),
    [
        (
            "vote-not-durable",
            {"election_safety", "log_matching", "leader_completeness", "state_machine_safety", "assertion"},
        ),
        ("old-term-committed-by-count", {"leader_completeness", "state_machine_safety"}),
        ("ack-before-fsync", {"leader_completeness", "state_machine_safety", "history", "liveness", "assertion"}),
    ],
)
@pytest.mark.timeout(900)
def test_a_planted_bug_is_found_from_outside(name: str, found_by: set[str]) -> None:
    """The properties of figure 3.2 are enough: nobody looks at what is on disk."""
    result = found(name, OUTSIDE)
    assert result.checker in found_by, result.violation


@pytest.mark.parametrize("name", MUTANTS)
def test_every_mutant_still_has_its_place(name: str) -> None:
    with MUTANTS[name].planted():
        pass


def test_a_mutant_whose_place_has_changed_is_an_error() -> None:
    for edit in (
        Edit("raftchat.raft.quorum:majority", "voters // 3 + 1", "1"),
        Edit("raftchat.raft.quorum:minority", "voters // 2 + 1", "1"),
    ):
        with pytest.raises(StaleMutant), Mutant("moved", (edit,)).planted():
            pass


def test_a_mutant_changes_what_others_have_imported() -> None:
    imported = quorum.majority
    edit = Edit("raftchat.raft.quorum:majority", "voters // 2 + 1", "voters // 2")
    with Mutant("half is enough", (edit,)).planted():
        assert imported(4) == 2
    assert imported(4) == 3


@pytest.mark.deep
def test_the_table_tells_what_is_missed(capsys: pytest.CaptureFixture[str]) -> None:
    assert print_table(["ack-before-fsync", "old-term-votes-counted"], starts=1, within=3) == ["old-term-votes-counted"]
    _, found, missed, total = capsys.readouterr().out.splitlines()
    assert found.split()[0] == "ack-before-fsync"
    assert found.split()[1].isdecimal()
    assert missed.split() == ["old-term-votes-counted", "missed"]
    assert total.startswith("1 of 2 found")


@pytest.mark.deep
def test_a_failing_seed_is_shrunk_to_the_faults_that_it_needs(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    command = ["sim", "--seed", "0", "--mutant", "ack-before-fsync"]
    monkeypatch.setattr("sys.argv", [*command, "--shrink"])
    assert main() == 0
    violation, replay = capsys.readouterr().out.splitlines()
    assert "is durable" in violation
    assert replay.endswith("--faults none"), "it is seen at once, without any fault"
    monkeypatch.setattr("sys.argv", [*command, "--faults", "none"])
    assert main() == 1
