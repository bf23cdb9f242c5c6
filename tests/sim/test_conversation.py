"""Simulates replies, reactions and pins with all faults and checkers. TALK_SEEDS sets the number of runs."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Callable

import pytest

from raftchat.chat.conversation.store import Conversation

from .conversation_client import ConversationClient
from .run import FAULTS, run_seed

SEEDS = range(9, 10 * int(os.environ.get("TALK_SEEDS", "8")), 10)
"""Those that also have accounts, read marks, direct rooms and topics."""


@pytest.mark.deep
def test_all_nodes_show_what_the_model_does(figure: Callable[[str], None]) -> None:
    results = [run_seed(seed, faults=(*FAULTS, ConversationClient)) for seed in SEEDS]
    assert {result.seed: result.violation for result in results if result.violation} == {}
    reached = sum((Counter(result.reached) for result in results), Counter())
    seen = {name: reached[f"talk: {name}"] for name in ("Reactions", "Pinned", "Replies")}
    figure(f"messages compared in {len(SEEDS)} simulated runs: {seen}")
    assert all(seen.values())


def test_a_planted_bug_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Conversation, "_remove", lambda *_: None)
    assert any(run_seed(seed, faults=(*FAULTS, ConversationClient)).checker == "talk" for seed in SEEDS)
