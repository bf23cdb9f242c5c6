"""How `raft-chat status` shows the response of `GET /raft`."""

from __future__ import annotations

from typing import Any

from raftchat.cli.status import table


def test_it_says_that_removal_by_age_is_held_back_and_how_far_a_snapshot_is() -> None:
    members: list[dict[str, Any]] = [
        {"ID": 1, "Role": "voter", "Leader": True, "Connected": True},
        {"ID": 2, "Role": "voter", "Connected": True, "Snapshot": {"SentBytes": 2**20, "TotalBytes": 2**30}},
    ]
    told = {"ID": 1, "Leader": 1, "Term": 2, "Role": "leader", "CommitIndex": 3, "ProgressFrom": 1, "Members": members}
    assert "held back" not in table(told)
    assert "(snapshot: 1.0 MiB of 1.0 GiB sent)" in table(told)
    members[0]["RemovalHeldBack"] = {"Reason": "a clock is in doubt", "Until": "2026-01-31T12:00:00.000Z"}
    assert table(told).endswith("removal by age is held back until 2026-01-31T12:00:00.000Z: a clock is in doubt")
    members[0]["RemovalHeldBack"]["Until"] = None
    assert table(told).endswith("removal by age is held back: a clock is in doubt")


def test_it_says_which_feature_level_holds_and_who_keeps_it_low() -> None:
    members = [{"ID": node, "Role": "voter", "FeatureLevel": 2} for node in (1, 2)]
    told = {"ID": 1, "Leader": 1, "Term": 2, "Role": "leader", "CommitIndex": 3, "Members": members}
    assert "feature level 2" in table(told | {"FeatureLevel": 2})
    members[1]["FeatureLevel"] = 1
    assert "feature level 1: node 2 runs an older version" in table(told | {"FeatureLevel": 1})
