"""Simulates file uploads under crashes, pauses, partitions, and full and wiped disks. `uploader.py` has the checks."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import count, islice

import pytest

from raftchat.chat.files import attachments
from raftchat.chat.files.references import References
from raftchat.ipc.file_requests import Holding
from raftchat.node.files.completeness import Completeness
from raftchat.node.files.inventory import Inventory
from raftchat.node.files.majority import Majority

from .checkers.chat_state import ChatStates
from .checkers.state_machine_safety import StateMachineSafety
from .faults.crash import Crash
from .faults.cut import Cut
from .faults.noise import Noise
from .faults.partition import Partition
from .faults.pause import Pause
from .plan import draw
from .run import run_seed
from .simulation import Result
from .uploader import Uploader

SEEDS = int(os.environ.get("FILES_SEEDS", "6"))


def run(seed: int) -> Result:
    return run_seed(
        seed, checkers=(StateMachineSafety, ChatStates), faults=(Noise, Cut, Partition, Crash, Pause, Uploader)
    )


@pytest.mark.deep
def test_acknowledged_files_stay_and_all_others_go(figure: Callable[[str], None]) -> None:
    results = [run(seed) for seed in range(SEEDS)]
    assert {result.seed: result.violation for result in results if result.violation} == {}
    reached = sum((Counter(result.reached) for result in results), Counter())
    common = ("file posted", "file deleted", "thumbnail posted", "link preview posted")
    names = (*common, "upload: failed", "file refused by a full disk", "disk lost", "late preview answered")
    names += ("file evicted",)
    figure(f"files in {SEEDS} simulated runs: { ({name: reached[name] for name in names}) }")
    assert min(reached[name] for name in common) > SEEDS


def replacing_seeds(seeds: int = SEEDS) -> Iterator[int]:
    return islice((seed for seed in count() if draw(seed).wiping and draw(seed).voters == 3), seeds)


def run_replacing(seed: int) -> Result:
    """With few other faults, so that the operator gets through all disks."""
    return run_seed(seed, checkers=(StateMachineSafety, ChatStates), faults=(Noise, Uploader))


@pytest.mark.deep
def test_disks_that_are_replaced_in_turn_lose_no_file() -> None:
    results = list(map(run_replacing, replacing_seeds()))
    assert {result.seed: result.violation for result in results if result.violation} == {}
    reached = sum((Counter(result.reached) for result in results), Counter())
    assert min(reached["disk lost"], reached["operator waits for files"]) > SEEDS


def test_a_member_that_calls_itself_complete_too_early_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Completeness, "waits_for", lambda _: "")
    assert any("has 0 copies left" in run_replacing(seed).violation for seed in replacing_seeds(30))


@pytest.mark.parametrize(
    "bug",
    [
        (Majority, "outcome", lambda *_: Holding.STORED),
        (Inventory, "deletable", lambda _: ()),
        (References, "forget_link_picture", lambda *_: None),
        (attachments, "RENDITIONS", ("Preview",)),
    ],
    ids=["no majority", "no clean-up", "removed preview keeps its picture", "thumbnail is not kept"],
)
def test_planted_bugs_are_found(bug: tuple[object, str, object], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(*bug)
    assert any(run(seed).checker == "files" for seed in range(SEEDS))
