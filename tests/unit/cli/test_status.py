"""How `raft-chat status` shows the response of `GET /raft`."""

from __future__ import annotations

from typing import Any

from raftchat.cli import api, health
from raftchat.cli.complete_members import CompleteMembers
from raftchat.cli.status import table
from tests.support.command_line import invoke
from tests.support.stand_ins.recording_node import HEALTH, STATUS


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


def test_long_lines_are_broken_only_on_a_terminal(monkeypatch) -> None:
    told = {"ID": 1, "Leader": 1, "Term": 2, "Role": "leader", "CommitIndex": 3, "Members": [], "FeatureLevel": 5}
    monkeypatch.setenv("COLUMNS", "80")
    assert table(told).splitlines()[0].endswith("feature level 5")
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    assert max(map(len, table(told).splitlines())) <= 80


def test_it_says_which_feature_level_holds_and_who_keeps_it_low() -> None:
    members = [{"ID": node, "Role": "voter", "FeatureLevel": 2} for node in (1, 2)]
    told = {"ID": 1, "Leader": 1, "Term": 2, "Role": "leader", "CommitIndex": 3, "Members": members}
    assert "feature level 2" in table(told | {"FeatureLevel": 2})
    members[1]["FeatureLevel"] = 1
    assert "feature level 1: node 2 runs an older version" in table(told | {"FeatureLevel": 1})
    members += [{"ID": node, "Role": "voter", "FeatureLevel": level} for node, level in enumerate((1, None, None), 3)]
    assert "nodes 2, 3 run an older version and nodes 4, 5 are away" in table(told | {"FeatureLevel": 1})


def with_files(commit_index: int, **third: Any) -> dict[str, Any]:
    files = {"Count": 9, "Bytes": 9, "Missing": 0, "CheckedIndex": commit_index, "CompleteIndex": commit_index}
    members = [{"ID": node, "Role": "voter", "Connected": True, "Files": files} for node in (1, 2, 3)]
    members[2] |= third | {"Files": files | third.get("Files", {})}
    told = {"ID": 1, "Leader": 1, "Term": 2, "Role": "leader", "CommitIndex": commit_index}
    return told | {"Members": members, "Files": files}


def test_it_names_the_members_that_lack_files() -> None:
    assert "fetch" not in table(with_files(5))
    assert "files that node 3 has yet to fetch: 4" in table(with_files(5, Files={"Missing": 6, "Gone": 2}))
    assert "Replace no other disk" in table(with_files(5, Recovering=True))


def test_waiting_ends_when_all_have_what_was_committed_although_posts_go_on() -> None:
    members = CompleteMembers()
    assert members.waits_for(with_files(5) | {"Leader": 0}) == ["no leader is known"]
    assert members.waits_for(with_files(5, Connected=False)) == ["node 3 is down: start it, or remove it if it is dead"]
    assert members.waits_for(with_files(5, Recovering=True)) == ["node 3 is recovering"]
    assert members.waits_for(with_files(5, Promoting=True)) == ["node 3 is not a voter yet"]
    silent = with_files(5)
    del silent["Members"][2]["Files"]
    assert "does not report its files" in members.waits_for(silent)[0]
    behind = {"Missing": 1, "CompleteIndex": 19}
    assert members.waits_for(with_files(20, Files=behind) | {"CommitIndex": 3}) == [
        "node 3 is behind; files to fetch: 1"
    ]
    assert members.waits_for(with_files(90, Files=behind | {"CompleteIndex": 20})) == []


def test_it_names_a_member_with_a_weaker_auth() -> None:
    told = with_files(5)
    for member in told["Members"]:
        member |= {"URL": f"u{member['ID']}", "Options": {"Auth": "required", "Cluster": "u1,u2,u3"}}
    del told["Members"][2]["Options"]  # An older version.
    assert "--" not in table(told)
    told["Members"][0]["Options"] = {"Auth": "optional", "Cluster": "u1"}
    assert "node 1 has --auth optional, node 2 has required: strangers" in table(told)
    assert "node 1 has --auth optional, node 2 has required; the closed team" in table(told | {"Closed": True})
    assert "--cluster" not in table(told)


def test_verdict_of_a_single_server_counts_problems_and_not_the_nodes_that_may_fail(monkeypatch) -> None:
    failed = HEALTH | {"Verdict": "warning", "Survives": 0}
    failed["Problems"] = [{"Code": "backup_failed", "Detail": "Failed.", "Remedy": "Repeat."}]
    answers = {"/team/health": failed}
    monkeypatch.setattr(api, "ask", lambda url, path: answers[path])
    for count, verdict in ((1, "warning: 1 problem"), (2, "warning: no node may fail")):
        answers["/raft"] = STATUS | {"Members": STATUS["Members"][:count]}
        assert verdict in invoke("status", "--url", "http://127.0.0.1:1").output.splitlines()


def test_command_in_a_remedy_is_never_broken_across_lines() -> None:
    command = "`raft-chat certificate order --force`"
    problem = {"Code": "dns_wrong", "Detail": "Wrong.", "Remedy": f"{'word ' * 10}{command}."}
    assert command in health.summary(HEALTH | {"Verdict": "warning", "Survives": 1, "Problems": [problem]})
