"""What health says of the bucket for files."""

import msgspec
import pytest

from raftchat.chat.files.marker import ABSENT, ABSENT_BESIDE_FILES, Marker
from raftchat.ipc.bucket_requests import REMEDIES
from tests.support.server.bucket import TEAM, URL, team

__all__ = ["team"]

LACKING = {"Bucket": None}
GONE = {"Files": {"Missing": 2, "Gone": 2}}


def only(team, code):
    (problem,) = team.health()["Problems"]
    assert (problem["Code"], problem["Node"]) == (code, None)
    return f"{problem['Detail']} {problem['Remedy']}"


def test_a_store_that_is_down_for_all_gives_one_notice(team):
    team.move_in()
    assert team.problems() == []
    team.marker = None
    notice = team.announce()
    assert notice.count("Warning") == 1
    assert "fails for nodes 1, 2 and 3: no answer. Posts and recent files work." in notice
    assert REMEDIES["unreachable"] in notice


def test_a_change_of_the_stores_fault_gives_one_more_notice_if_it_lasts(team):
    def fails(fault, *after_s):
        team.reports = {node: {"Bucket": {"Fault": fault, "Error": fault}} for node in team.reports}
        return [notice for each in (0, *after_s) for notice in team.check(each)]

    team.move_in()
    assert len(fails("unreachable", 310)) == 1
    assert fails("slow", 200) == fails("unreachable", 200) == fails("slow", 200) == fails("full", 200) == []
    (notice,) = fails("full", 110)
    assert REMEDIES["full"] in notice
    assert fails("unreachable", 310) == fails("full", 310) == []
    team.elect()
    assert fails("full", 310) == []


def test_each_fault_has_its_remedy_also_that_of_a_newer_version(team):
    team.reports[2] = {"Bucket": {"Fault": "no_keys", "Error": "there are no keys"}}
    team.reports[3] = {"Bucket": {"Fault": "new", "Error": "it is new"}}
    text = only(team, "bucket_failing")
    assert all(each in text for each in ("node 2: there are no keys", REMEDIES["no_keys"], "node 3: it is new", "log"))


def test_a_member_without_the_option_is_a_problem_until_the_team_moves_out(team):
    team.reports[1] = LACKING
    assert "until all nodes have it" in only(team, "bucket_missing")
    team.move_in()
    team.reports = {1: {}, 2: LACKING, 3: {}}
    text = only(team, "bucket_missing")
    assert ("missing on node 2." in text, f"--files-bucket {URL}" in text, "leader" in text) == (True, True, False)
    team.change("move-out")
    assert team.problems() == []
    team.reports = dict.fromkeys(team.reports, LACKING)
    assert team.problems() == []
    team.reports[3] = LACKING | GONE
    assert "give all nodes `--files-bucket` again" in only(team, "files_gone")


def test_the_remedy_for_files_that_are_gone_names_an_old_backup_as_a_cause(team):
    team.move_in()
    team.reports[3] = GONE
    assert "backup older than `--files-keep`" in only(team, "files_gone")


@pytest.mark.parametrize(
    ("is_in_use", "marker", "said"),
    [
        (False, Marker("other", "x", 1, 0), "a prefix of its own"),
        (False, Marker("other", "x", 1, 0), "keep the prefix, and `raft-chat restore`"),
        (False, ABSENT_BESIDE_FILES, "files of unknown origin"),
        (True, Marker("other", "x", 1, 0), "belongs to another team"),
        (True, ABSENT, "lacks this team's marker"),
    ],
)
def test_a_prefix_that_is_not_the_teams_is_a_problem_that_names_the_node_and_the_cause(team, is_in_use, marker, said):
    if is_in_use:
        team.move_in()
    team.reports[2] = {"Bucket": msgspec.to_builtins(marker)}
    text = only(team, "bucket_foreign")
    assert (said in text, "on node 2" in text) == (True, True)


def test_a_node_whose_marker_falls_behind_the_others_is_told_to_be_on_another_copy(team):
    team.move_in()
    team.reports = {node: {"Bucket": {"IsUnrenewed": True}} for node in team.reports}
    assert team.problems() == []
    team.reports[3]["Bucket"] |= {"URL": "https://old.example.org/chat/team", "TimeMs": 1}
    assert "node 3 has https://old.example.org/chat/team. The copy on node 3 is not" in only(team, "bucket_foreign")


def test_a_lost_marker_explains_lost_files_and_a_copy_that_only_reads(team):
    team.move_in(is_copy=True)
    team.marker, team.reports[1] = ABSENT, GONE
    assert len(team.problems()) == 3
    notice = team.announce()
    assert (notice.count("Warning"), "marker" in notice) == (1, True)


def test_the_prefix_may_be_deleted_after_a_move_out(team):
    team.move_in()
    team.change("move-out")
    team.marker = ABSENT
    assert team.problems() == []


def test_only_the_leaders_marker_shows_that_another_cluster_has_claimed(team):
    team.move_in()
    other = {"Bucket": msgspec.to_builtins(Marker(TEAM, "other", 2, 0))}
    team.reports[2] = other
    assert team.problems() == []
    team.reports[1] = other
    assert "another cluster has claimed it. New files stay on the disks" in only(team, "bucket_unclaimed")


def test_a_copy_is_told_to_claim_or_to_move_out(team):
    team.move_in(is_copy=True)
    assert "restored, recovered or copied" in only(team, "bucket_unclaimed")
    team.change("move-out")
    assert team.problems() == []


@pytest.mark.parametrize(
    ("max_bytes", "advice"),
    [(5 << 20, "lower `--files-cache`: the cache takes 5.0 MiB"), (1 << 20, "The cache is 4.0 MiB over its limit")],
)
def test_the_remedy_for_a_low_disk_says_to_lower_the_caches_limit_only_if_that_helps(team, max_bytes, advice):
    team.move_in()
    team.reports[2] = {
        "Disk": {"FreeBytes": 1, "SizeBytes": 1 << 30, "BytesPerDay": 0},
        "Bucket": {"CacheBytes": 5 << 20, "CacheMaxBytes": max_bytes},
    }
    remedy = team.health()["Problems"][0]["Remedy"]
    assert (advice in remedy, remedy.count("he cache ")) == (True, 1)


def test_a_store_with_versions_gives_a_hint_that_can_be_dismissed(team):
    def has_hint():
        return "bucket_versioned" in [hint["Code"] for hint in team.health()["Hints"]]

    team.move_in()
    assert not has_hint()
    team.reports[2] = {"Bucket": {"IsVersioned": True}}
    assert has_hint()
    team.change("move-out")
    assert has_hint()
    team.ask("POST", "/team/health/dismiss", team.ada, {"Code": "bucket_versioned"}).raise_for_status()
    assert not has_hint()


def test_copies_off_the_machine_give_a_hint_with_the_keep_time_once_files_move_into_the_bucket(team):
    def hint():
        return "".join(each["Detail"] for each in team.health()["Hints"] if each["Code"] == "offsite_lacks_files")

    team.reports[2] = copying = {"Offsite": {"ExpectedMs": 1}}
    assert not hint()
    team.move_in()
    team.reports[2] = {}
    assert not hint()
    team.reports[2] = copying
    assert "keeps a deleted file for 8d" in hint()
    team.ask("POST", "/team/health/dismiss", team.ada, {"Code": "offsite_lacks_files"}).raise_for_status()
    assert not hint()


def test_members_that_name_different_prefixes_before_the_first_move_are_told(team):
    team.reports[2] = {"Bucket": {"URL": "https://s3.example.org/chat/taem"}}
    assert "node 2 has https://s3.example.org/chat/taem" in only(team, "bucket_missing")
