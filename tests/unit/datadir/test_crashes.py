"""The record of a node's crashes."""

from raftchat.datadir import crashes


def test_crashes_of_a_failed_upgrade_do_not_count_against_the_previous_version(tmp_path, monkeypatch):
    assert [crashes.note(str(tmp_path), 3_600_000, "it failed") for _ in range(2)] == [1, 2]
    monkeypatch.setattr(crashes, "_PROGRAM", "another")
    assert crashes.recent(str(tmp_path), 3_600_000) == []
